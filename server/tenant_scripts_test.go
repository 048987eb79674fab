package server

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

const noTimeLimit = "3600000"

func TestTenantScripts(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		tc := startTenantClusterWith(t, start, 1, "--busy-reply-threshold", "0", "--hz", "100", "--repl-diskless-sync-delay", "0")
		tc.add("pin1", "SLOT", "7", "script-time-limit", noTimeLimit)
		tc.add("pin2", "SLOT", "8", "notify-keyspace-events", "Ex", "script-time-limit", noTimeLimit)
		tc.add("wide1", "SHARDED", "script-time-limit", noTimeLimit)
		tc.step("cache", checkTenantScriptCache)
		tc.step("API", checkTenantScriptAPI)
		tc.step("busy", checkTenantBusy)
		tc.step("time limit", checkScriptTimeLimit)
		tc.step("aborted shutdown", checkAbortedShutdownReleasesScripts)
		tc.step("neighbors", checkScriptNeighbors)
		tc.step("shutdown", checkShutdownEndsTenantScript)
	})
}

func checkTenantScriptCache(tc *tenantCluster) {
	c := tc.login(1, "pin1")
	sha := c.value("SCRIPT", "LOAD", "return 41").Str
	for _, name := range []string{"pin2", "wide1", "admin"} {
		tc.login(2, name).talk(strings.ReplaceAll("EVALSHA # 0;SCRIPT SHOW #;SCRIPT EXISTS #;SCRIPT FLUSH", "#", sha), "NOSCRIPT", "NOSCRIPT", ":0", "OK")
	}
	client := &core.Client{Flags: core.ClientTenant, DB: tc.number("pin1").DB(0)}
	cached := func(n *testNode) bool {
		return n.s.scripting.tenants.Replicator(client).Cache().BySHA([]byte(sha)) != nil
	}
	tc.await("the script is copied", cached)
	c.talk("EVALSHA "+sha+" 0;SCRIPT FLUSH;EVALSHA "+sha+" 0", ":41", "OK", "NOSCRIPT")
	tc.await("the copies are flushed", func(n *testNode) bool { return !cached(n) })
}

func checkTenantScriptAPI(tc *tenantCluster) {
	c := tc.login(1, "pin1")
	for body, want := range map[string]string{
		"return {redis.REDIS_VERSION, server.REDIS_VERSION_NUM}":                                 `*[$"8.8.0" :526336]`,
		"redis.call('select', 15) return redis.call('incr', 'n')":                                ":1",
		"return redis.call('select', 16)":                                                        "out of range",
		"return string.rep('x', 2^27 + 1)":                                                       "not enough memory",
		"return {redis.call('flushdb'), redis.call('keys', '*'), redis.call('dbsize')}":          "*[+OK *[] :0]",
		"return {redis.call('flushall'), redis.call('publish', 'c', 'm'), redis.call('dbsize')}": "*[+OK :0 :0]",
		"redis.set_repl(redis.REPL_NONE)":                                                        "Only REPL_ALL is",
		"redis.log(redis.LOG_WARNING, 'text') return 1":                                          ":1",
		"return {redis.acl_check_cmd('get', 'k'), tostring(redis.acl_check_cmd('shutdown'))}":    `*[:1 $"false"]`,
		"return redis.call('info', 'server')":                                                    "redis_version:8.8.0",
	} {
		require.Contains(tc.t, c.do("EVAL", body, "0"), want, body)
	}
	require.NotContains(tc.t, tc.do(0, "EVAL", "return redis.REDIS_VERSION", "0"), "8.8.0")
}

// awaitWritingScript waits until the only long script has written.
func (n *testNode) awaitWritingScript() {
	poll.Until(n.t, func() bool {
		n.s.scripting.mu.Lock()
		defer n.s.scripting.mu.Unlock()
		return len(n.s.scripting.long) == 1 && n.s.scripting.long[0].state.Load() == scriptUnkillable
	})
}

func checkTenantBusy(tc *tenantCluster) {
	c, own, admin := tc.login(1, "pin1"), tc.login(0, "pin1"), tc.admin(0)
	admin.talk("CONFIG SET busy-reply-threshold 1", "OK")
	c.send("EVAL", endlessScript, "0")
	tc.nodes[0].awaitLongScripts(1)
	own.talk("GET k", "-BUSY")
	for _, name := range []string{"pin2", "wide1", "admin"} {
		tc.login(1, name).talk("SET k v;SCRIPT KILL", "OK", "NOTBUSY")
	}
	tc.login(2, "pin1").talk("SCRIPT KILL", "OK")
	c.talk("", "Script killed")

	admin.talk("CONFIG SET busy-reply-threshold 0", "OK")
	c.send("EVAL", "redis.call('set', 'k', 'written') "+endlessScript, "0")
	tc.nodes[0].awaitWritingScript()
	own.talk("SCRIPT KILL", "UNKILLABLE")
	admin.talk("SCRIPT KILL", "OK")
	c.talk("GET k", "Script killed", "written")
}

func checkScriptTimeLimit(tc *tenantCluster) {
	primary, replica := tc.nodes[0], tc.admin(2)
	replica.talk("CLUSTER REPLICATE "+primary.s.bus.node.View().MyID(), "OK")
	poll.Contains(tc.t, "master_link_status:up", func() string { return replica.do("INFO", "replication") }, "the replica is online")
	c := tc.login(1, "pin1")
	c.talk("MULTI", "OK")
	c.do("EVAL", "redis.call('set', 'k', 'first') "+endlessScript, "0")
	c.do("EVAL", "redis.call('set', 'k', 'second')", "0")
	c.send("EXEC")
	primary.awaitWritingScript()
	tc.change("SET", "pin1", "script-time-limit", "1")
	require.Equal(tc.t, 2, strings.Count(c.read(), "script-time-limit of 1 ms"))
	replica.talk(fmt.Sprintf("READONLY;SELECT %d", tc.number("pin1")), "OK", "OK")
	poll.Equal(tc.t, `$"first"`, func() string { return replica.do("GET", "k") }, "the write is replicated")
	tc.change("SET", "pin1", "script-time-limit", noTimeLimit)
}

// The endless scripts end only after the other clients have been served.
func checkScriptNeighbors(tc *tenantCluster) {
	s := tc.nodes[0].s
	for _, name := range []string{"pin1", "wide1"} {
		var clients []*testClient
		for range maxLong + 4 {
			clients = append(clients, tc.login(0, name))
		}
		clients[0].talk("SET volatile v EX 9999", "OK") // active expiry visits its slot
		clients[0].send("EVAL", endlessScript, "0")
		tc.nodes[0].awaitLongScripts(1)
		for i, c := range clients[1:] {
			c.send("EVAL", endlessScript, "1", fmt.Sprint(i))
		}
		poll.Until(tc.t, s.scripting.scheduler.AnySlow)
		tc.login(1, "pin2").talk("SET k v;EVAL return[["+name+"]] 0", "OK", name) // a new script needs the pool
		events := tc.as(0, "pin2")
		events.talk("SUBSCRIBE __keyevent@0__:expired", ":1")
		for range 2 {
			tc.login(0, "pin2").talk("SET brief v PX 1", "OK")
			events.talk("", "brief")
		}

		tc.add("beside-"+name, "SLOT", "9", "script-time-limit", noTimeLimit) // it cannot count as slow
		granted := make(chan struct{})
		go s.ks.Gate(func() { close(granted) })
		poll.Until(tc.t, s.ks.GateWanted)
		tc.login(1, "beside-"+name).talk("SET k v;EVAL return(1) 0", "OK", ":1")
		tc.admin(0).talk("EVAL return(1) 0", ":1")

		tc.change("SET", name, "script-time-limit", "1")
		for _, c := range clients {
			c.talk("", "script-time-limit")
		}
		<-granted
		poll.Until(tc.t, func() bool { return !s.ks.GateWanted() })
	}
}

// awaitHeldScripts waits until a shutdown holds back so many scripts.
func (n *testNode) awaitHeldScripts(count int64) {
	n.t.Helper()
	poll.Until(n.t, func() bool {
		hold := &n.s.scripting.tenantHold
		return hold.Until.Load() != 0 && hold.Blocked.Load() == count
	})
}

// SHUTDOWN NOW waits for a script without a pause. New scripts wait on their loop, or in the pool if they are large.
func checkAbortedShutdownReleasesScripts(tc *tenantCluster) {
	n, admin, stopper := tc.nodes[0], tc.admin(0), tc.admin(0)
	admin.talk("CONFIG SET busy-reply-threshold 0", "OK")
	long, small, large, writer := tc.login(1, "pin1"), tc.login(1, "pin2"), tc.login(0, "pin2"), tc.login(1, "pin2")
	long.send("EVAL", "redis.call('set', 'k', 'half') "+endlessScript, "0")
	n.awaitWritingScript()
	stopper.send("SHUTDOWN", "NOW")
	n.awaitHeldScripts(0)
	const get = "return redis.call('get', 'held')"
	small.send("EVAL", get, "0")
	large.send("EVAL", get+strings.Repeat(" ", inlineCompileLimit), "0")
	n.awaitHeldScripts(2)
	writer.talk("SET held before", "OK")
	admin.talk("SHUTDOWN ABORT", "OK")
	stopper.talk("", "Errors trying to SHUTDOWN")
	small.talk("", "before")
	large.talk("", "before")
	admin.talk("SCRIPT KILL", "OK")
	long.talk("", "Script killed")
}

// A script that arrives while a shutdown waits for another one does not run on that node. Its proxy, which the test
// plays, is sent to the new primary, or told to repeat the script if there is none.
func TestShutdownSendsNewTenantScriptsToSuccessor(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for flag, want := range map[string]string{"FAILOVER": "MOVED", "NOW": errStopping} {
		t.Run(flag, func(t *testing.T) {
			t.Parallel()
			tc := startTenantCluster(t, 1, "--busy-reply-threshold", "0", "--repl-diskless-sync-delay", "0")
			tc.add("first", "SLOT", "7", "script-time-limit", noTimeLimit)
			tc.add("second", "SLOT", "8")
			tc.replicate(0)
			n, admin, first, writer := tc.nodes[0], tc.admin(0), tc.login(1, "first"), tc.login(1, "second")
			held := n.dialOwn().proxied()
			held.talk("AUTH second-password", "OK")
			writer.talk("SET n 0", "OK") // an empty replica cannot take over
			poll.Until(t, func() bool {
				shards := admin.do("CLUSTER", "SHARDS")
				return strings.Contains(shards, `"replica"`) && !strings.Contains(shards, "loading")
			})
			first.send("EVAL", "redis.call('set', 'k', 'half') "+endlessScript, "0")
			n.awaitWritingScript()
			tc.admin(0).send("SHUTDOWN", flag)
			n.awaitHeldScripts(0)
			held.send("EVAL", "return redis.call('incr', 'n')"+strings.Repeat(" ", inlineCompileLimit), "0")
			n.awaitHeldScripts(1)
			writer.talk("SET n 10", "OK")
			admin.talk("SCRIPT KILL", "OK")
			held.talk("", want)
			held.nc.Close()
			n.awaitExit()
		})
	}
}

// The node's own proxy must not wait for shutdown-timeout on behalf of a script that will never run.
func TestShutdownWithoutReplicaAnswersHeldScripts(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 1, "--busy-reply-threshold", "0", "--shutdown-timeout", "3600")
	tc.add("first", "SLOT", "7", "script-time-limit", noTimeLimit)
	tc.add("second", "SLOT", "8")
	n, admin, first, held := tc.nodes[0], tc.admin(0), tc.login(0, "first"), tc.login(0, "second")
	first.send("EVAL", "redis.call('set', 'k', 'half') "+endlessScript, "0")
	n.awaitWritingScript()
	tc.admin(0).send("SHUTDOWN")
	n.awaitHeldScripts(0)
	held.send("EVAL", "return redis.call('incr', 'n')", "0")
	n.awaitHeldScripts(1)
	admin.talk("SCRIPT KILL", "OK")
	held.talk("", errStopping)
	held.nc.Close()
	first.nc.Close()
	n.awaitExit()
}

// The shutdown ends scripts after a second, unless they have written.
func checkShutdownEndsTenantScript(tc *tenantCluster) {
	n := tc.nodes[0]
	tc.admin(0).talk("CONFIG SET shutdown-timeout 0", "OK")
	tc.add("finisher", "SLOT", "11")
	tc.add("spinner", "SLOT", "12", "script-time-limit", noTimeLimit)
	writer, reader := tc.login(0, "finisher"), tc.login(0, "spinner")
	writer.send("EVAL", luaSpin+"redis.call('set', 'k', 'half') spin(1500) return redis.call('set', 'k', 'whole')", "0")
	n.awaitWritingScript()
	reader.send("EVAL", endlessScript, "0")
	require.NoError(tc.t, n.s.Shutdown(ShutdownFlags{Save: true, Now: true}))
	require.False(tc.t, n.s.scripting.abandoned.Load(), "nothing could have been saved")
	saved, err := os.ReadFile(n.s.cfg.Path("dbfilename"))
	require.NoError(tc.t, err)
	require.Contains(tc.t, string(saved), "whole")
}
