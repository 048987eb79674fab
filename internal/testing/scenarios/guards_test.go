//go:build oracle

package scenarios

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
)

const (
	notEnoughReplicas = "NOREPLICAS Not enough good replicas to write."
	masterDown        = "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'."
)

// TestMinReplicasToWrite stops the only replica: after the lag, writes are refused until it is back. The second turn uses the
// directives' old names.
func TestMinReplicasToWrite(t *testing.T) {
	t.Parallel()
	forPairs(t, everyPair, func(t *testing.T, p pair) {
		primary := p.startPrimary(t, "--min-replicas-to-write", "1", "--min-replicas-max-lag", "5")
		replica := p.startReplica(t)
		require.Equal(t, notEnoughReplicas, primary.text("SET", "key", "too early"))
		replica.follow(primary)
		primary.await("min_slaves_good_slaves", "1")
		primary.do("SET", "key", "good")

		for _, names := range [][2]string{{"min-replicas-to-write", "min-replicas-max-lag"}, {"min-slaves-to-write", "min-slaves-max-lag"}} {
			require.Equal(t, "1", primary.do("CONFIG", "GET", names[0]).Elems[1].Str)
			replica.halt()
			w := primary.writing(func(int64) []string { return []string{"SET", "key", "good"} })
			var no *refused
			require.True(t, errors.As(<-w.ended, &no))
			require.Equal(t, notEnoughReplicas, no.text)
			require.Positive(t, w.writes.Load(), "writes go on until the lag")
			require.Equal(t, "good", primary.text("GET", "key"))

			replica.resume()
			primary.await("min_slaves_good_slaves", "1")
			primary.do("SET", "key", "good")
			primary.do("CONFIG", "SET", "min-slaves-max-lag", "2")
		}
		primary.do("CONFIG", "SET", "min-slaves-to-write", "2")
		require.Equal(t, notEnoughReplicas, primary.text("SET", "key", "one of two"))
		primary.do("CONFIG", "SET", "min-replicas-to-write", "0")
		primary.do("SET", "key", "last")
		same(primary, replica)
	})
}

// TestMasterauth changes the password under a living link; it counts at the next connect.
func TestMasterauth(t *testing.T) {
	t.Parallel()
	forPairs(t, everyPair, func(t *testing.T, p pair) {
		primary := p.startPrimary(t, "--requirepass", "first")
		replica := p.startReplica(t, "--masterauth", "first")
		replica.follow(primary)

		primary.do("CONFIG", "SET", "requirepass", "second")
		primary.password = "second"
		primary.do("SET", "key", "the link lives on")
		replica.caughtUp(primary)

		primary.do("CONFIG", "RESETSTAT")
		primary.do("CLIENT", "KILL", "TYPE", "replica")
		replica.logs("Unable to AUTH to ")
		replica.await("master_link_status", "down")
		primary.do("SET", "key", "missed")

		replica.do("CONFIG", "SET", "masterauth", "second")
		same(primary, replica)
		require.Equal(t, "missed", replica.text("GET", "key"))
		require.Equal(t, "0", primary.info("sync_full"))
	})
}

// TestServeStaleData: a replica that lost its primary answers from what it has, or not at all.
func TestServeStaleData(t *testing.T) {
	t.Parallel()
	forPairs(t, everyPair, func(t *testing.T, p pair) {
		primary := p.startPrimary(t)
		replica := p.startReplica(t)
		primary.do("SET", "key", "value")
		replica.follow(primary)

		primary.Crash()
		replica.await("master_link_status", "down")
		require.Equal(t, "value", replica.text("GET", "key"))
		replica.do("CONFIG", "SET", "replica-serve-stale-data", "no")
		require.Equal(t, masterDown, replica.text("GET", "key"))
		require.Equal(t, masterDown, replica.text("PING"))
		replica.do("INFO")
		require.Equal(t, "no", replica.do("CONFIG", "GET", "replica-serve-stale-data").Elems[1].Str)

		// It stays so over a restart, until the primary is back.
		primary2 := p.startPrimary(t)
		primary2.do("SET", "key", "new")
		replica.do("REPLICAOF", "127.0.0.1", primary2.port())
		replica.caughtUp(primary2)
		require.Equal(t, "new", replica.text("GET", "key"))
		primary2.Crash()
		replica.await("master_link_status", "down")
		require.Equal(t, masterDown, replica.text("GET", "key"))
		replica.promote()
		require.Equal(t, "new", replica.text("GET", "key"))
	})
}

// TestWait: WAIT counts the replicas that have a write, and returns at once when enough have it.
func TestWait(t *testing.T) {
	t.Parallel()
	forPairs(t, everyPair, func(t *testing.T, p pair) {
		primary := p.startPrimary(t)
		first, second := p.startReplica(t), p.startReplica(t)
		first.follow(primary)
		second.follow(primary)
		c := primary.conn()
		wait := func(replicas, millis string) string {
			v, err := c.Do("SET", "key", replicas)
			require.NoError(t, err)
			require.Equal(t, "OK", v.Str)
			v, err = c.Do("WAIT", replicas, millis)
			require.NoError(t, err)
			return v.String()
		}
		require.Equal(t, ":2", wait("2", "0"))
		second.halt()
		require.Equal(t, ":1", wait("1", "0"))
		require.Equal(t, ":1", wait("2", "200"))
		second.resume()
		require.Equal(t, ":2", wait("2", "0"))
		require.Equal(t, "2", second.text("GET", "key"))
	})
}
