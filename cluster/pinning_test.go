package cluster

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/slots"
)

func TestPinningChangesOnlyUntilItOpens(t *testing.T) {
	config := func(from slots.Pinning) *Config { return &Config{Port: 7000, Databases: 4, Pinning: from} }
	saved := func(m *Machine) *Saved {
		m.Ready()
		s, err := ParseConf(m.conf())
		require.NoError(t, err)
		return s
	}
	require.ErrorContains(t, config(4).CheckPinning(nil), "at least 5")

	m := New(*config(2), nil, 1, 1)
	require.NoError(t, m.CheckPinnedData(1))
	require.ErrorContains(t, m.CheckPinnedData(2), "Only new databases")
	require.NotContains(t, string(m.conf()), "pinned")
	m.AcceptPinning(1)
	require.True(t, m.view().Table.Closed(2))
	require.NoError(t, config(0).CheckPinning(saved(m)))
	require.Error(t, New(*config(0), saved(m), 1, 1).CheckPinnedData(2))

	require.NoError(t, m.AddSlots(1, []slots.Range{{First: 0, Last: slots.Count - 1}}))
	open := saved(m)
	require.False(t, New(*config(2), open, 1, 1).view().Table.Closed(2))
	require.NoError(t, config(2).CheckPinning(open))
	for _, other := range []slots.Pinning{0, 1, 3} {
		require.ErrorContains(t, config(other).CheckPinning(open), "restart the node with cluster-pinned-from 2")
	}

	require.NoError(t, m.Reset(1, ResetRequest{Empty: true}))
	require.NoError(t, config(1).CheckPinning(saved(m)))

	migrating := &Saved{Nodes: []SavedNode{{Importing: map[slots.Slot]string{slots.OfDatabase(3): ""}}}}
	require.ErrorContains(t, config(2).CheckPinning(migrating), "key by key")
}

// A node with newly added pinned databases may replicate one that has not been restarted yet.
func TestPinningOfAddedDatabases(t *testing.T) {
	old := &node{raw: []byte{0}, rec: Record{ExtraDatabases: 1}}
	m := New(Config{Port: 7000, Databases: 4, Pinning: 2}, nil, 1, 1)
	require.NoError(t, m.checkDatabases(old, m.self))
	old.rec.ExtraDatabases = 2
	require.ErrorContains(t, m.checkDatabases(old, m.self), "cluster-pinned-from")
}

func FuzzConfPinning(f *testing.F) {
	for _, seed := range []string{"1:open", "8:closed", "0:open", "3", "99999999999:open"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if p, err := parseConfPinning(text); err == nil {
			r := reader{b: p.encode()}
			require.True(t, p.from > 0 && r.pinning() == p && r.end() == nil)
		}
	})
}
