package gossip

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
)

func TestStarvedNodeSavesLessOften(t *testing.T) {
	const timeout = 10 * time.Second
	d := &driver{store: new(store), cfg: Config{Cluster: cluster.Config{NodeTimeout: timeout}}}
	now := time.Second
	m := cluster.New(d.cfg.Cluster, nil, now, 1)
	d.view.Store(m.Ready().View)
	d.store.burst.replaced = now
	require.True(t, d.mayWriteLate(now))

	for range 5 {
		now += time.Second
		m.Tick(now)
	}
	d.view.Store(m.Ready().View)
	require.False(t, d.mayWriteLate(now))
	require.True(t, d.mayWriteLate(now+timeout))
}

func TestSlowDiskIsNoStarvation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		now := time.Second
		m := cluster.New(cluster.Config{NodeTimeout: 10 * time.Second}, nil, now, 1)
		d := &driver{machine: m, writing: &write{done: make(chan struct{})}}
		for range 5 {
			require.ErrorIs(t, d.awaitWrites(time.After(m.SaveWait())), errSlowSave)
			now += m.SaveWait()
			m.Tick(now)
		}
		require.False(t, m.Ready().View.Starved())
	})
}
