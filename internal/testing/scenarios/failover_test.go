//go:build oracle

package scenarios

import (
	"strconv"
	"testing"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// TestFailover hands the role over by FAILOVER under writes, without a new copy and without losing one, and back again.
func TestFailover(t *testing.T) {
	t.Parallel()
	forPairs(t, everyPair, func(t *testing.T, p pair) {
		a, b := p.startPrimary(t), p.startReplica(t)
		fill(t, a, mixed{keys: 500})
		b.follow(a)
		for turn, role := range []struct{ from, to *node }{{a, b}, {b, a}} {
			if turn == 1 && !p.has(ours) && p.primary.Name != p.replica.Name {
				break // real servers do not follow later ones
			}
			key := "list" + strconv.Itoa(turn)
			w := role.from.writing(func(i int64) []string { return []string{"RPUSH", key, strconv.FormatInt(i, 10)} })
			w.goesOn(50)
			switch turn {
			case 0:
				role.from.do("FAILOVER", "TO", "127.0.0.1", role.to.port(), "TIMEOUT", "60000")
			default:
				role.from.do("FAILOVER")
			}
			role.to.await("role", "master")
			role.from.await("role", "slave")
			role.from.await("master_failover_state", "no-failover")
			<-w.ended // the old primary refuses it
			same(role.to, role.from)
			written := w.writes.Load()
			require.Equal(t, strconv.FormatInt(written, 10), role.to.do("LLEN", key).Str, "writes that were acknowledged")
			require.Equal(t, "1", role.to.info("sync_partial_ok"))
			require.Equal(t, readOnly, role.from.text("SET", key, "x"))
			role.to.do("CONFIG", "RESETSTAT")
			role.from.do("CONFIG", "RESETSTAT")
		}
	})
}

// TestFailoverRefused: what cannot be done is said at once, and ABORT ends a wait with the old roles.
func TestFailoverRefused(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		a, b := start(t, bin), start(t, bin)
		require.Equal(t, "ERR FAILOVER requires connected replicas.", a.text("FAILOVER"))
		b.follow(a)
		require.Equal(t, "ERR FAILOVER is not valid when server is a replica.", b.text("FAILOVER"))
		require.Equal(t, "ERR No failover in progress.", a.text("FAILOVER", "ABORT"))
		require.Equal(t, "ERR FAILOVER target HOST and PORT is not a replica.", a.text("FAILOVER", "TO", "127.0.0.1", "1"))
		require.Equal(t, "ERR FAILOVER with force option requires both a timeout and target HOST and IP.", a.text("FAILOVER", "TO", "127.0.0.1", b.port(), "FORCE"))

		b.halt()
		c := a.conn()
		_, err := c.Do("SET", "key", "not there yet")
		require.NoError(t, err)
		a.do("FAILOVER", "TO", "127.0.0.1", b.port())
		require.Equal(t, "waiting-for-sync", a.info("master_failover_state"))
		require.Equal(t, "ERR FAILOVER already in progress.", a.text("FAILOVER"))
		a.do("FAILOVER", "ABORT")
		require.Equal(t, "no-failover", a.info("master_failover_state"))
		a.do("FAILOVER", "TO", "127.0.0.1", b.port(), "TIMEOUT", "100")
		a.await("master_failover_state", "no-failover")
		b.resume()
		require.Equal(t, "master", a.info("role"))
		require.Equal(t, "slave", b.info("role"))
		a.do("SET", "key", "goes on")
		same(a, b)

		// FORCE does not wait for a replica that lags.
		w := a.writing(func(int64) []string { return []string{"INCR", "counter"} })
		a.do("FAILOVER", "TO", "127.0.0.1", b.port(), "FORCE", "TIMEOUT", "1")
		b.await("role", "master")
		a.await("role", "slave")
		<-w.ended
		same(b, a)
	})
}
