//go:build oracle

package scenarios

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// restarts ends a node with SHUTDOWN SAVE and starts it again with the same folder and port.
func (n *node) restarts() {
	n.t.Helper()
	_, _ = n.ask("SHUTDOWN", "SAVE") // no reply: the connection ends
	select {
	case <-n.Exited():
	case <-time.After(patience):
		n.t.Fatalf("%s did not end by SHUTDOWN SAVE", n.Binary.Name)
	}
	require.NoError(n.t, n.Restart())
	n.await("loading", "0")
}

// TestPrimaryRestart: a primary that comes back with its dump.rdb knows where its stream was, so its replicas go on.
func TestPrimaryRestart(t *testing.T) {
	t.Parallel()
	forPairs(t, everyPair, func(t *testing.T, p pair) {
		primary := p.startPrimary(t)
		first, second := p.startReplica(t), p.startReplica(t)
		fill(t, primary, mixed{keys: 1000})
		first.follow(primary)
		second.follow(primary)
		before := primary.digest()

		primary.restarts()
		require.Equal(t, before, primary.digest())
		primary.do("SET", "after the restart", "1")
		same(primary, first, second)
		require.Equal(t, "0", primary.info("sync_full"))
		require.Equal(t, "2", primary.info("sync_partial_ok"))
	})
}

// TestReplicaRestart: a replica that comes back with its dump.rdb asks for what it missed only.
func TestReplicaRestart(t *testing.T) {
	t.Parallel()
	forPairs(t, everyPair, func(t *testing.T, p pair) {
		primary := p.startPrimary(t)
		fill(t, primary, mixed{keys: 1000})
		// It has to know its primary when it starts, as by its redis.conf.
		replica := p.startReplica(t, "--replicaof", "127.0.0.1 "+primary.port())
		replica.caughtUp(primary)
		full := primary.info("sync_full")

		w := primary.writing(func(i int64) []string { return []string{"RPUSH", "list", strconv.FormatInt(i, 10)} })
		w.goesOn(20)
		replica.restarts()
		w.goesOn(20)
		w.stop()
		same(primary, replica)
		require.Equal(t, full, primary.info("sync_full"))
		require.Equal(t, "1", primary.info("sync_partial_ok"))
	})
}

// TestPromotion: one of two replicas becomes the primary; its sibling and then the old primary follow it without a new copy.
func TestPromotion(t *testing.T) {
	t.Parallel()
	forPairs(t, everyPair, func(t *testing.T, p pair) {
		old := p.startPrimary(t)
		first, second := p.startReplica(t), p.startReplica(t)
		fill(t, old, mixed{keys: 1000})
		first.follow(old)
		second.follow(old)
		history := old.info("master_replid")
		same(old, first, second)

		first.promote()
		require.Equal(t, history, first.info("master_replid2"))
		require.NotEqual(t, history, first.info("master_replid"))
		require.Positive(t, first.infoNumber("second_repl_offset"))
		first.do("SET", "new era", "1")
		second.follow(first)
		same(first, second)
		require.Equal(t, "1", first.info("sync_partial_ok"))
		require.Equal(t, "0", first.info("sync_full"))
		require.Equal(t, first.info("master_replid"), second.info("master_replid"))

		if p.has(ours) || p.primary.Name == p.replica.Name {
			old.follow(first)
			same(first, old, second)
		}
	})
}

// TestRestore brings a primary without persistence back from the snapshot of its replica.
func TestRestore(t *testing.T) {
	t.Parallel()
	forPairs(t, everyPair, func(t *testing.T, p pair) {
		primary := p.startPrimary(t, "--save", "")
		replica := p.startReplica(t, "--save", "3600 1 300 100 60 10000")
		fill(t, primary, mixed{keys: 3000, databases: 4})
		replica.follow(primary)
		same(primary, replica)
		before, size := primary.digest(), primary.do("DBSIZE").Str
		saved := replica.number("LASTSAVE")
		replica.saves()
		require.GreaterOrEqual(t, replica.number("LASTSAVE"), saved)
		data, err := os.ReadFile(filepath.Join(replica.Dir, "dump.rdb"))
		require.NoError(t, err)

		// Without this the empty primary would empty its replica.
		replica.promote()
		primary.Crash()
		require.NoError(t, primary.Restart())
		require.Equal(t, "0", primary.do("DBSIZE").Str)

		if !p.has(ours) && p.primary.Name != p.replica.Name {
			return // an older server does not read a newer one's file
		}
		primary.Crash()
		require.NoError(t, os.WriteFile(filepath.Join(primary.Dir, "dump.rdb"), data, 0o644))
		require.NoError(t, primary.Restart())
		primary.await("loading", "0")
		require.Equal(t, size, primary.do("DBSIZE").Str)
		require.Equal(t, before, primary.digest())
		require.Equal(t, before, replica.digest())
	})
}

// TestSaveRule: a rule of `save` writes the file by itself, and a restart finds it.
func TestSaveRule(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		n := start(t, bin, "--save", "1 10")
		for i := range 20 {
			n.do("SET", "key:"+strconv.Itoa(i), "value")
		}
		n.until("saved file", func() bool {
			_, err := os.Stat(filepath.Join(n.Dir, "dump.rdb"))
			return err == nil && n.info("rdb_changes_since_last_save") == "0"
		})
		before := n.digest()
		n.Crash()
		require.NoError(t, n.Restart())
		n.await("loading", "0")
		require.Equal(t, before, n.digest())
	})
}
