package transfer

import (
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/command/errtext"
	"clusternode/internal/netx"
)

func (n *testNode) migrate(to *testNode, key string) string {
	host, port, _ := net.SplitHostPort(to.ln.Addr().String())
	return n.do("MIGRATE", host, port, key, "0", "60000")
}

func TestMigrate(t *testing.T) {
	source, target := startNode(t), startNode(t)
	for key, value := range map[string]string{"short": "1", "long": strings.Repeat("0123456789", 60_000)} {
		source.do("SET", key, value)
		want := source.do("GET", key)
		require.Equal(t, "+OK", source.migrate(target, key))
		require.True(t, want == target.do("GET", key), key)
		require.Equal(t, "+NOKEY", source.migrate(target, key))
	}
	source.do("SET", "short", "2")
	require.Contains(t, source.migrate(target, "short"), "BUSYKEY")
	require.Equal(t, "$1 2", source.do("GET", "short"))

	require.EqualValues(t, 1, source.keys.Stats().CachedSockets)
	source.keys.LimitSockets(0)
	source.migrate(target, "short")
	require.Zero(t, source.keys.Stats().CachedSockets)
}

func TestMigrateHoldsWritesForTheLastAttempt(t *testing.T) {
	source, target := startNode(t), startNode(t)
	source.do("SET", "k", "1")
	var attempts atomic.Int32
	write := func(string) {
		if attempts.Add(1) <= MigrateAttempts && source.holds.Load() == 0 {
			source.do("INCR", "k")
		}
	}
	target.before.Store(&write)
	require.Equal(t, "+OK", source.migrate(target, "k"))
	require.EqualValues(t, MigrateAttempts, attempts.Load())
	require.Equal(t, "$1 3", target.do("GET", "k"))
	require.Equal(t, ":0", source.do("EXISTS", "k"))
	require.Zero(t, source.holds.Load())
}

func TestKeyDeletedInFlightIsDeletedOnTheTarget(t *testing.T) {
	source, target := startNode(t), startNode(t)
	source.do("SET", "k", "1")
	target.once("RESTORE", func() {
		source.do("DEL", "k")
		assert.True(t, source.keys.InFlight(0, []byte("k")))
		assert.False(t, source.keys.InFlight(1, []byte("k")))
	})
	require.Equal(t, "+OK", source.migrate(target, "k"))
	require.Equal(t, ":0", target.do("EXISTS", "k"))
	require.False(t, source.keys.InFlight(0, []byte("k")))
}

func TestDemotedSourceKeepsTheKey(t *testing.T) {
	source, target := startNode(t), startNode(t)
	source.do("SET", "k", "1")
	target.once("RESTORE", func() { source.repl.Replica.Store(true) })
	require.Equal(t, "-"+errtext.Demoted, source.migrate(target, "k"))
	require.Equal(t, ":1", source.do("EXISTS", "k"))
}

// A target that has answered one RESTORE did not close the connection while it was idle, so the others may have run too.
func TestMigrateRetriesOnlyBeforeTheFirstReply(t *testing.T) {
	for answered, want := range []string{"+OK", "-" + errMoveRead} {
		source, target := startNode(t), startNode(t)
		source.do("MSET", "{k}1", "1", "{k}2", "2")
		near, far := net.Pipe()
		addr := target.ln.Addr().String()
		source.keys.moves.keep(&moveConn{nc: netx.NewConn(near), addr: addr})
		go func() {
			defer far.Close()
			requests := netx.NewConn(far)
			for range 2 {
				_, err := requests.ReadReply()
				assert.NoError(t, err)
			}
			_, err := io.WriteString(far, strings.Repeat("+OK\r\n", answered))
			assert.NoError(t, err)
		}()
		host, port, _ := net.SplitHostPort(addr)
		require.Equal(t, want, source.do("MIGRATE", host, port, "", "0", "60000", "KEYS", "{k}1", "{k}2"))
		holder := []*testNode{target, source}[answered]
		require.Equal(t, ":2", holder.do("EXISTS", "{k}1", "{k}2"))
	}
}
