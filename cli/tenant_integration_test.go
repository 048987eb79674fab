//go:build integration

package cli

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/tenants"
	"clusternode/internal/overview"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

func TestTenantSubcommand(t *testing.T) {
	t.Parallel()
	proxy, err := testserver.FreePort()
	require.NoError(t, err)
	g := (&votingNodes{t: t}).startSteady(2, busSecret...).startSteady(1, append([]string{"--proxy-port", strconv.Itoa(proxy)}, busSecret...)...)
	g.must("create $0 $1 $2")
	g.refused("tenant $0 add jobs", "Set masterauth and requirepass")
	g.must("call $0 CONFIG SET masterauth admin requirepass admin")

	// The first reply to each kind of command is lost.
	tenant := func(line string, result any) {
		got := runFaulty(t, oncePerKind(loseReply), Streams{}, g.words("tenant $0 -a admin --json "+line)...)
		require.Zero(t, got.status, "%s: %v", line, got)
		require.NoError(t, json.Unmarshal([]byte(got.out), &result))
	}
	use := func(login tenants.Login, command ...string) error {
		u, err := url.Parse(login.URL)
		if err != nil {
			return err
		}
		password, _ := u.User.Password()
		c, err := client.Dial(t.Context(), u.Host, client.Credentials{User: u.User.Username(), Password: password})
		if err == nil {
			_, err = c.Do(command...)
			c.Close()
		}
		return err
	}
	await := func(met func() bool) { poll.Until(t, met) }
	usage := func(name string) overview.Tenant {
		var list struct{ Tenants []overview.Tenant }
		require.NoError(t, json.Unmarshal([]byte(g.must("tenant $0 -a admin --json list "+name)), &list))
		return list.Tenants[0]
	}

	var jobs, cache, rotated tenants.Login
	tenant("add jobs --maxmemory 1gb", &jobs)
	tenant("add cache --sharded", &cache)
	g.refused("tenant $0 -a admin add jobs", "already exists")
	g.refused("tenant $0 -a admin add jobs --if-needed --sharded", "cannot change")
	for _, login := range []tenants.Login{jobs, cache} {
		await(func() bool { return use(login, "MSET", "a", "1", "b", "2", "c", "3") == nil })
		require.EqualValues(t, 3, usage(login.Name).Keys)
	}
	tenant("set jobs --maxclients 50", nil)
	await(func() bool { return usage("jobs").MaxClients == 50 })
	require.Regexp(t, `jobs +127\S+ +3 +\S+/1.00G +noeviction +\d/50`, g.must("tenant $0 -a admin list"))

	tenant("rotate-password jobs", &rotated)
	await(func() bool { return use(rotated, "PING") == nil })
	require.NoError(t, use(jobs, "PING"))
	tenant("rotate-password jobs --finish", nil)
	await(func() bool { return use(jobs, "PING") != nil })

	got := runWith(t, "", []string{"CLUSTERNODE_TENANT_PASSWORD=chosen"},
		g.words("tenant $0 -a admin add jobs --if-needed")...)
	require.Zero(t, got.status, got)
	require.NotContains(t, got.out, "chosen")
	await(func() bool {
		return use(tenants.Login{URL: fmt.Sprint("redis://:chosen@127.0.0.1:", proxy)}, "PING") == nil
	})

	// As the Helm chart does when jobs leaves its values, and returns.
	chosen := tenants.Login{URL: fmt.Sprint("redis://:chosen@127.0.0.1:", proxy)}
	tenant("set jobs --managed-by helm", nil)
	tenant("lock --managed-by helm --except jobs", nil)
	require.NoError(t, use(chosen, "PING"))
	tenant("lock --managed-by helm --except other", nil)
	await(func() bool { return use(chosen, "PING") != nil })
	require.NoError(t, use(cache, "PING"), "it is not managed")
	require.Regexp(t, `jobs +127\S+ +3 .* locked`, g.must("tenant $0 -a admin list"))
	g.refused("tenant $0 -a admin add jobs --if-needed", "is locked")
	require.Contains(t, runWith(t, "", nil, g.words("tenant $0 lock jobs --managed-by helm")...).err, "either a NAME")
	got = runWith(t, "", []string{"CLUSTERNODE_TENANT_PASSWORD=chosen"},
		g.words("tenant $0 -a admin add jobs --if-needed")...)
	require.Zero(t, got.status, got)
	await(func() bool { return use(chosen, "PING") == nil })
	tenant("lock cache", nil)
	await(func() bool { return use(cache, "PING") != nil })
	tenant("rotate-password jobs", &rotated)
	await(func() bool { return use(rotated, "PING") == nil })

	// A pinned tenant moves atomically even if the other slots do not.
	var first tenants.Login
	g.must("reshard $0 -a admin --from $0 --to $1 --slots 5460")
	admin, err := client.Dial(t.Context(), g.nodes[0].Addr, client.Credentials{Password: "admin"})
	require.NoError(t, err)
	defer admin.Close()
	_, err = admin.Do("CLUSTER", "TENANT", "ADD", "moved", "SLOT", "5460")
	require.NoError(t, err)
	tenant("rotate-password moved", &first)
	await(func() bool { return use(first, "MSET", "a", "1", "b", "2") == nil })
	require.Equal(t, g.nodes[0].Addr, usage("moved").Primary)
	require.Contains(t, g.must("reshard $0 -a admin --from $0 --to $2 --slots 1 --key-by-key"), "atomically")
	require.Equal(t, g.nodes[2].Addr, usage("moved").Primary)
	require.EqualValues(t, 2, usage("moved").Keys)

	require.Contains(t, runWith(t, "no\n", nil, g.words("tenant $0 -a admin remove jobs")...).err, "has 3 keys")
	require.NoError(t, use(rotated, "PING"))
	tenant("remove jobs", nil)
	await(func() bool { return use(rotated, "PING") != nil })
}
