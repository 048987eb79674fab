//go:build oracle

package scenarios

import (
	"bytes"
	"io"
	"strconv"
	"strings"
	"testing"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// TestReplicaNeverAcks: a replica that reads and never acknowledges is cut off after repl-timeout, and counts for nothing.
func TestReplicaNeverAcks(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		primary := start(t, bin, "--repl-timeout", "3", "--repl-ping-replica-period", "1")
		fill(t, primary, mixed{keys: 100})
		// Sized: of a marked RDB the primary does not know that it arrived before the first acknowledgement.
		primary.do("CONFIG", "SET", "repl-diskless-sync", "no")
		w := newWire(t, primary)
		w.types("REPLCONF listening-port 1\r\n")
		require.Contains(t, w.line(), "+OK")
		w.types("PSYNC ? -1\r\n")
		require.Contains(t, w.line(), "+FULLRESYNC ")
		w.snapshot()
		primary.await("connected_slaves", "1")
		c := primary.conn()
		_, err := c.Do("SET", "key", "unheard")
		require.NoError(t, err)
		v, err := c.Do("WAIT", "1", "100")
		require.NoError(t, err)
		require.Equal(t, ":0", v.String())
		_, err = io.Copy(io.Discard, w.r) // until the primary hangs up
		require.NoError(t, err)
		primary.await("connected_slaves", "0")
		primary.logs("Disconnecting timedout replica")
		primary.do("SET", "key", "goes on")
	})
}

// TestReplicaNeverReads: what a replica does not read is kept up to its output-buffer limit; then it is cut off and its memory is
// free again.
func TestReplicaNeverReads(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		primary := start(t, bin, "--client-output-buffer-limit", "replica 4mb 0 0", "--repl-backlog-size", "1mb")
		w := newWire(t, primary)
		w.types("SYNC\r\n")
		w.snapshot()
		w.types("REPLCONF ACK 0\r\n")
		primary.until("online replica", func() bool { return strings.Contains(primary.info("slave0"), "state=online") })

		big := strings.Repeat("x", 1<<20)
		primary.until("disconnected replica", func() bool {
			primary.do("SET", "big", big)
			return primary.info("slave0") == ""
		})
		primary.logs("overcoming of output buffer limits")
		primary.until("memory that is free again", func() bool { return primary.infoNumber("used_memory") < 16<<20 })
		require.Equal(t, big, primary.do("GET", "big").Str)
	})
}

// TestReplicaHangsUpInSnapshot: the primary goes on, and the next replica gets everything.
func TestReplicaHangsUpInSnapshot(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		primary := start(t, bin)
		fill(t, primary, mixed{keys: 5000})
		for i := range 5 {
			w := newWire(t, primary)
			w.types("SYNC\r\n")
			w.line()
			_, err := io.CopyN(io.Discard, w.r, int64(i)*20_000)
			require.NoError(t, err)
			_ = w.Close()
		}
		primary.await("slave0", "")
		primary.await("rdb_bgsave_in_progress", "0")
		replica := start(t, bin)
		replica.follow(primary)
		same(primary, replica)
	})
}

// TestReplicaTalksNonsense sends what a replica may not send, before and after the snapshot.
func TestReplicaTalksNonsense(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		primary := start(t, bin)
		primary.do("SET", "key", "value")
		for _, nonsense := range []string{
			"REPLCONF\r\n", "REPLCONF ACK x\r\n", "REPLCONF ACK -1\r\n", "REPLCONF GETACK *\r\n", "REPLCONF listening-port\r\n", "REPLCONF listening-port x\r\n", "REPLCONF banana 1\r\n",
			"REPLCONF rdb-only x\r\n", "REPLCONF rdb-filter-only banana\r\n", "PSYNC\r\n", "PSYNC a b c\r\n", "PSYNC ? x\r\n", "SYNC x\r\n",
			"REPLCONF ip-address " + strings.Repeat("9", 5000) + "\r\n",
		} {
			w := newWire(t, primary)
			w.types(nonsense)
			w.types("PING\r\n")
			_ = w.Close()
		}
		w := newWire(t, primary)
		w.types("SYNC\r\n")
		w.snapshot()
		var out []byte
		for _, args := range [][]string{{"REPLCONF", "ACK", "999999999999"}, {"REPLCONF", "ACK", "x"}, {"SET", "key", "from below"}, {"SYNC"}, {"PSYNC", "?", "-1"}} {
			out = testserver.AppendCommand(out, args...)
		}
		w.types(string(out))
		primary.do("SET", "other", strconv.Itoa(1))
		require.Equal(t, "OK", primary.do("SET", "last", "1").Str)
		replica := start(t, bin)
		replica.follow(primary)
		same(primary, replica)
		require.False(t, bytes.Contains([]byte(primary.Log()), []byte("panic")))
	})
}
