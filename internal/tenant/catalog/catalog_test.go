package catalog

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/sharedstate"
	"clusternode/internal/tenant"
	"clusternode/slots"
)

func (c *Catalog) with(t *testing.T, changes ...sharedstate.Change) *Catalog {
	state, err := c.state.With(changes...)
	require.NoError(t, err)
	return Read(state, c)
}

func (c *Catalog) add(t *testing.T, l *Layout, limit int64) (*Catalog, tenant.Definition) {
	n, err := c.Pinned(l)
	require.NoError(t, err)
	d := tenant.New(fmt.Sprint(n.Tenant), n.Tenant)
	d.MaxMemory = limit
	return c.with(t, n.Change, Store(d)), d
}

// layoutOf gives each shard 100 slots.
func layoutOf(shards ...Shard) *Layout {
	for i := range shards {
		shards[i].Slots.AddRange(slots.Range{First: slots.Slot(100 * i), Last: slots.Slot(100*i + 99)})
	}
	return &Layout{Shards: shards}
}

func TestPlacement(t *testing.T) {
	const gb = 1 << 30
	for name, x := range map[string]struct {
		layout *Layout
		limits []int64
		shards []int
	}{
		"empty ones spread": {layoutOf(Shard{}, Shard{}, Shard{}), []int64{0, 0, 0, 0}, []int{0, 1, 2, 0}},
		"promises count":    {layoutOf(Shard{}, Shard{}), []int64{3 * gb, 2 * gb, 2 * gb, gb}, []int{0, 1, 1, 0}},
		"other data counts": {layoutOf(Shard{Unpromised: gb}, Shard{}), []int64{0, gb, 0}, []int{1, 1, 0}},
		"a larger node":     {layoutOf(Shard{MaxMemory: gb}, Shard{MaxMemory: 4 * gb}), []int64{2 * gb, 2 * gb, gb}, []int{1, 1, 0}},
	} {
		c, d := Read(nil, nil), tenant.Definition{}
		for i, limit := range x.limits {
			c, d = c.add(t, x.layout, limit)
			require.EqualValues(t, x.shards[i], d.Number.Slot()/100, "%s: tenant %d", name, i)
		}
	}

	l := layoutOf(Shard{})
	l.Taken.AddRange(slots.Range{Last: 98})
	c, d := Read(nil, nil).add(t, l, 0)
	require.EqualValues(t, 99, d.Number.Slot())
	_, err := c.Pinned(l, 99)
	require.ErrorContains(t, err, "no reachable primary has a slot")
}

func TestNumbersAreNotReused(t *testing.T) {
	l, seen := layoutOf(Shard{}), map[slots.Tenant]bool{}
	c := Read(nil, nil)
	for range slots.PinnedSerials + 1 {
		n, err := c.Pinned(l)
		require.NoError(t, err)
		require.False(t, seen[n.Tenant])
		c, seen[n.Tenant] = c.with(t, n.Change), true
	}
	require.Equal(t, 2, c.state.Len(sharedstate.TenantRecord))
}

func TestOnlyRemovalsDeleteKeys(t *testing.T) {
	l := layoutOf(Shard{})
	c, first := Read(nil, nil).add(t, l, 0)
	older := c.with(t, c.Remove(first, []string{"member", "leaver"})...)
	_, lost := older.add(t, l, 0)

	l.Leftovers = []slots.Tenant{lost.Number}
	c, next := older.add(t, l, 0)
	c = c.with(t, c.Remove(next, []string{"member", "joiner"})...)
	require.False(t, c.Removed(lost.Number), "the state went back")
	require.True(t, c.RemovedFor("member", first.Number))
	require.True(t, c.RemovedFor("joiner", next.Number))
	require.False(t, c.RemovedFor("joiner", first.Number))
	require.False(t, c.RemovedFor("leaver", first.Number))

	c, last := c.with(t, record(removalsRecord, keptRemovals)).add(t, l, 0)
	c = c.with(t, c.Remove(last, nil)...)
	require.False(t, c.Removed(first.Number), "the oldest removal is forgotten")
	require.True(t, c.Removed(next.Number))
}

func TestInvalidEntriesAreReported(t *testing.T) {
	c, d := Read(nil, nil).add(t, layoutOf(Shard{}), 0)
	c = c.with(t, sharedstate.Change{Kind: sharedstate.Tenant, Name: "a", Value: "{"}, sharedstate.Change{Kind: sharedstate.Tenant, Name: "b", Value: d.Encode()})
	require.Equal(t, []tenant.Definition{d}, c.Tenants)
	require.Len(t, c.Invalid, 2)
}
