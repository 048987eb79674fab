package tenant

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/slots"
)

const mib = 1 << 20

type fakeNode struct {
	NodeMemory
	keys map[*Tenant]int64
}

func (n *fakeNode) Memory() NodeMemory { return n.NodeMemory }
func (n *fakeNode) Review()            {}
func (n *fakeNode) Keys(t *Tenant) (used, limit int64) {
	return n.keys[t], t.Definition().MaxMemory
}

// twoTenants have limits of 16 and 200 MiB on a node with 256.
func twoTenants() (node *fakeNode, small, large *Tenant) {
	r, node := new(Registry), &fakeNode{NodeMemory{Limit: 256 * mib}, map[*Tenant]int64{}}
	r.Attach(node)
	r.Apply(State{Tenants: []Definition{
		{Name: "a", Number: slots.FirstTenantDB, Settings: Settings{MaxMemory: 16 * mib}},
		{Name: "b", Number: slots.FirstTenantDB + slots.TenantDatabases, Settings: Settings{MaxMemory: 200 * mib}},
	}})
	return node, r.All()[0], r.All()[1]
}

func TestShare(t *testing.T) {
	require.EqualValues(t, math.MaxInt64, Share(100, []int64{90, 10}))
	require.EqualValues(t, 90, Share(100, []int64{95, 10}))
	require.EqualValues(t, 45, Share(100, []int64{95, 10, 50}))
}

func TestRoomIsTakenFromTheLargestTenant(t *testing.T) {
	node, a, b := twoTenants()
	var first, second Charge
	require.True(t, first.Reserve(a, 256*mib), "a tenant may use all that is free")
	require.False(t, first.Reserve(a, 257*mib))
	require.False(t, second.Reserve(b, 129*mib))
	require.True(t, second.Reserve(b, 100*mib))
	require.EqualValues(t, -100*mib, a.Room(0))
	first.Release()
	second.Release()

	node.Stored = 300 * mib
	require.EqualValues(t, 32*mib, a.Room(1<<40), "a full node has its reserve")
	query := a.NewQuery()
	require.NoError(t, query.Use(10*mib))
	require.False(t, a.AllowsTable(2*mib))
	require.ErrorIs(t, query.Use(11*mib), ErrMemory)
	query.Release()
	require.Zero(t, a.ledger.Total())

	node.Limit = 0
	require.True(t, a.Admits(1<<40))
}

func TestExcessLeavesWhatOthersWerePromised(t *testing.T) {
	node, a, b := twoTenants()
	require.True(t, a.MayStore(0, 72*mib))
	require.False(t, a.MayStore(0, 73*mib))
	node.keys[a], node.Stored = 100*mib, 100*mib
	require.True(t, b.MayStore(0, 200*mib))
	node.keys[b], node.Stored = 201*mib, 301*mib
	require.False(t, a.MayStore(0, 1))
	require.True(t, b.MayStore(0, 1), "a full tenant's script can still move a job")
}

func TestOnlyHeavyWritersWaitForReplicas(t *testing.T) {
	node, a, b := twoTenants()
	var heavy, light Connection
	heavy.Join(a, true)
	light.Join(b, true)
	heavy.Wrote(50*mib, 1)
	require.False(t, a.AwaitsReplicas(2))
	node.Lagging = 100 * mib
	heavy.Wrote(50*mib, 1)
	light.Wrote(2*mib, 1)
	require.True(t, a.AwaitsReplicas(2))
	require.False(t, b.AwaitsReplicas(2))
	node.Lagging = 0
	require.False(t, a.AwaitsReplicas(2))
}

func TestTurnsRotateATenantsConnections(t *testing.T) {
	_, a, b := twoTenants()
	var turns Turns[int]
	var order []int
	now := int64(0)
	serve := func(connection int) { // its pipeline never ends
		began := now
		if end := turns.Deadline(a, now); end > now {
			order, now = append(order, connection), end
		}
		turns.Wait(a, connection)
		turns.Spend(a, began, now)
	}
	for connection := range 3 {
		serve(connection)
	}
	for range 5 {
		require.True(t, turns.Waiting())
		require.Greater(t, turns.Deadline(b, now), now)
		turns.BeginRound(now)
		turns.ResumeWaiting(serve)
	}
	require.Equal(t, []int{0, 0, 1, 2, 0, 1}, order)
	require.Equal(t, 24*time.Millisecond, time.Duration(now))
}

func TestOnlyLargeTenantsAwaitACollection(t *testing.T) {
	_, a, b := twoTenants()
	a.AddWorkingMemory(100 * mib)
	b.AddWorkingMemory(4 * mib)
	require.True(t, a.AwaitsCollection())
	require.False(t, b.AwaitsCollection())
	require.False(t, (*Tenant)(nil).AwaitsCollection())
}

func TestQueriesWithoutATenantShareThePool(t *testing.T) {
	node, a, _ := twoTenants()
	node.Stored = 300 * mib
	account := a.ledger.registry.Account(0)
	first, second := account.NewQuery(), account.NewQuery()
	require.NoError(t, first.Use(8*mib))
	require.ErrorIs(t, second.Use(8*mib), ErrQueriesBusy)
	require.ErrorIs(t, second.Use(11*mib), ErrQueryMemory)
	require.EqualValues(t, 16*mib, a.Room(1<<40), "a tenant keeps its share")
	first.Reset()
	require.NoError(t, second.Use(8*mib))
	account.NoteCursors(16 * mib)
	require.ErrorIs(t, first.Use(8*mib), ErrQueryMemory)
	second.Release()
	require.Zero(t, a.ledger.Total())
}
