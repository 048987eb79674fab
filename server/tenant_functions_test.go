package server

import (
	"fmt"
	"strings"

	"github.com/stretchr/testify/require"

	"clusternode/internal/tenant/catalog"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/rdb"
)

// tenantLibrary returns a library with the variable n, and one function of the same name as the library.
func tenantLibrary(name, body string) string {
	return fmt.Sprintf("#!lua name=%s\nlocal n = 0 redis.register_function('%[1]s', function(keys) %s end)", name, body)
}

// awaitShared waits until all nodes have applied every change. A command waits only a second for that.
func (tc *tenantCluster) awaitShared() {
	for _, from := range tc.nodes {
		version := from.s.shared.Status().Applied
		tc.await("the change is applied", func(n *testNode) bool { return n.s.shared.Status().Applied >= version })
	}
}

func checkTenantFunctions(tc *tenantCluster) {
	tc.do(0, "FUNCTION", "LOAD", tenantLibrary("node", "return 1"))
	for _, name := range []string{"pin", "wide"} {
		c := tc.login(2, name)
		c.says("FUNCTION LIST", "*[]", "FCALL node 1 b", "not found", "FCALL f 0", "not found")
		code := tenantLibrary("f", "n = n + 1 redis.call('set', keys[1], n) return {n, redis.REDIS_VERSION}")
		require.Equal(tc.t, `$"f"`, c.do("FUNCTION", "LOAD", code))
		require.Contains(tc.t, c.do("FUNCTION", "LOAD", code), "Library 'f' already exists")
		tc.awaitShared()
		c.talk("multi;fcall f 1 b;fcall f 1 b;exec;fcall f 1 a;fcall_ro f 1 a", "OK", "QUEUED", "QUEUED", `:2 $"8.8.0"`, "8.8.0", "write flag")
		c.talk("multi;function flush;exec", "OK", "transaction", "EXECABORT")
		tc.login(0, "other").says("FUNCTION LIST", "*[]", "FCALL f 1 b", "not found", "FUNCTION DELETE f", "not found", "FUNCTION FLUSH", "OK")
		tc.admin(0).says("FCALL f 1 b", "not found")
		c.says("FLUSHALL", "OK", "FUNCTION STATS", `$"libraries_count" :1`)
		dump := c.value("FUNCTION", "DUMP").Str
		c.talk("function delete f;fcall f 0", "OK", "not found")
		require.Equal(tc.t, "+OK", c.do("FUNCTION", "RESTORE", dump))
		c.says("FUNCTION LIST WITHCODE", "n = n + 1")
	}
	tc.admin(0).says("FCALL node 0", ":1")

	number := tc.add("brief")
	tc.change("SETFUNCTIONS", "brief", tenantLibrary("f", "return 5"))
	tc.login(1, "brief").says("FCALL f 0", ":5")
	tc.admin(1).says("CLUSTER TENANT GETFUNCTIONS brief", "return 5")
	tc.change("REMOVE", "brief", "DELETE-KEYS")
	require.Empty(tc.t, catalog.Libraries(tc.nodes[0].s.shared.Shared().State, number))
}

func checkConcurrentTenantLibraries(tc *tenantCluster) {
	clients := []*testClient{tc.login(0, "other"), tc.login(1, "other"), tc.login(2, "other")}
	for i, c := range clients {
		c.send("FUNCTION", "LOAD", tenantLibrary(fmt.Sprint("f", i), "return 1"))
	}
	for i, c := range clients {
		c.talk("", fmt.Sprintf(`$"f%d"`, i))
	}
	tc.awaitShared()
	clients[0].says("FUNCTION STATS", `$"libraries_count" :3`)
}

func checkSlowTenantFunction(tc *tenantCluster) {
	other := tc.login(0, "other")
	other.do("FUNCTION", "LOAD", tenantLibrary("spin", "return 1"))
	for _, name := range []string{"pin", "wide"} {
		c := tc.login(0, name)
		second := tc.login(0, name)
		c.do("FUNCTION", "LOAD", tenantLibrary("spin", "while true do end"))
		c.send("FCALL", "spin", "1", "b")
		poll.Until(tc.t, tc.nodes[0].s.scripting.hasLongScript, "the function runs")
		poll.Contains(tc.t, "spin", func() string { return second.doLine("FUNCTION STATS") }, "the function is shown")
		require.NotContains(tc.t, other.doLine("FUNCTION STATS"), "spin")
		// A change would wait for the slow function if it needed the gate.
		require.Equal(tc.t, `$"`+name+`"`, other.do("FUNCTION", "LOAD", tenantLibrary(name, "return 1")))
		other.says("FCALL spin 0", ":1", "FUNCTION KILL", "NOTBUSY")
		if name == "pin" {
			second.says("FUNCTION KILL", "OK")
		} else {
			tc.admin(0).says("SCRIPT KILL", "OK")
		}
		c.talk("", "killed")
	}
}

// The limit is 16 million Lua instructions on one goroutine, which take seconds with the race detector.
func checkEndlessTenantLibrary(tc *tenantCluster) {
	testrun.SkipRace(tc.t)
	code := tenantLibrary("big", "return 1") + " while true do end"
	require.Contains(tc.t, tc.login(1, "pin").do("FUNCTION", "LOAD", code), "FUNCTION LOAD timeout")
}

func checkTenantFunctionLimits(tc *tenantCluster) {
	c := tc.login(1, "pin")
	valid := tenantLibrary("big", "return 1")
	large := valid + strings.Repeat(" ", 1<<20)
	for code, want := range map[string]string{
		large: "1 MiB of code",
		valid + " for i = 1, 1e9 do redis.register_function('f' .. i, function() end) end":                                "names and descriptions",
		tenantLibrary("big", "return n") + " local s = 'xxx' for i = 1, 20 do s = s .. s end n = {s, s .. 'a', s .. 'b'}": "after loading",
	} {
		require.Contains(tc.t, c.do("FUNCTION", "LOAD", code), want)
	}
	payload := rdb.AppendFunctions(nil, [][]byte{[]byte(large)}, rdb.Options{Compress: true})
	require.Contains(tc.t, c.do("FUNCTION", "RESTORE", string(payload)), "1 MiB of code")

	for _, name := range []string{"one", "two"} {
		c.do("FUNCTION", "LOAD", tenantLibrary(name, "local old = #tostring(n) n = string.rep('x', keys[1]) return old"))
	}
	c.do("FUNCTION", "LOAD", tenantLibrary("garbage", "return #string.rep('x', 2e7)"))
	c.says("FCALL garbage 0", ":20000000", "FCALL one 1 1e7", ":1", "FCALL two 1 1e7", "were reset", "FCALL two 1 5", ":1", "FCALL one 1 5", ":10000000")
}
