//go:build integration

package sharedtest

import (
	"fmt"
	"io"
	"net/http"
	"strconv"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/sharedstate"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

func TestWhereNothingCanBeShared(t *testing.T) {
	t.Parallel()
	bin, err := testserver.Ours()
	require.NoError(t, err)
	standalone := &node{Server: testserver.Start(t, bin, testserver.Options{}), t: t}
	require.Contains(t, standalone.reply("CLUSTER CONFIG SET hz 20"), "cluster support disabled")
	require.Contains(t, standalone.reply("CLUSTER SHARED STATUS"), "cluster support disabled")
	require.Contains(t, standalone.reply("CONFIG SET cluster-shared-users yes"), "needs cluster-enabled")
	require.Equal(t, "OK", standalone.reply("CONFIG SET cluster-shared-users no hz 20"))
	_, err = testserver.Launch(bin, testserver.Options{Args: []string{"--cluster-shared-functions", "yes"}})
	require.ErrorContains(t, err, "requires cluster-enabled yes")

	n := start(t, "--cluster-shared-users yes")
	for _, command := range []string{"CLUSTER CONFIG SET hz 20", "CLUSTER CONFIG GET *", "CLUSTER SHARED DUMP", "CONFIG SET cluster-shared-functions yes"} {
		require.Contains(t, n.reply(command), "fixed voters", command)
	}
	require.Equal(t, "starting", n.info("cluster_shared_state"))
	require.Contains(t, n.do("INFO health").Str, "shared_state_waiting")
	n.do("CONFIG SET cluster-shared-users no")
	require.Equal(t, "off", n.status("state"))
}

func TestPermissionsAndSecrets(t *testing.T) {
	t.Parallel()
	nodes := form(t, "--slowlog-log-slower-than 0", "--rename-command config hidden-config", "")
	a := nodes[0]
	a.do("ACL SETUSER viewer on >pw +cluster +config|get")
	viewer := a.session()
	require.Equal(t, "OK", viewer("AUTH viewer pw"))
	empty := a.do("CLUSTER SHARED DUMP").Str
	require.Contains(t, viewer("CLUSTER SHARED RESTORE", empty), "NOPERM")
	for _, command := range []string{"CONFIG SET hz 20", "CONFIG UNSET hz", "SHARED RECOVER"} {
		require.Contains(t, viewer("CLUSTER "+command), "NOPERM User viewer has no permissions to run the 'config|set' command")
	}
	require.Contains(t, fmt.Sprint(a.do("ACL LOG")), "config|set")
	require.Equal(t, empty, viewer("CLUSTER SHARED DUMP"))
	a.do("ACL SETUSER viewer -config|get +config|set")
	require.Contains(t, viewer("CLUSTER CONFIG GET *"), "'config|get'")
	require.Equal(t, "OK", viewer("CLUSTER CONFIG SET hz 20"))
	withUsers, err := (*sharedstate.State)(nil).With(sharedstate.Change{Kind: sharedstate.User, Name: "u", Value: "user u on nopass +@all"})
	require.NoError(t, err)
	require.Contains(t, viewer("CLUSTER SHARED RESTORE", string(withUsers.Encode())), "'acl|setuser'")

	require.Contains(t, nodes[1].reply("CLUSTER CONFIG SET hz 30"), "rename-command")
	require.Contains(t, nodes[1].reply("CLUSTER CONFIG GET hz"), "rename-command")
	require.Contains(t, a.reply("EVAL", "return redis.call('cluster', 'config', 'set', 'hz', '30')", "0"), "not allowed from script")
	multi := a.session()
	multi("MULTI")
	require.Contains(t, multi("CLUSTER CONFIG SET hz 30"), "not allowed inside a transaction")
	require.Contains(t, multi("EXEC"), "EXECABORT")

	for _, name := range []string{"requirepass", "masterauth", "masteruser", "cluster-secret", "tls-key-file-pass"} {
		reply := a.reply("CLUSTER CONFIG SET hz 30 " + name + " hunter2")
		require.Contains(t, reply, "'"+name+"') - secrets cannot be shared")
		require.NotContains(t, reply, "hunter2")
	}
	slow := fmt.Sprint(a.do("SLOWLOG GET 100"))
	require.Contains(t, slow, "tls-key-file-pass")
	require.NotContains(t, slow+a.Log(), "hunter2")
	require.Equal(t, "20", a.setting("hz"))
}

func TestDumpAndRestore(t *testing.T) {
	t.Parallel()
	nodes := form(t, "", "", "")
	a, b := nodes[0], nodes[1]
	var changes sync.WaitGroup
	for i, name := range []string{"timeout", "hz", "maxmemory-samples", "slowlog-max-len", "repl-timeout", "tcp-keepalive"} {
		changes.Go(func() { assert.Equal(t, "OK", nodes[i%3].reply("CLUSTER CONFIG SET "+name+" 99")) })
	}
	changes.Wait()
	payload := b.do("CLUSTER SHARED DUMP").Str
	a.do("CLUSTER CONFIG SET hz 20 maxmemory 1gb")
	require.Equal(t, "7", a.status("settings"))

	require.Contains(t, a.reply("CLUSTER SHARED RESTORE", payload[1:]), "damaged")
	for _, setting := range [][2]string{{"dir", "/"}, {"future", "1"}, {"hz", "fast"}, {"HZ", "1"}, {"cluster-node-timeout", "0"}} {
		state, err := (*sharedstate.State)(nil).With(sharedstate.Change{Kind: sharedstate.Setting, Name: setting[0], Value: setting[1]})
		require.NoError(t, err)
		require.Contains(t, a.reply("CLUSTER SHARED RESTORE", string(state.Encode())), "cannot be restored", setting[0])
	}
	b.do("CLUSTER SHARED RESTORE", payload)
	awaitSetting(t, "hz", "99", nodes...)
	awaitSetting(t, "maxmemory", "0", nodes...)
	require.Contains(t, a.reply("CLUSTER SHARED RECOVER"), "nothing to recover")

	require.Contains(t, a.reply("CLUSTER VOTERS SET 0"), "CLUSTER CONFIG UNSET")
	leaver := start(t, sharable)
	a.meet(leaver)
	awaitSetting(t, "hz", "99", leaver)
	leaver.do("CLUSTER RESET HARD")
	awaitSetting(t, "hz", "10", leaver)
}

func TestSwitches(t *testing.T) {
	t.Parallel()
	nodes := form(t, "", "--cluster-shared-users yes", "")
	a, b := nodes[0], nodes[1]
	awaitSetting(t, "cluster-shared-users", "yes", nodes...)

	require.Contains(t, a.reply("CONFIG SET cluster-shared-functions yes hz 20"), "without other directives")
	multi := a.session()
	multi("MULTI")
	multi("CONFIG SET cluster-shared-functions yes")
	multi("EXEC")
	require.Equal(t, "no", a.status("functions-shared"))
	a.do("CONFIG SET cluster-shared-functions yes")
	awaitSetting(t, "cluster-shared-functions", "yes", nodes...)
	a.do("CONFIG SET cluster-shared-functions yes hz 20")

	// The cluster's no overrides the yes of a file, until it is removed.
	a.do("CONFIG SET cluster-shared-users no")
	b.restart()
	awaitCurrent(t, nodes...)
	require.Equal(t, "no", b.setting("cluster-shared-users"))
	a.change("CLUSTER CONFIG UNSET cluster-shared-users")
	awaitSetting(t, "cluster-shared-users", "yes", a)
}

func TestWithoutAMajority(t *testing.T) {
	t.Parallel()
	port, err := testserver.FreePort()
	require.NoError(t, err)
	nodes := form(t, "--metrics-port "+strconv.Itoa(port), "", "")
	a := nodes[0]
	page := func(path string) string {
		r, err := http.Get("http://127.0.0.1:" + strconv.Itoa(port) + path)
		require.NoError(t, err)
		defer r.Body.Close()
		body, err := io.ReadAll(r.Body)
		require.NoError(t, err)
		return strconv.Itoa(r.StatusCode) + " " + string(body)
	}
	a.do("CLUSTER CONFIG SET hz 20")
	require.Contains(t, page("/readyz"), "200 ")
	require.Contains(t, page("/metrics"), "\nredis_cluster_shared_applied_version 1\n")

	nodes[1].Crash()
	nodes[2].Crash()
	a.restart()
	require.Equal(t, "20", a.setting("hz"))
	require.Equal(t, []string{"hz", "20"}, a.sharedSettings("*"))
	require.Contains(t, a.reply("CLUSTER CONFIG SET hz 30"), "Nothing was changed: timed out waiting for a majority of the voters")
	require.Equal(t, "confirming", a.status("state"))
	require.Contains(t, a.do("INFO health").Str, "shared_state_lagging")
	require.Contains(t, page("/readyz"), "503 shared_state: ")

	nodes[1].restart()
	poll.Equal(t, "200", func() string { return page("/readyz")[:3] }, "the node to be ready")
	require.Equal(t, "20", a.setting("hz"))
	require.NotContains(t, a.do("INFO health").Str, "shared_state")
}
