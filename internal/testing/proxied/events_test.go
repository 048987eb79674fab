//go:build integration

package proxied

import (
	"encoding/json"
	"errors"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/overview"
	"clusternode/internal/testing/poll"
)

// tool runs `clusternode cluster`.
func (n *node) tool(args ...string) (string, error) {
	out, err := exec.Command(n.Binary.Path, append([]string{"cluster"}, args...)...).CombinedOutput()
	return string(out), err
}

func (n *node) events(kinds string, options ...string) []overview.Event {
	out, err := n.tool(append([]string{"events", n.Addr, "--json", "--since", "1h", "--kind", kinds}, options...)...)
	require.NoError(n.t, err, out)
	var result struct{ Events []overview.Event }
	require.NoError(n.t, json.Unmarshal([]byte(out), &result))
	return result.Events
}

func (c *conn) address() string {
	return regexp.MustCompile(` addr=(\S+)`).FindStringSubmatch(c.reply("CLIENT INFO"))[1]
}

func TestChangesNameTheirClientOnce(t *testing.T) {
	t.Parallel()
	c := form(t, 4, "--cluster-voters", "3", "--cluster-secret", strings.Repeat("0123456789abcdef", 2), "--appendonly", "yes")
	entry := c[3] // its proxy sends every write to another node
	entry.replicate(c[0])
	direct, err := c[0].Dial()
	require.NoError(t, err)
	defer direct.Close()
	(&conn{direct, t}).expect("PING", "+PONG")
	c.all("CONFIG SET masterauth admin-password requirepass admin-password") // tenants need that
	poll.NoError(t, func() error {
		reply, err := direct.Do("CLUSTER", "TENANT", "ADD", "shop", "PASSWORD", "shop-password-0123456789")
		if err == nil && reply.IsError() {
			return errors.New(reply.Str)
		}
		return err
	})
	eventsOf := func(kinds string) []overview.Event { return c[0].events(kinds, "-a", "admin-password") }
	settings := eventsOf("setting")
	require.Equal(t, "User default ran CONFIG SET masterauth (redacted) requirepass (redacted).", settings[0].Text)
	seen := len(settings)
	expect := func(client *conn, text, cause string, nodes int) {
		t.Helper()
		events := eventsOf("flush,index,function,setting")
		require.Len(t, events, seen+1)
		e := events[seen]
		seen++
		require.Equal(t, text, e.Text)
		require.Equal(t, client.address(), e.Client)
		require.Contains(t, e.Cause, cause)
		require.Equal(t, nodes, e.Nodes)
	}

	user := entry.client(0)
	user.expect("AUTH admin-password;FLUSHALL;FLUSHALL never", "+OK", "+OK", "-ERR syntax...")
	expect(user, "User default ran FLUSHALL.", "through the proxy at 127.0.0.1:", 3)
	user.expect("FT.CREATE books SCHEMA title TEXT;FT.CREATE books SCHEMA title TEXT", "+OK", "-...")
	expect(user, "User default ran FT.CREATE books SCHEMA title TEXT in database 0.", "to node "+entry.Addr, 1)
	user.expect("FT.DROPINDEX books DD", "+OK")
	expect(user, "User default ran FT.DROPINDEX books DD in database 0.", "", 1)

	shop := entry.client(0)
	poll.Equal(t, "+OK", func() string { return shop.reply("AUTH shop shop-password-0123456789") })
	shop.expect("SELECT 2;MULTI;FLUSHDB;EXEC", "+OK", "+OK", "+QUEUED", "*[+OK]")
	expect(shop, "Tenant shop ran FLUSHDB in database 2.", "in a transaction", 1)
	shop.expect("EVAL redis.call('flushall') 0", "...")
	expect(shop, "Tenant shop ran FLUSHALL.", "in a script", 1)
	shop.expect("FUNCTION FLUSH", "+OK")
	expect(shop, "Tenant shop ran FUNCTION FLUSH.", "", 1)
	shop.expect("CONFIG SET notify-keyspace-events KEA", "+OK")
	expect(shop, "Tenant shop ran CONFIG SET notify-keyspace-events KEA.", "", 1)
	require.Equal(t, "User default ran CLUSTER TENANT ADD shop PASSWORD (redacted).", eventsOf("tenant")[0].Text)

	for range 100 {
		shop.expect("FLUSHDB ASYNC", "+OK")
	}
	flushes := eventsOf("flush")
	require.Less(t, len(flushes), 20)
	require.EqualValues(t, 90, flushes[len(flushes)-1].Repeats)

	poll.Contains(t, "User default ran FLUSHALL, sent by "+user.address(), c[1].Log)
	require.NotContains(t, entry.Log(), "ran FLUSHALL", "a replica")
	require.NotContains(t, c[0].Log(), "-password")
	c[1].Crash()
	require.NoError(t, c[1].Restart())
	c[1].awaitInfo("loading", "0")
	require.NotContains(t, c[1].do("CLUSTER EVENTS").String(), "FLUSH", "the AOF")
}

func TestChangesNeedAdmin(t *testing.T) {
	t.Parallel()
	n := start(t)
	n.do("CLUSTER ADDSLOTSRANGE 0 16383")
	n.do("ACL SETUSER app on >pw ~* +@all -@admin +cluster")
	n.do("ACL SETUSER reader on >pw ~* +@read +cluster|events")
	n.do("ACL SETUSER operator on >pw +@all -debug")
	as := func(user string, args ...string) (string, error) {
		return n.tool(append([]string{"events", n.Addr, "--user", user, "-a", "pw"}, args...)...)
	}
	out, err := as("operator")
	require.NoError(t, err, out)
	require.Contains(t, out, "ran ACL SETUSER app on >(redacted)")
	out, err = as("app")
	require.NoError(t, err, out)
	require.NotContains(t, out, "SETUSER")
	require.Contains(t, strings.Join(strings.Fields(out), " "), "hidden, because the user lacks @admin")
	out, err = as("app", "--kind", "user")
	require.Error(t, err, out)
	require.Empty(t, n.do("ACL LOG").Elems)

	report := func(user, state string) string {
		direct, err := n.Dial()
		require.NoError(t, err)
		defer direct.Close()
		c := &conn{direct, t}
		c.expect("AUTH "+user+" pw", "+OK")
		return c.reply("CLUSTER EVENTS RESTORE same-id " + state + " 0")
	}
	require.Equal(t, "+OK", report("operator", "STARTED"))
	require.Equal(t, "+OK", report("app", "FAILED"))
	require.Contains(t, report("reader", "FAILED"), "NOPERM")
	require.Contains(t, report("app", "OTHER"), "ERR syntax")
	restores := n.events("restore")
	require.Len(t, restores, 2)
	require.Equal(t, "User operator started a restore.", restores[0].Text)
	require.Equal(t, "User app ran a restore that failed.", restores[1].Text)
}

func TestTimeOfAFlushRestoresThePointBeforeIt(t *testing.T) {
	t.Parallel()
	url := "file://" + t.TempDir()
	n := start(t, "--archive-url", url, "--archive-max-delay", "1s")
	n.do("CLUSTER ADDSLOTSRANGE 0 16383")
	dryRun := func(at string) error {
		_, err := n.tool("restore", n.Addr, "--from", url, "--at", at, "--replace", "--dry-run")
		return err
	}
	n.do("SET first 1")
	poll.NoError(t, func() error { return dryRun("latest") })
	n.do("DEL first")
	var pipeline strings.Builder
	var replies []string
	for i := range 100 {
		pipeline.WriteString("SET key" + strconv.Itoa(i) + " 1;")
		replies = append(replies, "+OK")
	}
	direct, err := n.Dial()
	require.NoError(t, err)
	defer direct.Close()
	(&conn{direct, t}).expect(pipeline.String()+"FLUSHALL;SET later 1", append(replies, "+OK", "+OK")...)

	out, err := n.tool("events", n.Addr, "--kind", "flush")
	require.NoError(t, err, out)
	at := strings.Fields(out)[0]
	poll.NoError(t, func() error { return dryRun(at) })
	require.Empty(t, n.events("restore"), "dry runs")
	out, err = n.tool("restore", n.Addr, "--from", url, "--at", at, "--replace", "--delete-extra", "--yes")
	require.NoError(t, err, out)
	require.Equal(t, "100", n.do("DBSIZE").Str)
	restores := n.events("restore")
	require.Len(t, restores, 1)
	require.Contains(t, restores[0].Text, "User default completed a restore: --from "+url+" --at ")
	require.Contains(t, restores[0].Cause, "It restored 100 keys.")
}
