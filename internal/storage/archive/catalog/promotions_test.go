package catalog

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestADrillThatKeepsRunning(t *testing.T) {
	m := newModel(t)
	east := m.shard("0-16383", 0)
	east.work(1)
	west := east.detach()
	west.layout.Promotion = 1<<32 | 7
	west.serve(false, 1)
	east.work(5)
	west.work(60)
	require.Empty(t, m.doubts(Request{}).Outlived)
	east.work(600)
	west.work(60)
	require.Equal(t, east.layout.Lineage+"-promotion-0", m.doubts(Request{}).Outlived)
}

func TestARegionThatOutlivesADrill(t *testing.T) {
	m := newModel(t)
	east := m.shard("0-16383", 0)
	east.work(1)
	m.now += 2 * copyWindow.Milliseconds()
	before := east.work(1)
	west := east.detach()
	west.layout.Promotion = 1<<32 | 7
	west.serve(false, 1)
	east.work(5)
	require.Empty(t, m.doubts(Request{}).Outlived)
	last := east.work(60)

	audit, err := AuditBranch(t.Context(), m, east.layout.Branch, east.here().Offset, true)
	require.NoError(t, err)
	require.Equal(t, Audit{Described: true, Restorable: true, Superseded: true}, audit)

	id := east.layout.Lineage + "-promotion-0"
	m.requireOriginal(0, counts{2, 1})
	require.Equal(t, id, m.doubts(Request{}).Outlived)
	require.Equal(t, id, m.load().Lineages[0].Outlived())
	require.Empty(t, m.doubts(Request{At: time.UnixMilli(before)}).Outlived)

	for _, outline := range []bool{false, true} {
		c, err := Load(t.Context(), m, Options{Lineage: id, Outline: outline})
		require.NoError(t, err)
		l, err := c.Choose(id)
		require.NoError(t, err)
		require.Empty(t, l.Outlived())
		for at, want := range map[int64]counts{0: {4}, last: {4}, before: {2}} {
			got, err := m.restore(l, at)
			require.NoError(t, err)
			require.Equal(t, want, got)
		}
	}
}
