package keys

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/testing/commandtest"
)

// nullCluster turns cluster mode on for the commands that only ask whether it
// is.
type nullCluster struct{ core.Cluster }

func TestExpiredKeysAreMissing(t *testing.T) {
	for _, args := range [][]string{
		{"DEL", "k"}, {"UNLINK", "k"}, {"EXISTS", "k"}, {"TOUCH", "k"}, {"PERSIST", "k"}, {"EXPIRE", "k", "5"},
		{"COPY", "k", "k2"}, {"MOVE", "k", "3"}, {"RENAMENX", "other", "k"}, {"COPY", "other", "k"},
	} {
		n := commandtest.NewNode(t)
		n.Do("SET", "k", "v", "PX", "1000")
		n.Do("SET", "other", "v")
		n.Ctx.Now += 1000 // at the moment itself it is still there
		require.Equal(t, ":1", n.Do("EXISTS", "k").String())
		n.Ctx.Now++
		want := ":0"
		if args[0] == "RENAMENX" || args[1] == "other" {
			want = ":1" // the target is free
		}
		require.Equal(t, want, n.Do(args...).String(), "%q", args)
		require.EqualValues(t, 1, n.Ctx.Stats.Expired, "%q", args)
	}
}

func TestExpiredKeysOfScans(t *testing.T) {
	n := commandtest.NewNode(t)
	n.Do("SET", "stays", "v")
	for i := range 20 {
		n.Do("SET", fmt.Sprint("goes", i), "v", "PX", "10")
	}
	n.Ctx.Now += 11
	require.Equal(t, `*[$"stays"]`, n.Do("KEYS", "*").String())
	require.Equal(t, `$"stays"`, n.Do("RANDOMKEY").String())
	require.Equal(t, `*[$"0" *[$"stays"]]`, n.Do("SCAN", "0", "COUNT", "1000").String())
	require.Equal(t, ":1", n.Do("DBSIZE").String(), "SCAN removes what it finds expired")
	n.Do("SET", "lonely", "v", "PX", "10")
	n.Do("DEL", "stays")
	n.Ctx.Now += 11
	require.True(t, n.Do("RANDOMKEY").Null)
	for i := range 2 * randomTries {
		n.Do("SET", fmt.Sprint("goes", i), "v", "PX", "10")
	}
	n.Do("SET", "stays", "v")
	n.Ctx.Now += 11
	require.Equal(t, `$"stays"`, n.Do("RANDOMKEY").String())
}

func TestRenameOntoExpiredKeepsValue(t *testing.T) {
	n := commandtest.NewNode(t)
	n.Do("SET", "{t}a", "value")
	n.Do("SET", "{t}b", "old", "PX", "5")
	n.Ctx.Now += 6
	require.Equal(t, "+OK", n.Do("RENAME", "{t}a", "{t}b").String())
	require.Equal(t, `$"value"`, n.Do("GET", "{t}b").String())
	require.Equal(t, ":-1", n.Do("TTL", "{t}b").String())
}

func TestMoveBetweenDatabasesIsPerKey(t *testing.T) {
	n := commandtest.NewNode(t)
	n.Do("SET", "k", "v", "PX", "5000")
	require.Equal(t, ":1", n.Do("MOVE", "k", "9").String())
	n.Do("SELECT", "9")
	require.Equal(t, ":5000", n.Do("PTTL", "k").String())
	n.Ctx.Now += 5001
	n.Do("SELECT", "0")
	n.Do("SET", "k", "new")
	require.Equal(t, ":1", n.Do("MOVE", "k", "9").String(), "an expired target is no obstacle")
}

func TestAccessTimes(t *testing.T) {
	n := commandtest.NewNode(t)
	n.Do("SET", "k", "v")
	n.Ctx.Now += 50_000
	for _, args := range [][]string{{"TYPE", "k"}, {"EXISTS", "k"}, {"TTL", "k"}, {"OBJECT", "ENCODING", "k"}, {"MEMORY", "USAGE", "k", "SAMPLES", "0"}, {"DEBUG", "OBJECT", "k"}, {"KEYS", "*"}} {
		n.Do(args...)
		require.Equal(t, ":50", n.Do("OBJECT", "IDLETIME", "k").String(), "%q is no access", args)
	}
	n.Do("CLIENT", "NO-TOUCH", "ON")
	n.Do("GET", "k")
	require.Equal(t, ":50", n.Do("OBJECT", "IDLETIME", "k").String())
	n.Do("TOUCH", "k")
	require.Equal(t, ":0", n.Do("OBJECT", "IDLETIME", "k").String(), "TOUCH counts in any mode")
	n.Do("CLIENT", "NO-TOUCH", "OFF")
	n.Ctx.Now += 7_000
	n.Do("RENAME", "k", "k2")
	n.Do("COPY", "k2", "k3")
	require.Equal(t, ":0", n.Do("OBJECT", "IDLETIME", "k3").String())
}

func TestObjectFreq(t *testing.T) {
	n := commandtest.NewNode(t)
	n.Ctx.Env.Settings.LFU.Store(true)
	n.Do("SET", "k", "v")
	require.Equal(t, ":5", n.Do("OBJECT", "FREQ", "k").String())
	for range 1000 {
		n.Do("GET", "k")
	}
	hot := n.Do("OBJECT", "FREQ", "k")
	require.NotEqual(t, ":5", hot.String())
	n.Ctx.Now += 600 * 60_000
	require.Equal(t, ":0", n.Do("OBJECT", "FREQ", "k").String())
	require.Contains(t, n.Do("OBJECT", "IDLETIME", "k").Str, "An LFU maxmemory policy is selected")
}

func TestHitsAndMisses(t *testing.T) {
	n := commandtest.NewNode(t)
	n.Do("SET", "k", "v")
	for _, c := range []struct {
		args         []string
		hits, misses int64
	}{
		{[]string{"EXISTS", "k", "x"}, 1, 1}, {[]string{"TTL", "k"}, 1, 0}, {[]string{"TYPE", "x"}, 0, 1}, {[]string{"TOUCH", "k", "x"}, 1, 1},
		{[]string{"DEL", "x"}, 0, 0}, {[]string{"EXPIRE", "k", "9"}, 0, 0}, {[]string{"COPY", "k", "k"}, 0, 0}, {[]string{"COPY", "k", "y"}, 1, 0},
		{[]string{"OBJECT", "ENCODING", "k"}, 1, 0}, {[]string{"MEMORY", "USAGE", "k"}, 0, 0}, {[]string{"KEYS", "*"}, 0, 0},
	} {
		n.Ctx.Stats.Hits, n.Ctx.Stats.Misses = 0, 0
		n.Do(c.args...)
		require.Equal(t, [2]int64{c.hits, c.misses}, [2]int64{n.Ctx.Stats.Hits, n.Ctx.Stats.Misses}, "%q", c.args)
	}
}

func TestDirtyCountsChanges(t *testing.T) {
	n := commandtest.NewNode(t)
	n.Do("MSET", "{t}a", "1", "{t}b", "2", "{t}c", "3")
	for _, c := range []struct {
		args []string
		want int64
	}{
		{[]string{"DEL", "x"}, 0}, {[]string{"RENAME", "{t}a", "{t}a"}, 0}, {[]string{"RENAME", "{t}a", "{t}d"}, 1}, {[]string{"PERSIST", "{t}b"}, 0},
		{[]string{"EXPIRE", "{t}b", "100"}, 1}, {[]string{"EXPIRE", "{t}b", "100", "NX"}, 0}, {[]string{"PERSIST", "{t}b"}, 1}, {[]string{"COPY", "{t}b", "{t}e"}, 1},
		{[]string{"MOVE", "{t}b", "1"}, 1}, {[]string{"DEL", "{t}c", "{t}d", "{t}x"}, 2}, {[]string{"SWAPDB", "0", "1"}, 1}, {[]string{"FLUSHALL"}, 2},
	} {
		n.Ctx.Stats.Dirty = 0
		n.Do(c.args...)
		require.Equal(t, c.want, n.Ctx.Stats.Dirty, "%q", c.args)
	}
}

func TestClusterModeForbidsDatabases(t *testing.T) {
	n := commandtest.NewNode(t)
	n.Ctx.Env.Cluster = nullCluster{}
	n.Do("SET", "k", "v")
	for _, c := range [][2]string{
		{"SELECT 0", "+OK"},
		{"SELECT 1", "-ERR SELECT is not allowed in cluster mode"},
		{"SELECT 99", "-ERR SELECT is not allowed in cluster mode"},
		{"SELECT a", "-ERR value is not an integer or out of range"},
		{"MOVE k 1", "-ERR MOVE is not allowed in cluster mode"},
		{"MOVE k a", "-ERR MOVE is not allowed in cluster mode"},
		{"SWAPDB a b", "-ERR SWAPDB is not allowed in cluster mode"},
		{"COPY k k2 DB 1", "-ERR Copying to another database is not allowed in cluster mode"},
		{"COPY k k2 DB 99", "-ERR DB index is out of range"},
		{"COPY k k2 DB 0", ":1"},
	} {
		require.Equal(t, c[1], n.Do(commandtest.Words(c[0])...).String(), c[0])
	}
	require.Contains(t, n.Do("HELLO", "3").String(), `$"mode" $"cluster"`)
}
