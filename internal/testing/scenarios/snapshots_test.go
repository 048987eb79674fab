//go:build oracle

package scenarios

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// disturbance is what happens to the data while a snapshot of it is taken.
type disturbance struct {
	name string
	args []string
	// prepare adds data before the snapshot.
	prepare func(t *testing.T, n *node)
	// disturb runs beside it.
	disturb func(t *testing.T, n *node)
	// aborts says that a server may give the snapshot up.
	aborts bool
}

// snapshotKeys is enough that the snapshot lasts while the disturbance goes on.
const snapshotKeys = 20_000

var disturbances = []disturbance{
	{name: "everything is overwritten", disturb: func(t *testing.T, n *node) { fill(t, n, mixed{keys: snapshotKeys, seed: 99}) }},
	{name: "everything is deleted key by key", disturb: func(t *testing.T, n *node) {
		for i := 0; i < snapshotKeys; i += 1000 {
			args := []string{"DEL"}
			for j := i; j < i+1000; j++ {
				args = append(args, "key:"+strconv.Itoa(j))
			}
			n.do(args...)
		}
	}},
	{name: "keys expire", prepare: func(t *testing.T, n *node) {
		for i := range 2000 {
			key := "expires:" + strconv.Itoa(i)
			n.do("SET", key, key, "PX", "86400000")
		}
	}, disturb: func(t *testing.T, n *node) {
		for i := range 2000 {
			n.do("PEXPIRE", "expires:"+strconv.Itoa(i), "1")
		}
		n.until("expired keys", func() bool {
			left := int64(0)
			for i := range 2000 { // who looks finds them gone; by itself a server takes its time
				left += n.number("EXISTS", "expires:"+strconv.Itoa(i))
			}
			return left == 0
		})
		require.Positive(t, n.infoNumber("expired_keys"))
	}},
	{name: "keys are evicted", args: []string{"--maxmemory-policy", "allkeys-random"}, disturb: func(t *testing.T, n *node) {
		n.do("CONFIG", "SET", "maxmemory", strconv.FormatInt(n.infoNumber("used_memory")*3/4, 10))
		for i := range 200 {
			n.do("SET", "more:"+strconv.Itoa(i), strings.Repeat("x", 2000))
		}
		require.Positive(t, n.infoNumber("evicted_keys"))
	}},
	{name: "everything is flushed", aborts: true, disturb: func(t *testing.T, n *node) {
		n.do("FLUSHALL")
		fill(t, n, mixed{keys: 100, seed: 3})
	}},
	{name: "databases are swapped", aborts: true, disturb: func(t *testing.T, n *node) {
		n.do("SWAPDB", "0", "1")
		n.do("SET", "key:1", "in the other database")
	}},
	{name: "giant collections change", prepare: giants, disturb: func(t *testing.T, n *node) {
		for i := range 500 {
			at := strconv.Itoa(i * 60)
			n.do("LSET", "giant:list", at, "changed")
			n.do("HSET", "giant:hash", "member:"+at, "changed", "new:"+at, "field")
			n.do("SREM", "giant:set", "member:"+at)
			n.do("ZADD", "giant:zset", strconv.Itoa(-i), "member:"+at)
			n.do("XDEL", "giant:stream", "1-"+strconv.Itoa(i+1))
			n.do("LPOP", "giant:list")
		}
		n.do("DEL", "giant:hash", "giant:set")
		n.do("XTRIM", "giant:stream", "MAXLEN", "10")
		n.do("ZREMRANGEBYRANK", "giant:zset", "0", "-2")
		n.do("RENAME", "giant:list", "giant:hash")
	}},
}

// giants makes one collection of each type with 40,000 elements.
func giants(t *testing.T, n *node) {
	c := n.conn()
	f := &filler{}
	for i := range 40_000 {
		member := "member:" + strconv.Itoa(i)
		f.add("RPUSH", "giant:list", member)
		f.add("HSET", "giant:hash", member, "value of "+member)
		f.add("SADD", "giant:set", member)
		f.add("ZADD", "giant:zset", strconv.Itoa(i), member)
		f.add("XADD", "giant:stream", "1-"+strconv.Itoa(i+1), "field", member)
		if f.commands >= batchSize {
			f.flush(t, c)
		}
	}
	f.flush(t, c)
}

// TestSnapshotUnderChange takes a snapshot while everything changes, and loads it into real servers: it holds the state at its
// start.
func TestSnapshotUnderChange(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		for _, d := range disturbances {
			t.Run(d.name, func(t *testing.T) {
				t.Parallel()
				// The delay, in microseconds per key, keeps the snapshot running for a second at least.
				n := start(t, bin, append([]string{"--rdb-key-save-delay", "50"}, d.args...)...)
				fill(t, n, mixed{keys: snapshotKeys, databases: 2})
				if d.prepare != nil {
					d.prepare(t, n)
				}
				// No write between the digest and the snapshot.
				n.do("CLIENT", "PAUSE", "60000", "WRITE")
				before := n.digest()
				n.do("BGSAVE")
				n.do("CLIENT", "UNPAUSE")
				d.disturb(t, n)
				require.NotEqual(t, before, n.digest())
				n.await("rdb_bgsave_in_progress", "0")

				data, err := os.ReadFile(filepath.Join(n.Dir, "dump.rdb"))
				if d.aborts && errors.Is(err, os.ErrNotExist) {
					return
				}
				require.NoError(t, err)
				for _, name := range loadersOf(bin.Name) {
					require.Equal(t, before, digestOf(t, binary(t, name), data), "loaded by %s", name)
				}
			})
		}
	})
}

// loadersOf is who reads the files of a server: later versions, and always itself.
func loadersOf(name string) []string {
	switch name {
	case ours:
		return []string{ours, "redis8", "valkey"}
	case "redis":
		return []string{"redis", "redis8"}
	}
	return []string{name}
}

// TestSaveFails: a file that cannot be written leaves the old one whole, and the error is seen where operators look.
func TestSaveFails(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		n := start(t, bin, "--save", "3600 1")
		fill(t, n, mixed{keys: 1000})
		n.saves()
		path := filepath.Join(n.Dir, "dump.rdb")
		old, err := os.ReadFile(path)
		require.NoError(t, err)

		// A folder of that name cannot be replaced by a file, whoever the user is.
		require.NoError(t, os.Rename(path, path+".old"))
		require.NoError(t, os.MkdirAll(filepath.Join(path, "in the way"), 0o755))
		n.do("SET", "new", "data")
		n.do("BGSAVE")
		n.await("rdb_bgsave_in_progress", "0")
		n.await("rdb_last_bgsave_status", "err")
		require.Regexp(t, "^MISCONF ", n.text("SET", "new", "refused"))
		require.Equal(t, "data", n.text("GET", "new"))
		n.do("CONFIG", "SET", "stop-writes-on-bgsave-error", "no")
		n.do("SET", "new", "allowed")
		require.True(t, n.text("SAVE") != "OK")

		require.NoError(t, os.RemoveAll(path))
		require.NoError(t, os.Rename(path+".old", path))
		again, err := os.ReadFile(path)
		require.NoError(t, err)
		require.Equal(t, old, again)
		n.saves()
		n.do("CONFIG", "SET", "stop-writes-on-bgsave-error", "yes")
		n.do("SET", "new", "accepted")
		leftovers, err := filepath.Glob(filepath.Join(n.Dir, "temp-*"))
		require.NoError(t, err)
		require.Empty(t, leftovers)
	})
}

// TestKilledWhileSaving: kill -9 in the middle of a snapshot leaves the old file whole.
func TestKilledWhileSaving(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		n := start(t, bin)
		fill(t, n, mixed{keys: 5000})
		n.saves()
		before := n.digest()
		fill(t, n, mixed{keys: 20_000, seed: 8})
		n.do("CONFIG", "SET", "rdb-key-save-delay", "1000")
		n.do("BGSAVE")
		n.await("rdb_bgsave_in_progress", "1")
		n.Crash()
		require.NoError(t, n.Restart())
		n.await("loading", "0")
		require.Equal(t, before, n.digest())
	})
}

// TestCorruptFileAtStart: a damaged dump.rdb is not served as if it were empty or half; the server says what is wrong and ends.
func TestCorruptFileAtStart(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		source := start(t, bin)
		fill(t, source, mixed{keys: 1000})
		good := snapshotOf(t, source)
		for name, data := range map[string][]byte{
			"cut off":    good[:len(good)/2],
			"wrong byte": append(append(append([]byte{}, good[:len(good)/2]...), good[len(good)/2]^1), good[len(good)/2+1:]...),
			"text":       []byte("this is no dump of anything"),
		} {
			dir := t.TempDir()
			require.NoError(t, os.WriteFile(filepath.Join(dir, "dump.rdb"), data, 0o644))
			s, err := testserver.Launch(bin, testserver.Options{Dir: dir})
			if err == nil {
				s.Kill()
			}
			require.Error(t, err, "it started from a file that is %s", name)
			kept, err := os.ReadFile(filepath.Join(dir, "dump.rdb"))
			require.NoError(t, err)
			require.Equal(t, data, kept)
		}
	})
}

// TestJoinsARunningSave: a replica comes while the node saves for itself, and what has changed since is in no stream yet.
func TestJoinsARunningSave(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		primary := start(t, bin, "--repl-diskless-sync", "no", "--rdb-key-save-delay", "3000", "--appendonly", "no")
		replica := start(t, bin)
		set := func(value string) {
			args := []string{"MSET"}
			for i := range 1000 {
				args = append(args, "key:"+strconv.Itoa(i), value)
			}
			primary.do(args...)
		}
		set("old")
		primary.do("BGSAVE")
		set("new")
		require.Equal(t, "1", primary.info("rdb_bgsave_in_progress"))
		replica.follow(primary)
		same(primary, replica)
	})
}

// TestRefusesAForeignDatabase: the new primary has a database more than the replica may. The replica keeps its data.
func TestRefusesAForeignDatabase(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		replica, primary := start(t, bin), start(t, bin, "--databases", "32", "--repl-diskless-sync", "no")
		replica.do("SET", "key", "value")
		c := primary.conn()
		for _, args := range [][]string{{"SELECT", "20"}, {"SET", "key", "of another"}} {
			_, err := c.Do(args...)
			require.NoError(t, err)
		}
		replica.do("REPLICAOF", "127.0.0.1", primary.port())
		replica.logs("configured to handle more than 16 databases")
		replica.promote()
		require.Equal(t, "value", replica.text("GET", "key"))
	})
}
