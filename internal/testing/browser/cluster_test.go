//go:build browser

package browser

import (
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"clusternode/internal/testing/testserver"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
)

func ours(t *testing.T) testserver.Binary {
	bin, err := testserver.Ours()
	require.NoError(t, err)
	return bin
}

func do(t *testing.T, node *testserver.Server, args ...string) testserver.Value {
	t.Helper()
	v, err := node.Do(args...)
	require.NoError(t, err)
	return v
}

// serveDashboard turns the dashboard on and returns its URL. Another process may take a port that was free.
func serveDashboard(t *testing.T, node *testserver.Server) string {
	for try := 1; ; try++ {
		port, err := testserver.FreePort()
		require.NoError(t, err)
		if _, err = node.Do("CONFIG", "SET", "dashboard-port", strconv.Itoa(port)); err == nil {
			return fmt.Sprintf("http://127.0.0.1:%d/", port)
		}
		require.Less(t, try, 5, err)
	}
}

func clusterCommand(t *testing.T, args ...string) {
	t.Helper()
	out, err := exec.Command(ours(t).Path, append([]string{"cluster"}, args...)...).CombinedOutput()
	require.NoError(t, err, "%s", out)
}

func id(t *testing.T, node *testserver.Server) string { return do(t, node, "CLUSTER", "MYID").Str }

// row returns the selector of a node in the table of shards.
func row(t *testing.T, node *testserver.Server) string {
	return fmt.Sprintf("#shards [data-id=%q]", id(t, node))
}

func TestFailoverAndReshard(t *testing.T) {
	t.Parallel()
	// The node timeout is long, so that a busy machine causes no earlier failover.
	nodes := testserver.StartCluster(t, ours(t), 3, "--cluster-node-timeout", "10000")
	first, second, victim := nodes[0], nodes[1], nodes[2]
	heir := testserver.StartNodes(t, ours(t), 1, "--cluster-node-timeout", "10000")[0]
	clusterCommand(t, "add-node", heir.Addr, first.Addr, "--replica", "--primary-id", victim.Addr)
	victimRow, heirRow := row(t, victim), row(t, heir)
	do(t, victim, "SET", "foo", "1") // slot 12182

	p := open(t, serveDashboard(t, first))
	p.see("#totals", "4 / 4", "16,384 / 16,384")
	p.see(heirRow, heir.Addr, "Replica", "In sync", "lag 0 B")
	p.fill("#key", "foo")
	p.see("#key-result", "slot 12182", "owned by "+victim.Addr)
	p.see(victimRow, "Primary", "owns the key")

	// An open slot is a migration that lasts as long as the test needs it.
	do(t, second, "CLUSTER", "SETSLOT", "5000", "IMPORTING", id(t, first))
	do(t, first, "CLUSTER", "SETSLOT", "5000", "MIGRATING", id(t, second))
	p.see("#migrations li", first.Addr+" → "+second.Addr, "5000", "key by key")
	p.see("#problems code", "clusternode cluster fix")
	p.screenshot("open-slot")
	do(t, first, "CLUSTER", "SETSLOT", "5000", "STABLE")
	do(t, second, "CLUSTER", "SETSLOT", "5000", "STABLE")
	p.await("$('#migrations-part').hidden")

	clusterCommand(t, "reshard", first.Addr, "--from", first.Addr, "--to", second.Addr, "--slots", "1000", "--yes")
	p.see("#timeline [data-kind=slot-migration]", first.Addr, second.Addr)
	p.see(row(t, first), "4,461")
	p.see("#map-legend li", second.Addr, "6,461 slots")
	p.focus("#map")
	p.keys(kb.Home)
	p.see("#map-readout", "Slot 0", "owned by "+second.Addr)

	victim.Crash()
	p.see(victimRow+"[data-state=stale]", "Failed, stale")
	p.see("#timeline [data-kind=failure]:has(.cause)", victim.Addr)
	p.see("#timeline [data-kind=election]:has(.cause)", heir.Addr)
	p.see(heirRow, "Primary", "5,462", "owns the key")
	p.see("#key-result", "owned by "+heir.Addr)
	p.see("#problems li", victim.Addr)
	p.see("#totals", "3 / 4", "16,384 / 16,384")
	p.screenshot("failover")
	p.requireFit("failover")

	first.Crash()
	p.see("#connection", "does not reply", "stale")
	p.see(heirRow, "Primary")
}

func TestKeyBoxAgreesWithKeyslot(t *testing.T) {
	t.Parallel()
	node := testserver.StartCluster(t, ours(t), 1)[0]
	p := open(t, serveDashboard(t, node))
	for _, key := range []string{
		"123456789", "{user1000}.following", "foo{}{bar}", "foo{{bar}}zap", "foo{bar}{zap}", "{}", "{", "}", "}a{b", "}{a}", "a{b",
		" padded ", "{ }x", "größe", "{日本語}:1", "🔑", markup("key"), strings.Repeat("long", 500),
	} {
		p.fill("#key", key)
		p.await("$('#key-result code').textContent === args[0]", key)
		require.Equal(t, "slot "+do(t, node, "CLUSTER", "KEYSLOT", key).Str, value[string](p, "$('#key-result strong').textContent"), key)
	}

	do(t, node, "MSET", "{foo}1", "1", "{foo}2", "2")
	p.colorBy("keys")
	p.see("#map-legend", "slot 12182 (2 keys)")

	// An anonymous viewer can open the login form, and leave it again.
	p.press("#log-in")
	p.press("#login-cancel")
	p.see("#shards", node.Addr)
}

func TestLoginAndNames(t *testing.T) {
	t.Parallel()
	const password = "correct horse"
	user := markup("user")
	node := testserver.StartCluster(t, ours(t), 1, "--availability-zone", markup("zone"))[0]
	url := serveDashboard(t, node)
	admin, err := node.Dial()
	require.NoError(t, err)
	defer admin.Close()
	send := func(args ...string) {
		v, err := admin.Do(args...)
		require.NoError(t, err)
		require.False(t, v.IsError(), "%s: %s", args, v.Str)
	}
	send("ACL", "SETUSER", user, "on", ">"+password, "~*", "&*", "+@all")
	send("CLIENT", "SETNAME", markup("client"))
	send("CONFIG", "SET", "requirepass", "other", "slowlog-log-slower-than", "0")
	send("SET", markup("key"), "1")
	send("CONFIG", "SET", "slowlog-log-slower-than", "-1")

	p := open(t, url)
	requireNoData := func() {
		p.see("#login")
		require.NotContains(t, value[string](p, "document.body.outerHTML"), node.Addr)
		require.Zero(t, value[int](p, "sessionStorage.length"))
	}
	p.logIn(user, "wrong")
	p.see("#login-error span:last-child")
	requireNoData()
	p.screenshot("login")
	p.requireFit("login")

	p.logIn(user, password)
	p.see("#user", user)
	p.see("#shards", node.Addr, markup("zone"))
	p.see("#slowlog tr", markup("key"), markup("client"))
	p.requireNoMarkup()
	p.requireFit("names")
	require.NotContains(t, value[string](p, "JSON.stringify([sessionStorage, localStorage, document.cookie, $('#login-password').value])"), password)

	p.do(chromedp.Reload())
	p.see("#shards", node.Addr)
	p.press("#log-out")
	requireNoData()

	p.logIn(user, password)
	p.see("#shards", node.Addr)
	send("ACL", "DELUSER", user)
	p.see("#login-error", "session has ended")
	requireNoData()

	p.logIn("", "other")
	p.see("#user", "default")
}
