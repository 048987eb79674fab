package store

import (
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/script"
	"clusternode/internal/tenant"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/rdb"
	"clusternode/resp"
	"clusternode/slots"
)

// reservingHost runs functions that call no commands.
type reservingHost struct {
	script.Host
	refusal error
}

func (reservingHost) Poll() error               { return nil }
func (h reservingHost) ReserveMemory(int) error { return h.refusal }

func TestMemoryOfTenantLibraries(t *testing.T) {
	testrun.Tier2(t)
	const code = `#!lua name=lib
		local kept = {}
		redis.register_function('keep', function() kept[#kept + 1] = string.rep('x', 3e5) return #kept end)
		redis.register_function('waste', function() return #string.rep('x', 4e6) end)`
	var registry tenant.Registry
	all := NewTenants(&registry, NewReplicator(new(script.Cache), func() []Peer { return nil }))
	d := tenant.New("a", slots.ShardedTenant(1))
	store := func(payload []byte) {
		registry.Apply(tenant.State{Tenants: []tenant.Definition{d}, Libraries: func(slots.Tenant) string { return string(payload) }})
	}
	store(rdb.AppendFunctions(nil, [][]byte{[]byte(code)}, rdb.Options{}))
	owner := registry.Find(d.Number)
	call := func(name string, times int, refusal error) string {
		w := resp.Writer{Proto: 2}
		for range times {
			all.For(owner).LoadFunctions()
			all.For(owner).Functions().Function([]byte(name)).Run(reservingHost{refusal: refusal}, nil, nil, &w)
		}
		return string(w.Buf)
	}

	t.Run("small calls cannot accumulate data beyond the share", func(t *testing.T) {
		require.Contains(t, call("keep", 4, tenant.ErrMemory), "were reset")
		require.Less(t, all.CacheBytes(owner), int64(1e6))
	})
	t.Run("a running function reserves", func(t *testing.T) {
		require.Contains(t, call("waste", 1, tenant.ErrMemory), "short of memory")
	})
	t.Run("variables are charged until their library is deleted", func(t *testing.T) {
		require.NotContains(t, call("keep", 10, nil)+call("waste", 1, nil), "-")
		require.InDelta(t, 3.5e6, all.CacheBytes(owner), 0.5e6)
		var running sync.WaitGroup
		t.Cleanup(running.Wait)
		running.Go(func() { all.Run(t.Context().Done()) })
		store(nil)
		poll.Until(t, func() bool { return all.CacheBytes(owner) == 0 }, "the library is freed")
	})
}
