package server

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/observe/health"
	"clusternode/internal/sharedstate"
	"clusternode/internal/tenant"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func TestTenantLifeCycle(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 3, "--slowlog-log-slower-than", "0", "--slowlog-max-len", "10000")
	try := func(line string) string { return tc.do(0, strings.Fields("CLUSTER TENANT "+line)...) }
	known, shared := &tc.nodes[2].s.env.Tenants, tc.nodes[0].s.shared

	last := tc.admin(2)
	require.Equal(t, "+OK", last.do("CONFIG", "SET", "requirepass", ""))
	require.Regexp(t, "password for the default user.*none: "+tc.nodes[2].s.bus.node.View().MyID(), try("ADD a"))
	require.Equal(t, "+OK", last.do("ACL", "SETUSER", "default", ">"+adminPassword, ">only-here"))
	require.Contains(t, try("ADD a PASSWORD only-here"), "default user has the same password")
	require.Equal(t, "+OK", last.do("ACL", "SETUSER", "app"))
	require.Contains(t, try("ADD app"), "An ACL user has the name")

	a, b := tc.add("a", "ID", "first"), tc.add("b", "SLOT", "7", "maxmemory", "1gb")
	require.EqualValues(t, 7, b.Slot())
	for line, refusal := range map[string]string{
		"ADD a": "already exists", "ADD A": "invalid tenant name", "ADD c maxmemory 5": "at least 1mb", "ADD c maxmemory": "no value",
		"ADD c PASSWORD a-password": "same password", "ROTATE b PASSWORD a-password": "same password", "ADD c HASH 12": "64 lower-case",
		"ADD c HASH " + tenant.HashPassword(""): "cannot be empty", "ADD c ID first": "same ID", "ADD c SHARDED SLOT 1": "only one of",
		"ADD c SLOT 16384": "out of range", "ADD c ADOPT 1073741824": "No reachable node has keys", "SET c maxclients 1": "No such tenant",
		"SET a maxclients 1 color red": "no setting", "REMOVE a": "add DELETE-KEYS", "DISABLE": "still has 2 tenants",
	} {
		require.Regexp(t, "^-ERR .*"+refusal, try(line), line)
	}

	tc.change("SET", "a", "maxclients", "5")
	require.EqualValues(t, 5, known.Find(a).Definition().MaxClients)
	version := shared.Shared().Version
	require.NoError(t, shared.ChangeTenant("first", func(s *tenant.Settings) error { return s.Set("maxclients", "5") }))
	require.Equal(t, version, shared.Shared().Version)

	password := strings.Trim(tc.change("ROTATE", "a"), `$"`)
	require.Same(t, known.Find(a), known.WithPassword("a-password"))
	tc.change("RETIRE", "a")
	require.Nil(t, known.WithPassword("a-password"))
	require.Same(t, known.Find(a), known.WithPassword(password))
	require.NotContains(t, tc.do(0, "SLOWLOG", "GET", "-1"), "-password")

	dump := string(shared.Shared().State.Encode())
	tc.change("REMOVE", "a", "DELETE-KEYS")
	require.True(t, known.Removed(a))
	require.NotEqual(t, a, tc.add("a", "SLOT", strconv.Itoa(int(a.Slot()))))
	require.False(t, tc.add("c", "SHARDED").Pinned())
	before := shared.Shared().State.Sum()
	require.Equal(t, "+OK", tc.do(0, "CLUSTER", "SHARED", "RESTORE", dump))
	require.Equal(t, before, shared.Shared().State.Sum())

	for _, name := range []string{"a", "b", "c"} {
		tc.change("REMOVE", name, "DELETE-KEYS")
	}
	tc.change("DISABLE")
	require.Nil(t, shared.Shared().State)
}

func TestRemovedPasswordsLoseTheirConnections(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 1)
	tc.add("a", "SHARDED")
	tc.add("b")
	idle, subscriber, blocked := tc.login(0, "a"), tc.login(1, "a"), tc.login(1, "a")
	renewed, other := tc.login(1, "a"), tc.login(1, "b")
	subscriber.talk("SUBSCRIBE news", ":1")
	blocked.talk("BLPOP empty 0")
	renewed.talk("SET k kept", "OK") // it now has a backend on node 0

	tc.change("ROTATE", "a", "PASSWORD", "second")
	idle.talk("PING", "PONG")
	renewed.talk("AUTH second", "OK")
	require.Contains(t, renewed.do("CLIENT", "LIST", "ID", idle.id()), "user=a")
	tc.change("RETIRE", "a")
	for _, c := range []*testClient{idle, subscriber, blocked} {
		require.True(t, c.closed())
	}
	renewed.talk("GET k", "kept")

	tc.change("LOCK", "a")
	require.True(t, renewed.closed())
	tc.dial(0).talk("AUTH second", "-WRONGPASS")
	other.talk("PING", "PONG")
	tc.change("ROTATE", "a", "PASSWORD", "second")
	tc.dial(0).talk("AUTH second;GET k", "OK", "kept")
}

func TestTenantHealthAdvice(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 1)
	number := tc.add("a", "maxmemory", "1gb")
	c := tc.admin(0)
	advice := func(kind health.Kind) string {
		info, err := strconv.Unquote(c.do("INFO", "health")[1:])
		require.NoError(t, err)
		found, _, _ := health.Parse(info)
		if at := slices.IndexFunc(found, func(f health.Finding) bool { return f.Kind == kind }); at >= 0 {
			return found[at].Command
		}
		return ""
	}
	cure := func(kind health.Kind) {
		poll.Until(t, func() bool { return advice(kind) != "" }, string(kind))
		command := strings.NewReplacer("BYTES", "1gb", "PASSWORD", adminPassword, "NAME", "found").Replace(advice(kind))
		require.NotRegexp(t, "^-", c.do(strings.Fields(command)...))
		require.Empty(t, advice(kind))
	}
	require.Equal(t, "+OK", c.do("CONFIG", "SET", "maxmemory", "900mb", "requirepass", "old"))
	require.Equal(t, "+OK", c.do("ACL", "SETUSER", "default", "nopass"))
	cure(health.TenantsOvercommitted)
	cure(health.TenantsUnprotected)

	require.Equal(t, "+OK", c.do("SELECT", fmt.Sprint(number.DB(3))))
	require.Equal(t, "+OK", c.do("SET", "k", strings.Repeat("x", 1<<20)))
	require.Equal(t, "+OK", c.do("SELECT", "0"))
	tc.change("SET", "a", "maxmemory", "1mb")
	cure(health.TenantFull)

	// The state goes back, as after CLUSTER SHARED RECOVER. A failed node does not hold up the repair.
	require.NoError(t, tc.nodes[0].s.shared.Update(func(*sharedstate.State) ([]sharedstate.Change, error) {
		return []sharedstate.Change{{Kind: sharedstate.Tenant, Name: "a", Delete: true}}, nil
	}))
	require.False(t, tc.nodes[0].s.env.Tenants.Removed(number))
	require.Contains(t, c.do("CLUSTER", "TENANT", "DISABLE"), "keys of unknown tenants")
	follower := tc.nodes[1].s
	if v := follower.bus.node.View(); v.Voters().Leader == v.MyID() {
		follower = tc.nodes[2].s
	}
	follower.Close()
	cure(health.TenantUnknown)
	require.Regexp(t, `tenant_found:.*,used_memory=\d{7},keys=1,`, c.do("INFO", "tenants"))
}
