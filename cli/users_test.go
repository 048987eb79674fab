package cli

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/topology"
	"clusternode/internal/testing/testrun"
)

func array(lines ...string) string {
	reply := fmt.Sprintf("*%d\r\n", len(lines))
	for _, line := range lines {
		reply += bulk(line)
	}
	return reply
}

// answerACL gives one node the first reply to ACL, and the other nodes the second.
func (m *mockCluster) answerACL(one, others string) {
	m.intercept(func(command string) (reply string) {
		if command == "ACL" {
			reply, one = one, others
		}
		return reply
	})
}

func TestCheckComparesUsers(t *testing.T) {
	const anyone = "user default on nopass ~* &* +@all"
	const app = "user app on #aaaa #bbbb ~a:* ~b(* resetchannels -@all +get +set -del (~c) -@all +get) (%R~d -@all +ttl)"
	m := newMockCluster(t)
	for _, c := range []struct{ old, new, want string }{
		{"#aaaa #bbbb", "sanitize-payload #bbbb #aaaa", ""},
		{"~a:* ~b(* resetchannels", "~b(* ~a:* alldbs", ""},
		{"+get +set", "+set +get", ""},
		{"(~c) -@all +get) (%R~d -@all +ttl)", "(%R~d resetchannels -@all +ttl) (~c) -@all +get)", ""},
		{"+set -del", "-del +set", "in its command rules: one version on"},
		{"#bbbb", "#cccc", "in its passwords:"},
		{"on #aaaa", "off", "in its flags, passwords:"},
		{"~a:*", "%R~a:*", "in its key patterns:"},
		{"resetchannels", "&*", "in its channel patterns:"},
		{"+ttl", "+pttl", "in its selectors:"},
		{"user app", "user other", "missing on"},
	} {
		m.answerACL(array(anyone, strings.Replace(app, c.old, c.new, 1)), array(app, anyone))
		got := run(t, "check", m.addrs[0], "--json")
		if c.want == "" {
			require.Zero(t, got.status, got)
			continue
		}
		require.Equal(t, exitProblems, got.status, c)
		require.Contains(t, got.out, topology.KindUsers)
		require.Contains(t, got.out, c.want)
		require.NotRegexp(t, "aaaa|bbbb|cccc", got.out+got.err)
	}
	for reply, note := range map[string]string{
		"-NOPERM no\r\n": "may not run ACL LIST", "-ERR unknown command 'ACL'\r\n": "the ACL command is not available", "+OK\r\n": "contains no users",
	} {
		for _, others := range []string{reply, array(anyone, app)} {
			m.answerACL(reply, others)
			got := run(t, "check", m.addrs[0])
			require.Zero(t, got.status, got)
			require.Contains(t, strings.Join(strings.Fields(got.out), " "), note)
		}
	}
}

func TestCheckWarnsOfOpenBus(t *testing.T) {
	testrun.Tier2(t)
	m := newMockCluster(t)
	const denied, noAuth = "-NOPERM no\r\n", "-NOAUTH Authentication required.\r\n"
	off, open := array("user default off nopass -@all"), array("user default on nopass +@all")
	method := func(name string) string { return bulk("cluster_bus_authentication:" + name + "\r\n") }
	for _, c := range []struct {
		acl, ping, info, config string
		warns                   bool
	}{
		{acl: off, info: method("none"), warns: true},
		{acl: array("user default on #aaaa +@all"), info: method("none"), warns: true},
		{acl: off, info: method("secret")},
		{acl: open, info: method("none")},
		{acl: denied, ping: noAuth, info: method("none"), warns: true},
		{acl: denied, info: method("none")},
		{acl: off, config: array("tls-cluster", "no"), warns: true},
		{acl: off, config: array("tls-cluster", "yes")},
		{acl: off, config: array("cluster-secret", "s")},
		{acl: off, config: denied},
	} {
		m.intercept(func(command string) string {
			return map[string]string{"ACL": c.acl, "PING": c.ping, "CLUSTER INFO": c.info, "CONFIG": c.config}[command]
		})
		for want, args := range map[string][]string{"[WARNING] clients need a password": nil, string(topology.KindOpenBus): {"--json"}} {
			got := run(t, append([]string{"check", m.addrs[0], "-a", "secret"}, args...)...)
			require.Zero(t, got.status, got)
			require.Equal(t, c.warns, strings.Contains(got.out, want), c)
		}
	}
}
