package store

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/script"
	"clusternode/internal/tenant"
	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

func TestTenantCacheIsBoundedAndFreed(t *testing.T) {
	testrun.Tier2(t)
	testrun.SkipRace(t)
	var registry tenant.Registry
	all := NewTenants(&registry, NewReplicator(new(script.Cache), func() []Peer { return nil }))
	client := &core.Client{Flags: core.ClientTenant, DB: slots.ShardedTenant(1).DB(0)}
	create := func() { registry.Apply(tenant.State{Tenants: []tenant.Definition{tenant.New("a", client.Tenant())}}) }
	load := func(n, size int, keep bool) error {
		_, err := all.Replicator(client).Cache().Load(fmt.Appendf(nil, "return %d --%s", n, strings.Repeat("x", size)), keep)
		return err
	}
	create()
	require.NoError(t, load(1, 5<<20, true))
	require.NoError(t, load(1, 5<<20, true))
	require.ErrorContains(t, load(2, 5<<20, true), "OOM")
	require.NoError(t, load(2, 5<<20, false))
	require.ErrorContains(t, load(2, 5<<20, true), "OOM")
	require.NoError(t, load(3, 5<<20, false))
	require.ErrorContains(t, load(4, 8<<20, false), "exceed the limit")
	require.EqualValues(t, 2, all.Replicator(client).Cache().Stats().Scripts)

	old := all.For(registry.Find(client.Tenant()))
	request := old.encode(message{})
	require.NotEmpty(t, all.Answer(nil, request))
	create() // another tenant with the same name and number
	require.Empty(t, all.Answer(nil, request))
	require.Zero(t, old.TimeLimit(), "its running scripts end")
	require.Empty(t, slices.Collect(all.all))
	require.Zero(t, all.Replicator(client).Cache().Stats().Scripts)
}
