//go:build oracle

package scenarios

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/encoding/crc64"
	"clusternode/internal/testing/testserver"
)

// currentPairs has each current release in both roles.
var currentPairs = []string{"redis88>clusternode", "clusternode>redis88", "valkey91>clusternode", "clusternode>valkey91"}

// ttlHashes are the keys of fillFieldTTLs and the sizes of their values: a listpack, a hash table,
// and one that MIGRATE and RESTORE transfer in pieces.
var ttlHashes = map[string]int{"small": 1, "table": 100, "long": 1 << 20}

func (n *node) fillFieldTTLs() {
	for key, size := range ttlHashes {
		n.do("HSET", key, "a", "1", "b", "2", "c", "3", "d", strings.Repeat("x", size))
		n.do("HEXPIRE", key, "100000", "FIELDS", "2", "a", "b")
		n.do("HEXPIRE", key, "200000", "FIELDS", "1", "d")
	}
}

// withFieldTTLs is contents with the field TTLs of ttlHashes.
func withFieldTTLs(t *testing.T, n *node) map[string]string {
	out := contents(t, n)
	for key := range ttlHashes {
		out["field TTLs of "+key] = n.do("HPEXPIRETIME", key, "FIELDS", "5", "a", "b", "c", "d", "e").String()
	}
	return out
}

const formatsLibrary = "#!lua name=lib\nredis.register_function{function_name='one', callback=function() return 1 end, flags={'no-writes'}}"

func TestReplicateCurrentFormats(t *testing.T) {
	t.Parallel()
	forPairs(t, currentPairs, func(t *testing.T, p pair) {
		primary, replica := p.startPrimary(t), p.startReplica(t)
		fill(t, primary, mixed{keys: 200})
		primary.fillFieldTTLs()
		primary.do("FUNCTION", "LOAD", formatsLibrary)
		replica.follow(primary)
		replica.caughtUp(primary)
		require.Empty(t, difference(withFieldTTLs(t, primary), withFieldTTLs(t, replica)))
		require.EqualValues(t, 1, replica.number("FCALL_RO", "one", "0"))

		for key := range ttlHashes {
			for _, command := range []string{
				"HINCRBY % a 2", "HINCRBYFLOAT % b 0.5", "HSETEX % FNX EX 5000 FIELDS 1 e 1", "HSETEX % FXX KEEPTTL FIELDS 1 e 2",
				"HEXPIRE % 150000 GT FIELDS 3 a c d", "HGETEX % PX 7000000 FIELDS 2 c missing", "HPERSIST % FIELDS 1 b",
				"HSET % f 1 g 2", "HGETDEL % FIELDS 1 f", "HEXPIRE % 0 FIELDS 1 g",
			} {
				primary.do(strings.Fields(strings.Replace(command, "%", key, 1))...)
			}
			primary.do("RESTORE", key, "9000000", primary.do("DUMP", key).Str, "REPLACE")
		}
		replica.caughtUp(primary)
		require.Empty(t, difference(withFieldTTLs(t, primary), withFieldTTLs(t, replica)))
		require.EqualValues(t, 1, primary.infoNumber("sync_full"))
		require.NotContains(t, replica.Log(), "CRITICAL")
	})
}

func TestMigrateCurrentFormats(t *testing.T) {
	t.Parallel()
	forPairs(t, currentPairs, func(t *testing.T, p pair) {
		source, target := p.startPrimary(t), p.startReplica(t)
		// The target's replica rejects the source's payloads.
		other := map[bool]string{true: "valkey91", false: "redis88"}[p.has("redis88")]
		copies := []*node{target}
		if p.replica.Name == ours {
			replica := start(t, binary(t, other))
			replica.follow(target)
			replica.linked()
			copies = append(copies, replica)
		}
		source.fillFieldTTLs()
		source.do("SET", "string", "v")
		noise := make([]byte, 2<<20)
		for i := range noise {
			noise[i] = byte(uint32(i*i) * 2654435761 >> 24)
		}
		source.do("SET", "noise", string(noise))
		want := withFieldTTLs(t, source)
		require.Equal(t, "OK", source.text("MIGRATE", "127.0.0.1", target.port(), "", "0", "60000", "KEYS", "small", "string", "table", "long", "noise"))
		require.Zero(t, source.number("DBSIZE"))
		for _, n := range copies {
			if n != target {
				n.caughtUp(target)
			}
			require.Empty(t, difference(want, withFieldTTLs(t, n)), n.Binary.Name)
		}
		if p.replica.Name == ours { // the format that rdb-version selects is only the first attempt
			target.do("CONFIG", "SET", "rdb-version", "80")
			require.Equal(t, "OK", target.text("MIGRATE", "127.0.0.1", source.port(), "", "0", "60000", "COPY", "KEYS", "small", "string", "table", "long", "noise"))
			require.Empty(t, difference(want, withFieldTTLs(t, source)))
		}

		source.do("FUNCTION", "LOAD", formatsLibrary)
		target.do("FUNCTION", "RESTORE", source.do("FUNCTION", "DUMP").Str)
		for _, n := range copies {
			if n != target {
				n.caughtUp(target)
			}
			require.EqualValues(t, 1, n.number("FCALL_RO", "one", "0"), n.Binary.Name)
		}
	})
}

// runTool runs a subcommand of our binary.
func runTool(t *testing.T, args ...string) (output string, err error) {
	out, err := exec.CommandContext(t.Context(), binary(t, ours).Path, args...).CombinedOutput()
	return string(out), err
}

func TestLoadCurrentFormats(t *testing.T) {
	t.Parallel()
	for _, appendOnly := range []string{"yes", "no"} {
		t.Run("appendonly "+appendOnly, func(t *testing.T) {
			t.Parallel()
			forPairs(t, currentPairs, func(t *testing.T, p pair) {
				n := p.startPrimary(t, "--appendonly", appendOnly)
				if p.replica.Name == "valkey91" {
					n.do("CONFIG", "SET", "rdb-version", "80")
				}
				fill(t, n, mixed{keys: 200})
				n.fillFieldTTLs()
				check := []string{"check-rdb", filepath.Join(n.Dir, "dump.rdb")}
				if appendOnly == "yes" {
					n.do("BGREWRITEAOF")
					n.until("the rewrite", func() bool {
						return n.info("aof_rewrites") != "0" && n.info("aof_rewrite_scheduled") == "0" && n.info("aof_rewrite_in_progress") == "0"
					})
					n.do("RESTORE", "small", "0", n.do("DUMP", "table").Str, "REPLACE")
					check = []string{"check-aof", filepath.Join(n.Dir, "appendonlydir", "appendonly.aof.manifest")}
				}
				want := withFieldTTLs(t, n)
				n.save()
				require.NoError(t, n.Stop(patience))
				output, err := runTool(t, check...)
				require.NoError(t, err, output)
				require.NoError(t, n.RestartAs(p.replica))
				require.Empty(t, difference(want, withFieldTTLs(t, n)))
			})
		})
	}
}

const emptyRDB = "REDIS0011\xff\x00\x00\x00\x00\x00\x00\x00\x00"

// replicaOfStream returns a replica that has been sent an empty data set and some commands, and has reached their end.
func replicaOfStream(t *testing.T, commands ...[]string) *node {
	primary := newImpostor(t, func(g *guest) {
		g.shakesHands()
		g.offers()
		g.copies([]byte(emptyRDB))
		for _, args := range append(commands, []string{"SET", "end", "1"}) {
			g.say(string(testserver.AppendCommand(nil, args...)))
		}
		g.silent()
	})
	n := start(t, binary(t, ours))
	host, port, _ := strings.Cut(primary.addr(), ":")
	n.do("REPLICAOF", host, port)
	n.until("the end of the stream", func() bool { return n.text("GET", "end") == "1" })
	return n
}

// sourceOfStream returns the address of an empty standalone server that answers PSYNC with a file and some commands.
func sourceOfStream(t *testing.T, file string, commands ...[]string) string {
	real := start(t, binary(t, ours))
	return newImpostor(t, func(g *guest) {
		conn, err := real.Dial()
		if err != nil {
			return
		}
		defer conn.Close()
		for args := g.command(); args != nil; args = g.command() {
			if strings.EqualFold(args[0], "PSYNC") {
				g.offers()
				g.say(sized([]byte(file)))
				for _, args := range commands {
					g.say(string(testserver.AppendCommand(nil, args...)))
				}
				g.silent()
			} else if reply, err := conn.Do(args...); err == nil {
				g.say(string(testserver.AppendValue(nil, reply)))
			}
		}
	}).addr()
}

func TestFullBloomFilterIsNoDivergence(t *testing.T) {
	t.Parallel()
	n := replicaOfStream(t, strings.Fields("BF.RESERVE k 0.000001 1 NONSCALING"), strings.Fields("BF.MADD k a b"), strings.Fields("BF.ADD k c"))
	require.EqualValues(t, 1, n.number("BF.CARD", "k"))
	require.Zero(t, n.infoNumber("unexpected_error_replies"))
}

func TestUnsupportedTypesAreNamed(t *testing.T) {
	t.Parallel()
	const (
		value = "\x81\x82\xb6\xa9\x85\xd6\xad\x68\x00\x00" // the module ID of a graph, and the end of its data
		file  = "REDIS0011\xfe\x00\x07\x01k" + value + "\xff\x00\x00\x00\x00\x00\x00\x00\x00"
		want  = `key "k" has the unsupported module type 'graphdata'`
	)
	n := start(t, binary(t, ours))
	n.do("SET", "old", "kept")
	payload := []byte("\x07" + value + "\x0b\x00")
	for sum, i := crc64.Update(0, payload), 0; i < 8; i++ {
		payload = append(payload, byte(sum>>(8*i)))
	}
	require.Contains(t, n.text("RESTORE", "k", "0", string(payload)), want)
	// No oracle has such a module. This is what its MIGRATE would send in a cluster.
	require.Contains(t, n.text("RESTORE-ASKING", "k", "0", string(payload), "REPLACE"), want)

	streamed := replicaOfStream(t, []string{"RESTORE", "k", "0", string(payload)}, []string{"GRAPH.QUERY", "k", "1", "1"})
	streamed.logs(want)
	streamed.logs("unknown command 'GRAPH.QUERY'")
	streamed.logs("This replica has diverged")

	primary := newImpostor(t, func(g *guest) {
		g.shakesHands()
		g.offers()
		g.say(sized([]byte(file)))
		g.silent()
	})
	host, port, _ := strings.Cut(primary.addr(), ":")
	n.do("REPLICAOF", host, port)
	n.logs(want)
	n.logs("Retrying the synchronization in 2s")
	require.Equal(t, "kept", n.text("GET", "old"))

	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "dump.rdb"), []byte(file), 0o600))
	output, err := runTool(t, "check-rdb", filepath.Join(dir, "dump.rdb"))
	require.Error(t, err)
	require.Contains(t, output, want)
	target := start(t, binary(t, ours), "--cluster-enabled", "yes")
	require.NoError(t, testserver.Form(testserver.Shards(1), target))
	for _, c := range []struct{ verb, from, want string }{
		{"restore", filepath.Join(dir, "dump.rdb"), `cannot store: "k" (type graphdata)`},
		{"sync", sourceOfStream(t, file), `key "k": sync cannot copy values of type graphdata`},
		{"sync", sourceOfStream(t, emptyRDB, []string{"RESTORE", "k", "0", string(payload)}), "graphdata"},
		{"sync", sourceOfStream(t, emptyRDB, []string{"GRAPH.QUERY", "k", "1", "1"}), "GRAPH.QUERY"},
	} {
		output, err := runTool(t, "cluster", c.verb, target.Addr, "--from", c.from, "--replace", "--yes")
		require.Error(t, err, output)
		require.Contains(t, strings.Join(strings.Fields(output), " "), c.want)
	}

	refusesToStart := func(args ...string) {
		port, err := testserver.FreePort()
		require.NoError(t, err)
		output, err := runTool(t, append([]string{"--bind", "127.0.0.1", "--port", strconv.Itoa(port), "--dir", dir}, args...)...)
		require.Error(t, err)
		require.Contains(t, output, want)
	}
	refusesToStart()
	require.NoError(t, os.Rename(filepath.Join(dir, "dump.rdb"), filepath.Join(dir, "appendonly.aof")))
	refusesToStart("--appendonly", "yes")
}
