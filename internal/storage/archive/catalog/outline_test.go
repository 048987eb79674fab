package catalog

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/storage/archive/format"
	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// longStreams has two shards whose branches span many pages. With an odd seed, some objects are missing.
func longStreams(t *testing.T, seed uint64) (*model, []*shard, []int64) {
	usual := page
	t.Cleanup(func() { page = usual })
	page = 2 + int(seed%5)
	m, r := newModel(t), rand.New(rand.NewPCG(seed, 2))
	shards := []*shard{m.shard("0-1", 0), m.shard("2-16383", 0)}
	for range 80 {
		slot := slots.Slot(r.IntN(4))
		i := slices.IndexFunc(shards, func(s *shard) bool { return s.layout.Slots.Has(slot) })
		s := shards[i]
		switch event := r.IntN(40); {
		case event == 0:
			s.promote(false)
		case event <= 3:
			s.give(slot, shards[1-i])
		case event <= 6:
			s.base()
		}
		m.pass(1)
		for range 1 << r.IntN(6) {
			if s.layout.Slots.Has(slot) {
				s.write(slot)
			}
		}
		if r.IntN(20) == 0 {
			s.base()
		}
		shards[0].cut()
		shards[1].cut()
	}
	names := m.names("")
	for range seed % 2 * 4 {
		delete(m.objects, names[r.IntN(len(names))])
	}
	var times []int64
	for at := int64(1e6 + 1000); at < m.now; at += 1000 * (1 + r.Int64N(12)) {
		times = append(times, at)
	}
	return m, shards, times
}

const outlineSeeds = 20

func TestAnOutlineRestoresTheSameDataOrFails(t *testing.T) {
	testrun.Tier2(t)
	for seed := range uint64(outlineSeeds) {
		m, _, times := longStreams(t, seed)
		full := m.load().Lineages[0]
		for _, at := range append(times, 0) {
			c, err := Load(t.Context(), m, Options{Outline: true, At: time.UnixMilli(at)})
			require.NoError(t, err)
			want, wantErr := m.restore(full, at)
			got, err := m.restore(c.Lineages[0], at)
			if err == nil && wantErr != nil && at > 0 { // a base within the first segment after a hole
				want = m.truth[at]
			} else if err == nil && wantErr != nil {
				want = m.counts
			}
			if err == nil || wantErr == nil {
				require.NoError(t, err, "seed %d at %d", seed, at)
				require.Equal(t, want, got, "seed %d at %d", seed, at)
			}
		}
	}
}

func TestUpkeepAgreesWithAFullListing(t *testing.T) {
	testrun.Tier2(t)
	seeds := []uint64{95, 139} // they lose the last layout of a parent branch, and the first segment of a layout
	for seed := range uint64(outlineSeeds) {
		seeds = append(seeds, seed)
	}
	for _, seed := range seeds {
		m, shards, times := longStreams(t, seed)
		full := m.load()
		for _, s := range shards {
			b := full.branches[slices.IndexFunc(full.branches, func(b *branch) bool { return b.Folder == s.layout.Folder })]
			audit, err := AuditBranch(t.Context(), m, s.layout.Branch, s.here().Offset, false)
			require.NoError(t, err)
			require.Equal(t, len(b.runs) > 0 && full.route(b, s.here().Offset) != nil, audit.Restorable, "seed %d", seed)
		}
		var last int64
		for _, p := range full.Lineages[0].Periods(nil) {
			last = p.To.UnixMilli()
		}
		good := map[int64]counts{}
		for _, at := range append(times, last) {
			if got, err := m.restore(full.Lineages[0], at); err == nil {
				good[at] = got
			}
		}
		for _, age := range []int64{50_000, 20_000, 1} {
			m.expire(time.UnixMilli(m.now), time.Duration(age)*time.Millisecond)
			l := m.load().Lineages[0]
			for at, want := range good {
				if got, err := m.restore(l, at); err == nil || at >= m.now-age || at == last {
					require.NoError(t, err, "seed %d", seed)
					require.Equal(t, want, got, "seed %d", seed)
				}
			}
		}
	}
}

func TestASearchListsEverySegmentOfItsPeriod(t *testing.T) {
	testrun.Tier2(t)
	for seed := range uint64(outlineSeeds) {
		m, _, times := longStreams(t, seed)
		since := times[int(seed)%len(times)]
		var want, got []string
		for _, name := range m.names("") {
			if n, _ := format.ParseName(name); n.Kind == format.Segment && n.End >= since {
				want = append(want, name)
			}
		}
		c, err := LoadStreams(t.Context(), m, "", time.UnixMilli(since))
		require.NoError(t, err)
		for _, n := range c.Lineages[0].PossibleFlushes() {
			got = append(got, n.String())
		}
		slices.Sort(got)
		require.Equal(t, want, got, "seed %d", seed)
		if periods := c.Lineages[0].Periods(nil); seed%2 == 0 {
			require.LessOrEqual(t, periods[len(periods)-1].From.UnixMilli(), since, "seed %d", seed)
		}
	}
}

func TestOnlyTheChosenLineageIsLoaded(t *testing.T) {
	m := newModel(t)
	s := m.shard("0-16383", 0)
	first := s.layout.Folder
	s.layout.Lineage = strings.Repeat("d", format.IDLen)
	load := func(id string) (ids []string) {
		c, err := Load(t.Context(), m, Options{Lineage: id})
		require.NoError(t, err)
		for _, l := range c.Lineages {
			ids = append(ids, l.ID)
		}
		return ids
	}
	before := maps.Clone(m.objects)
	s.promote(false)
	require.Equal(t, []string{first.Lineage}, load(first.Lineage))
	require.Len(t, load("mistyped"), 2)

	m.objects = before
	m.manifest(format.Name{Folder: first, Kind: format.EndManifest}, &format.End{Reason: format.Moved})
	s.layout.Renamed = first.Lineage
	s.promote(false)
	require.Equal(t, []string{s.layout.Lineage}, load(first.Lineage), "the old ID must not restore outdated data")
}

func TestProblemsOfOneLineage(t *testing.T) {
	m := newModel(t)
	s := m.shard("0-16383", 0)
	first := s.layout.Folder
	m.manifest(format.Name{Folder: first, Kind: format.EndManifest}, &format.End{Reason: format.Moved})
	s.layout.Lineage = strings.Repeat("d", format.IDLen)
	s.promote(false)
	damaged := m.names(s.layout.Prefix() + "layout/")[0]
	m.objects[damaged] = stored{}

	c, err := Load(t.Context(), m, Options{Lineage: first.Lineage})
	require.NoError(t, err)
	require.NotEmpty(t, c.Problems, "a lineage that has moved needs all folders")
	for _, l := range c.Lineages {
		if l.ID == first.Lineage {
			require.Empty(t, l.Problems())
		} else {
			require.Equal(t, c.Problems, l.Problems())
		}
	}
	require.Len(t, c.Lineages, 2)
}
