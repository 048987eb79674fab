//go:build oracle

package scenarios

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// badPrimary is one way in which a primary fails its replica.
type badPrimary struct {
	name string
	play func(g *guest, good []byte) // good is a whole RDB
	log  []string                    // one of these is in the replica's log
}

var badPrimaries = []badPrimary{
	{"says nothing", func(g *guest, _ []byte) { g.silent() }, []string{"Timeout connecting to the "}},
	{"hangs up", func(*guest, []byte) {}, []string{"Error condition on socket", "Failed to read response", "Connection closed", "closed"}},
	{"is not a server of ours", func(g *guest, _ []byte) { g.say("HTTP/1.1 400 Bad Request\r\n\r\n"); g.silent() }, []string{"Error reply to PING from ", "Unexpected"}},
	{"denies", func(g *guest, _ []byte) { g.command(); g.say("-DENIED go away\r\n"); g.silent() }, []string{"Error reply to PING from "}},
	{"refuses PSYNC and SYNC", func(g *guest, _ []byte) {
		for g.shakesHands() {
			g.say("-ERR unknown command\r\n")
		}
	}, []string{"does not support PSYNC", "does not support", "MASTER aborted replication", "aborted replication"}},
	{"answers PSYNC with garbage", func(g *guest, _ []byte) {
		for g.shakesHands() {
			g.say("+BANANA\r\n")
		}
	}, []string{"Unexpected reply to PSYNC"}},
	{"answers with a replication id that is none", func(g *guest, _ []byte) {
		g.shakesHands()
		g.say("+FULLRESYNC 123 1\r\n")
		g.silent()
	}, []string{"wrong +FULLRESYNC", "wrong FULLRESYNC", "wrong `+FULLRESYNC`"}},
	{"frames the RDB with garbage", func(g *guest, _ []byte) {
		g.shakesHands()
		g.offers()
		g.say("banana\r\n")
		g.silent()
	}, []string{"Bad protocol from ", "Bad protocol"}},
	{"claims a size below zero", func(g *guest, _ []byte) {
		g.shakesHands()
		g.offers()
		g.say("$-5\r\n")
		g.silent()
	}, []string{""}},
	{"breaks off in the RDB, sized", func(g *guest, good []byte) {
		g.shakesHands()
		g.offers()
		g.say(sized(good)[:len(good)/2])
	}, []string{"I/O error trying to sync with ", "Failed trying to load the ", "lost"}},
	{"breaks off in the RDB, marked", func(g *guest, good []byte) {
		g.shakesHands()
		g.offers()
		g.say(marked(good)[:len(good)/2])
	}, []string{"I/O error trying to sync with ", "Failed trying to load the ", "lost"}},
	{"falls silent in the RDB", func(g *guest, good []byte) {
		g.shakesHands()
		g.offers()
		g.say(marked(good)[:len(good)/2])
		g.silent()
	}, []string{"Timeout receiving bulk data from ", "Failed trying to load the ", "Timeout"}},
	{"sends an RDB that is none, marked", func(g *guest, _ []byte) {
		g.shakesHands()
		g.offers()
		g.say(marked([]byte(strings.Repeat("banana", 1000))))
		g.silent()
	}, []string{"Failed trying to load the "}},
	{"sends an RDB that is none, sized", func(g *guest, _ []byte) {
		g.shakesHands()
		g.offers()
		g.say(sized([]byte(strings.Repeat("banana", 1000))))
		g.silent()
	}, []string{"Failed trying to load the "}},
	{"sends an RDB with a wrong byte, marked", func(g *guest, good []byte) { wrongByte(g, good, marked) }, []string{"Failed trying to load the "}},
	{"sends an RDB with a wrong byte, sized", func(g *guest, good []byte) { wrongByte(g, good, sized) }, []string{"Failed trying to load the "}},
	{"falls silent after the RDB", func(g *guest, good []byte) {
		if g.turn == 1 { // once: the good data of the impostor replaces what was there
			g.shakesHands()
			g.offers()
			g.copies(good)
		}
		g.silent()
	}, []string{"timeout: no data nor PING received"}},
}

// wrongByte flips a bit at another place at each turn.
func wrongByte(g *guest, good []byte, frame func([]byte) string) {
	bad := append([]byte{}, good...)
	at := 9 + int(g.turn*7919)%(len(bad)-9)
	bad[at] ^= 0x10
	g.shakesHands()
	g.offers()
	g.say(frame(bad))
	g.silent()
}

// TestBadPrimary gives a replica a primary that fails it. The replica says so in its log and in INFO, tries again, keeps what it
// has until something whole is there, and takes up a good primary that comes in its place.
func TestBadPrimary(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		good := start(t, bin)
		fill(t, good, mixed{keys: 2000})
		rdbFile := snapshotOf(t, good)
		for _, bad := range badPrimaries {
			if bin.Name != ours && strings.HasPrefix(bad.name, "sends an RDB with a wrong byte") {
				continue // real servers exit
			}
			t.Run(bad.name, func(t *testing.T) {
				t.Parallel()
				im := newImpostor(t, func(g *guest) { bad.play(g, rdbFile) })
				l := newLink(t, im.addr())
				args := []string{"--repl-timeout", "2"}
				if bin.Name != ours { // to keep the old data, real servers have to be told; ours always does
					args = append(args, "--repl-diskless-load", "swapdb")
				}
				replica := start(t, bin, args...)
				fill(t, replica, mixed{keys: 100, seed: 5})
				replica.do("SET", "old", "data")
				before := replica.digest()

				replica.do("REPLICAOF", "127.0.0.1", l.port())
				replica.until("third attempt", func() bool { return im.met.Load() >= 3 })
				replica.until("down link", func() bool { return replica.info("master_link_status") == "down" })
				replica.until("one of these lines: "+strings.Join(bad.log, " | "), func() bool {
					for _, line := range bad.log {
						if strings.Contains(replica.Log(), line) {
							return true
						}
					}
					return false
				})
				if bad.name != "falls silent after the RDB" {
					require.Equal(t, "data", replica.do("GET", "old").Str)
					require.Equal(t, before, replica.digest())
				}

				l.turn(good.Addr)
				same(good, replica)
			})
		}
	})
}

// snapshotOf is the bytes of a BGSAVE.
func snapshotOf(t *testing.T, n *node) []byte {
	n.saves()
	data, err := os.ReadFile(filepath.Join(n.Dir, "dump.rdb"))
	require.NoError(t, err)
	return data
}

// TestStrangeStream sends what no primary sends, after a good copy: the replica says so and goes on with what it understands.
func TestStrangeStream(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		source := start(t, bin)
		source.do("SET", "first", "1")
		rdbFile := snapshotOf(t, source)
		im := newImpostor(t, func(g *guest) {
			g.shakesHands()
			g.offers()
			g.copies(rdbFile)
			var out []byte
			for _, args := range [][]string{{"SELECT", "0"}, {"SET", "second", "2"}, {"BANANA", "x"}, {"SET", "wrong number of arguments"}, {"LPUSH", "second", "x"}, {"SET", "third", "3"}} {
				out = testserver.AppendCommand(out, args...)
			}
			g.say(string(out))
			g.silent()
		})
		replica := start(t, bin)
		_, port, _ := strings.Cut(im.addr(), ":")
		replica.do("REPLICAOF", "127.0.0.1", port)
		replica.linked()
		replica.until("key behind the unknown command", func() bool { return replica.text("GET", "third") == "3" })
		require.Equal(t, "2", replica.text("GET", "second"))
		require.Equal(t, "1", replica.text("GET", "first"))
		replica.logs("== CRITICAL == This replica is sending an error to its ")
		require.Contains(t, replica.Log(), "BANANA")
		require.Equal(t, "up", replica.info("master_link_status"))
	})
}

// TestGarbageInStream breaks the protocol of the stream: the replica drops the link and asks again.
func TestGarbageInStream(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		if bin.Name == "valkey" {
			return // its replica logs the error and goes on listening to the same stream
		}
		source := start(t, bin)
		fill(t, source, mixed{keys: 100})
		rdbFile := snapshotOf(t, source)
		for _, garbage := range []string{"*3\r\n$-2\r\nSET\r\n", "*3000000000\r\n", "*1\r\n$banana\r\n", "*x\r\n"} {
			t.Run(strconv.Quote(garbage), func(t *testing.T) {
				im := newImpostor(t, func(g *guest) {
					g.shakesHands()
					g.offers()
					g.copies(rdbFile)
					g.say(garbage)
					g.silent()
				})
				l := newLink(t, im.addr())
				replica := start(t, bin)
				replica.do("REPLICAOF", "127.0.0.1", l.port())
				replica.until("third attempt", func() bool { return im.met.Load() >= 3 })
				replica.logs("rotocol error")
				// With each attempt it loads the copy again, and may be empty for that moment.
				replica.until("copied data", func() bool { return replica.digest() == source.digest() })
				l.turn(source.Addr)
				same(source, replica)
			})
		}
	})
}

// TestWrongPassword: the log says what is wrong, nothing is lost, and the right password helps without a restart.
func TestWrongPassword(t *testing.T) {
	t.Parallel()
	forPairs(t, somePairs, func(t *testing.T, p pair) {
		primary := p.startPrimary(t, "--requirepass", "right")
		replica := p.startReplica(t, "--masterauth", "wrong")
		replica.do("SET", "old", "data")
		replica.do("REPLICAOF", "127.0.0.1", primary.port())
		replica.until("second refusal in the log", func() bool { return strings.Count(replica.Log(), "Unable to AUTH to ") >= 2 })
		require.Contains(t, replica.Log(), "WRONGPASS")
		require.Equal(t, "down", replica.info("master_link_status"))
		require.Equal(t, "data", replica.text("GET", "old"))

		replica.do("CONFIG", "SET", "masterauth", "")
		replica.logs("NOAUTH")
		require.Equal(t, "data", replica.text("GET", "old"))
		replica.do("CONFIG", "SET", "masterauth", "right")
		same(primary, replica)
		require.Equal(t, "", replica.text("GET", "old"))
	})
}
