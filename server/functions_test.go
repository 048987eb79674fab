package server

import (
	"crypto/sha1"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/snapshot"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/snapshottest"
	"clusternode/internal/testing/testrun"
	"clusternode/rdb"
)

// constantLibrary is a library with one read-only function that returns a number.
func constantLibrary(name, function string, result int) string {
	return fmt.Sprintf("#!lua name=%s\nredis.register_function{function_name='%s', callback=function() return %d end, flags={'no-writes'}}", name, function, result)
}

func functionPayload(libraries ...string) string {
	var code [][]byte
	for _, l := range libraries {
		code = append(code, []byte(l))
	}
	return string(rdb.AppendFunctions(nil, code, rdb.Options{}))
}

func (c *testClient) loadConstant(name, function string, result int) {
	c.t.Helper()
	require.Equal(c.t, name, c.value("FUNCTION", "LOAD", "REPLACE", constantLibrary(name, function, result)).Str)
}

// libraryCode lists the code of the node's libraries.
func (c *testClient) libraryCode() (code []string) {
	list := c.value("FUNCTION", "LIST", "WITHCODE")
	require.False(c.t, list.IsError(), list.Str)
	for _, l := range list.Elems {
		code = append(code, l.Elems[7].Str)
	}
	return code
}

func TestFunctionChangesAreAllOrNothing(t *testing.T) {
	testrun.Tier2(t)
	c := startNode(t, false).dial()
	a, b, fresh := constantLibrary("a", "f", 1), constantLibrary("b", "g", 2), constantLibrary("c", "h", 3)
	require.Equal(t, "+OK", c.do("FUNCTION", "RESTORE", functionPayload(a, b)))
	for want, args := range map[string][]string{
		"Library 'a' already exists": {"LOAD", a},
		"Function G already exists":  {"LOAD", "REPLACE", constantLibrary("a", "G", 0)},
		"Error compiling function":   {"LOAD", "REPLACE", a + " end"},
		"FUNCTION LOAD timeout":      {"LOAD", "REPLACE", a + " while true do end"},
		"Library not found":          {"DELETE", "A"},
		"only supports SYNC|ASYNC":   {"FLUSH", "now"},
		"Library b already exists":   {"RESTORE", functionPayload(fresh, b)},
		"Library 'c' already exists": {"RESTORE", functionPayload(fresh, fresh), "REPLACE"},
		"Function h already exists":  {"RESTORE", functionPayload(fresh, constantLibrary("d", "h", 0)), "FLUSH"},
		"Missing library metadata":   {"RESTORE", functionPayload(fresh, "return"), "FLUSH"},
		"checksum are wrong":         {"RESTORE", functionPayload(fresh)[1:], "FLUSH"},
	} {
		require.Contains(t, c.do(append([]string{"FUNCTION"}, args...)...), want)
		require.Equal(t, []string{a, b}, c.libraryCode(), want)
	}
	require.EqualValues(t, 1, c.field("persistence", "rdb_changes_since_last_save"))

	swapped := functionPayload(constantLibrary("a", "g", 4), constantLibrary("b", "f", 5))
	require.Equal(t, "+OK", c.do("FUNCTION", "RESTORE", swapped, "REPLACE"))
	require.Equal(t, ":5", c.do("FCALL", "F", "0"))
	require.Equal(t, "+OK", c.do("FUNCTION", "RESTORE", functionPayload(fresh), "FLUSH"))
	require.Equal(t, []string{fresh}, c.libraryCode())
}

func TestFunctionsSurviveRDB(t *testing.T) {
	n := startNode(t, false)
	c := n.dial()
	c.loadConstant("a", "f", 1)
	require.Equal(t, "+OK", c.do("FLUSHALL"))
	c.bgsave()
	c.loadConstant("a", "f", 2)
	c.loadConstant("b", "g", 3)
	require.Contains(t, c.do("DEBUG", "RELOAD", "NOSAVE", "NOFLUSH"), "-ERR")
	require.Equal(t, ":2", c.do("FCALL", "f", "0"))
	require.Equal(t, "+OK", c.do("DEBUG", "RELOAD", "NOSAVE", "NOFLUSH", "MERGE"))
	require.Equal(t, ":1", c.do("FCALL", "f", "0"))
	require.Equal(t, ":3", c.do("FCALL", "g", "0"))
	require.Equal(t, "+OK", c.do("DEBUG", "RELOAD", "NOSAVE"))
	require.Len(t, c.libraryCode(), 1)
	require.Equal(t, "+OK", c.do("DEBUG", "RELOAD"))
	n.s.Close()
	require.Equal(t, ":1", n.again(t, false).dial().do("FCALL", "f", "0"))
}

func TestFunctionsSurviveAOF(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, preamble := range []string{"yes", "no"} {
		t.Run("preamble="+preamble, func(t *testing.T) {
			on := []string{"--appendonly", "yes", "--aof-use-rdb-preamble", preamble}
			n := startNode(t, false, on...)
			<-n.s.Loaded()
			c := n.dial()
			c.loadConstant("flushed", "x", 0)
			require.Equal(t, "+OK", c.do("FUNCTION", "FLUSH"))
			c.loadConstant("a", "f", 1)
			c.loadConstant("deleted", "g", 0)
			c.do("MULTI")
			c.do("FUNCTION", "DELETE", "deleted")
			c.do("FUNCTION", "RESTORE", functionPayload(constantLibrary("b", "g", 2)))
			c.do("INCR", "n")
			require.Equal(t, "*[+OK +OK :1]", c.do("EXEC"))
			c.loadConstant("a", "f", 3)
			want := c.libraryCode()
			for range 2 { // from the incremental file, then from the base
				n.s.Close()
				n = n.again(t, false, on...)
				c = n.dial()
				require.Equal(t, want, c.libraryCode())
				require.Equal(t, ":3", c.do("FCALL", "f", "0"))
				require.Equal(t, `$"1"`, c.do("GET", "n"))
				c.do("BGREWRITEAOF")
				c.awaitRewrite()
			}
			require.Equal(t, "+OK", c.do("CONFIG", "SET", "appendonly", "no"))
			c.loadConstant("unsaved", "x", 0)
			require.Equal(t, "+OK", c.do("DEBUG", "LOADAOF"))
			require.Equal(t, want, c.libraryCode())
		})
	}
}

// Versions without scripting saved every library they had read, without compiling it.
func TestFilesWithUncheckedLibraries(t *testing.T) {
	libraries := []string{
		constantLibrary("a", "f", 1), constantLibrary("a", "f", 2),
		constantLibrary("b", "g", 3), constantLibrary("c", "g", 4),
		"#!lua name=broken\nnot Lua", "#!js name=other\n", "no name", "no name either",
	}
	var commands string
	dump := snapshottest.RDB(t, nil, func(w *rdb.FileWriter) {
		for _, code := range libraries {
			require.NoError(t, w.Function([]byte(code)))
			commands += encode("FUNCTION", "LOAD", code)
		}
	})
	for _, file := range []struct{ name, contents, appendOnly string }{{"dump.rdb", string(dump), "no"}, {"appendonly.aof", commands, "yes"}} {
		t.Run(file.name, func(t *testing.T) {
			dir := t.TempDir()
			require.NoError(t, os.WriteFile(filepath.Join(dir, file.name), []byte(file.contents), 0o600))
			n := startNode(t, false, "--dir", dir, "--appendonly", file.appendOnly)
			<-n.s.Loaded()
			c := n.dial()
			for range 2 {
				require.Equal(t, libraries[1:], c.libraryCode())
				require.Equal(t, ":2", c.do("FCALL", "f", "0"))
				require.Equal(t, ":4", c.do("FCALL", "g", "0"))
				require.Equal(t, "+OK", c.do("DEBUG", "RELOAD"))
			}
			c.loadConstant("broken", "h", 5)
			for _, name := range []string{"other", "", "c"} {
				require.Equal(t, "+OK", c.do("FUNCTION", "DELETE", name))
			}
			require.Len(t, c.libraryCode(), 3)
			require.Equal(t, ":3", c.do("FCALL", "g", "0"))
		})
	}
}

func TestOldRDBFillsScriptCache(t *testing.T) {
	n := startNode(t, false)
	file := snapshottest.RDB(t, []rdb.Aux{{Name: "lua", Value: "not Lua"}, {Name: "lua", Value: "return 7"}}, func(*rdb.FileWriter) {})
	staged, _, err := n.load(file, snapshot.LoadOptions{})
	require.NoError(t, err)
	staged.Discard()
	require.Equal(t, ":7", n.dial().do("EVALSHA", fmt.Sprintf("%x", sha1.Sum([]byte("return 7"))), "0"))
}

func TestFullSyncReplacesFunctions(t *testing.T) {
	primary, port := startPort(t, false, "--repl-diskless-sync-delay", "0")
	p := primary.dial()
	p.loadConstant("a", "f", 1)
	for _, mode := range []string{"disabled", "swapdb"} {
		r := startNode(t, false, "--repl-diskless-load", mode).dial()
		r.loadConstant("own", "f", 2)
		require.Equal(t, "+OK", r.do("REPLICAOF", "127.0.0.1", port))
		poll.Equal(t, ":1", func() string { return r.do("FCALL", "f", "0") }, "the replica has the function")
		require.Equal(t, p.libraryCode(), r.libraryCode())
		require.Contains(t, r.do("FUNCTION", "FLUSH"), "-READONLY")
	}
}

func TestFunctionsDuringRestartRecovery(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r := startShardPair(t)
	require.Equal(t, "+OK", p.do("SAVE"))
	p.loadConstant("a", "f", 1)
	require.Equal(t, ":1", p.do("WAIT", "1", "0"))
	history := p.s.clusterData().History
	end := prolongRecovery(t, r)
	p.s.Close()
	p.start(t)
	require.Contains(t, p.do("FUNCTION", "LOAD", constantLibrary("b", "g", 2)), "-LOADING")
	require.Contains(t, p.do("FUNCTION", "RESTORE", functionPayload()), "-LOADING")
	p.do("MULTI")
	require.Contains(t, p.do("FUNCTION", "FLUSH"), "-LOADING")
	require.Contains(t, p.do("EXEC"), "-EXECABORT")
	require.Equal(t, history, p.s.clusterData().History)
	end()
	poll.Equal(t, ":1", func() string { return r.do("FCALL", "f", "1", "key") }, "the replica takes over")
	poll.Equal(t, ":1", func() string { return p.do("FCALL_RO", "f", "0") }, "the old primary catches up")
}

func TestClusterResetDropsFunctionsOfReplicaOnly(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r := startShardPair(t, "--appendonly", "yes")
	p.loadConstant("a", "f", 1)
	poll.Until(t, func() bool { return strings.HasSuffix(p.do("WAITAOF", "0", "1", "100"), ":1]") }, "the replica's AOF has the library")
	require.Equal(t, "+OK", r.do("CLUSTER", "RESET"))
	poll.Until(t, func() bool { return len(r.libraryCode()) == 0 }, "the libraries are gone")
	r.s.Close()
	r.start(t)
	require.Empty(t, r.libraryCode())
	require.Equal(t, "+OK", p.do("CLUSTER", "RESET"))
	require.Len(t, p.libraryCode(), 1)
}

// Libraries belong to a shard. Changing them neither cancels a slot migration nor affects its target.
func TestFunctionsDuringSlotMigration(t *testing.T) {
	t.Parallel()
	nodes := startCluster(t, 2, false)
	source, target := nodes[0].dial(), nodes[1].dial()
	const key, slot = "b", "3300"
	poll.Equal(t, "+OK", func() string { return source.do("SET", key, "0") }, "the source serves")
	target.loadConstant("own", "f", 1)
	require.Equal(t, "+OK", source.do("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", nodes[1].s.bus.node.View().MyID()))
	writes := 0
	poll.Until(t, func() bool {
		for range 20 {
			source.do("MULTI")
			source.do("FUNCTION", "FLUSH")
			source.do("FUNCTION", "LOAD", constantLibrary("a", "g", writes))
			source.do("INCR", key)
			if source.value("EXEC").IsError() {
				return true
			}
			writes++
		}
		return false
	}, "the slot moves")
	poll.Until(t, func() bool { return target.value("GET", key).Str == strconv.Itoa(writes) }, "the target has all writes")
	require.Equal(t, []string{constantLibrary("own", "f", 1)}, target.libraryCode())
}

func TestScriptMemoryFields(t *testing.T) {
	c := startNode(t, false).dial()
	const size = 1 << 20
	comment := "--" + strings.Repeat("x", size)
	sha := c.value("SCRIPT", "LOAD", "return 1"+comment).Str
	require.Equal(t, "*[:1 :0]", c.do("SCRIPT", "EXISTS", strings.ToUpper(sha), "missing"))
	require.Equal(t, `$"a"`, c.do("FUNCTION", "LOAD", constantLibrary("a", "f", 1)+" redis.register_function('g', function() end)"+comment))
	counts := map[string]int64{"number_of_cached_scripts": 1, "number_of_libraries": 1, "number_of_functions": 2}
	for field, want := range counts {
		require.Equal(t, want, c.field("memory", field), field)
	}
	scripts, functions := c.field("memory", "used_memory_scripts_eval"), c.field("memory", "used_memory_functions")
	require.Greater(t, min(scripts, functions), int64(size))
	require.Equal(t, scripts+functions, c.field("memory", "used_memory_scripts"))
	require.Greater(t, c.field("memory", "used_memory"), scripts+functions)
	require.Contains(t, c.do("MEMORY", "STATS"), fmt.Sprintf(`$"lua.caches" :%d $"functions.caches" :%d`, scripts, functions))

	require.Equal(t, "+OK", c.do("SCRIPT", "FLUSH"))
	require.Equal(t, "+OK", c.do("FUNCTION", "FLUSH", "ASYNC"))
	for field := range counts {
		require.Zero(t, c.field("memory", field), field)
	}
	require.Zero(t, c.field("memory", "used_memory_scripts"))
}

func TestEvictedScriptsAreCounted(t *testing.T) {
	c := startNode(t, false).dial()
	const scripts = 600
	for i := range scripts {
		require.Equal(t, fmt.Sprint(":", i), c.do("EVAL", fmt.Sprint("return ", i), "0"))
	}
	evicted := c.field("stats", "evicted_scripts")
	require.Positive(t, evicted)
	require.Equal(t, scripts-evicted, c.field("memory", "number_of_cached_scripts"))
	require.Equal(t, "+OK", c.do("CONFIG", "RESETSTAT"))
	require.Zero(t, c.field("stats", "evicted_scripts"))
}
