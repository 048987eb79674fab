package catalog

import (
	"context"
	"fmt"
	"io/fs"
	"iter"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/storage/archive/format"
	"clusternode/internal/storage/archive/store"
	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// model is a store, and a cluster of four slots that writes to it. A write is one byte with the slot, and the data of a
// slot is the number of its writes. An import repeats them, and the byte drop+slot deletes them.
type model struct {
	t       *testing.T
	objects map[string]stored
	now     int64
	epoch   uint64
	ids     int
	truth   map[int64]counts // by time
	counts  counts
}

type counts [4]int

const drop, ping = 4, 8

type stored struct {
	data []byte
	at   int64
}

func newModel(t *testing.T) *model {
	return &model{t: t, objects: map[string]stored{}, now: 1e6, truth: map[int64]counts{}}
}

func (m *model) Close() {}

func (m *model) Put(_ context.Context, name string, data []byte) error {
	m.objects[name] = stored{data, m.now}
	return nil
}

func (m *model) Get(_ context.Context, name string, _ int64) ([]byte, error) {
	if o, ok := m.objects[name]; ok {
		return o.data, nil
	}
	return nil, fs.ErrNotExist
}

func (m *model) names(prefix string) []string {
	names := slices.DeleteFunc(slices.Collect(maps.Keys(m.objects)), func(name string) bool { return !strings.HasPrefix(name, prefix) })
	slices.Sort(names)
	return names
}

func (m *model) List(_ context.Context, prefix, after string) iter.Seq2[store.Object, error] {
	return func(yield func(store.Object, error) bool) {
		for _, name := range m.names(prefix) {
			if name > after && !yield(store.Object{Name: name, Modified: time.UnixMilli(m.objects[name].at)}, nil) {
				return
			}
		}
	}
}

func (m *model) Folders(_ context.Context, prefix string) (folders []string, _ error) {
	for _, name := range m.names(prefix) {
		folders = append(folders, name[len(prefix):][:format.IDLen])
	}
	return slices.Compact(folders), nil
}

func (m *model) Delete(_ context.Context, names ...string) error {
	for _, name := range names {
		delete(m.objects, name)
	}
	return nil
}

func (m *model) id() string {
	m.ids++
	return fmt.Sprintf("%016x", m.ids)
}

func (m *model) manifest(name format.Name, v format.Manifest) {
	m.objects[name.String()] = stored{format.EncodeManifest(name, v), m.now}
}

func (m *model) data(name format.Name, content []byte, marks []format.Mark) {
	var b format.Builder
	b.Add(content, format.Snappy)
	data, err := b.Finish(name.String(), marks, nil)
	require.NoError(m.t, err)
	m.objects[name.String()] = stored{data, m.now}
}

type shard struct {
	*model
	layout format.Layout
	stream []byte
	marks  []format.Mark
	skew   int64
}

func (m *model) shard(owned string, skew int64) *shard {
	s := &shard{model: m, skew: skew, stream: []byte{ping}}
	s.layout.Lineage, s.layout.Shard = strings.Repeat("c", format.IDLen), m.id()
	require.NoError(m.t, s.layout.Slots.UnmarshalText([]byte(owned)))
	s.promote(false)
	s.base()
	return s
}

func (s *shard) here() format.Mark {
	return format.Mark{Offset: int64(len(s.stream)), Time: s.now + s.skew}
}

// promote begins a branch that continues the last one.
func (s *shard) promote(restarted bool) {
	l := &s.layout
	l.Parent, l.After, l.Restarted = l.ReplID, l.Folder.Branch, restarted
	l.Folder.Branch, l.ReplID = s.id(), s.id()
	l.Fork, l.Began, l.Number = s.here().Offset, s.here().Time, -1
	l.Generation++
	if !restarted {
		s.epoch++
		l.Epoch = s.epoch
	}
	s.describe()
}

func (s *shard) describe() {
	l := &s.layout
	l.Number++
	l.Offset, l.Time, l.ReleaseEpoch = s.here().Offset, s.here().Time, s.epoch
	s.manifest(l.Name(), l)
	s.marks = []format.Mark{s.here()}
}

func (s *shard) base() {
	name := format.Name{Folder: s.layout.Folder, Kind: format.BaseManifest, ID: s.id(), Offset: s.here().Offset}
	s.data(name.Part(0), s.stream, nil)
	s.manifest(name, &format.Base{Size: name.Offset})
}

func (s *shard) cut() {
	s.stream = append(s.stream, ping)
	first, last := s.marks[0], s.here()
	name := format.Name{Folder: s.layout.Folder, Kind: format.Segment, ID: s.layout.Folder.Branch, Number: s.layout.Number,
		Offset: first.Offset, To: last.Offset, Start: first.Time, End: last.Time}
	s.data(name, s.stream[first.Offset:], append(s.marks, last))
	s.marks = []format.Mark{last}
}

func (s *shard) write(slot slots.Slot) {
	s.stream = append(s.stream, byte(slot))
	s.marks = append(s.marks, s.here())
	s.counts[slot]++
}

func (s *shard) give(slot slots.Slot, to *shard) {
	to.stream = append(to.stream, slices.Repeat([]byte{byte(slot)}, s.counts[slot])...)
	s.cut()
	to.cut()
	s.epoch++
	s.layout.Slots.Remove(slot)
	to.layout.Slots.Add(slot)
	to.layout.Epoch = s.epoch
	s.describe()
	to.describe()
	s.stream = append(s.stream, drop+byte(slot))
}

func (m *model) pass(seconds int) {
	for range seconds {
		m.truth[m.now] = m.counts
		m.now += 1000
	}
}

// simulate has three shards, whose clocks differ by up to skew, write through failovers, restarts and migrations.
func simulate(t *testing.T, seed uint64, skew int64) (*model, []int64) {
	m, r := newModel(t), rand.New(rand.NewPCG(seed, 0))
	shards := []*shard{m.shard("0-1", 0), m.shard("2-3", skew), m.shard("4-16383", -skew)}
	m.pass(10)
	for range 60 {
		slot := slots.Slot(r.IntN(4))
		s := shards[slices.IndexFunc(shards, func(s *shard) bool { return s.layout.Slots.Has(slot) })]
		s.write(slot)
		switch other := shards[r.IntN(3)]; r.IntN(6) {
		case 0:
			s.cut()
			m.pass(3)
			s.promote(r.IntN(2) == 0)
		case 1:
			if other != s {
				s.give(slot, other)
			}
		case 2:
			s.base()
		default:
			other.cut()
		}
		m.pass(1)
	}
	for _, s := range shards {
		s.base()
		s.cut()
	}
	m.pass(10)
	for _, s := range shards {
		s.cut()
	}
	times := slices.Sorted(maps.Keys(m.truth))
	return m, times[5 : len(times)-5]
}

func (m *model) load() *Catalog {
	c, err := Load(m.t.Context(), m, Options{})
	require.NoError(m.t, err)
	return c
}

// restore replays a plan. A time of 0 is the latest point.
func (m *model) restore(l *Lineage, at int64) (result counts, err error) {
	var r Request
	if at > 0 {
		r.At = time.UnixMilli(at)
	}
	r.Slots, _ = slots.ParseSet("0-3")
	plan, err := l.Plan(m.t.Context(), r)
	if err != nil {
		return result, err
	}
	return m.replay(plan), nil
}

func (m *model) replay(plan *Plan) (result counts) {
	for _, source := range plan.Sources {
		for _, p := range append(source.Base, source.Stream...) {
			data, err := format.Open(p.Name, m.objects[p.Name].data)
			require.NoError(m.t, err)
			content, err := data.Content(nil, format.PartSize, nil)
			require.NoError(m.t, err)
			for _, b := range content[p.Skip:][:p.Length] {
				switch slot := slots.Slot(b % drop); {
				case b == ping || !source.Slots.Has(slot):
				case b >= drop:
					result[slot] = 0
				default:
					result[slot]++
				}
			}
		}
	}
	return result
}

func (m *model) requireLatest(l *Lineage, want counts) {
	m.t.Helper()
	got, err := m.restore(l, 0)
	require.NoError(m.t, err)
	require.Equal(m.t, want, got)
}

func TestEveryTimeRestoresWithinTheClockSkew(t *testing.T) {
	testrun.Tier2(t)
	for seed := range uint64(40) {
		skew := int64(seed%4) * 1000
		m, times := simulate(t, seed, skew)
		c := m.load()
		require.Empty(t, c.Problems)
		require.Len(t, c.Lineages, 1)
		l := c.Lineages[0]
		m.requireLatest(l, m.counts)
		for _, at := range times {
			got, err := m.restore(l, at)
			require.NoError(t, err, "seed %d", seed)
			for slot, n := range got {
				require.True(t, m.truth[at-skew][slot] <= n && n <= m.truth[at+skew][slot], "seed %d, slot %d at %d", seed, slot, at)
			}
		}
		require.Len(t, l.Periods(nil), 1)
	}
}

func TestAMissingObjectNeverGivesWrongData(t *testing.T) {
	testrun.Tier2(t)
	m, times := simulate(t, 1, 0)
	gaps := 0
	for _, name := range m.names("") {
		kept := m.objects[name]
		delete(m.objects, name)
		l := m.load().Lineages[0]
		for _, at := range times {
			if at < kept.at-8000 || at > kept.at+8000 {
				continue
			}
			got, err := m.restore(l, at)
			if gap, ok := err.(*GapError); ok {
				if gaps++; gap.Before.IsZero() {
					continue
				}
				at = gap.Before.UnixMilli()
				got, err = m.restore(l, at)
			}
			require.NoError(t, err, name)
			require.Equal(t, m.truth[at/1000*1000], got, "%s at %d", name, at)
		}
		m.objects[name] = kept
	}
	require.Greater(t, gaps, 100)
}

func TestRetentionKeepsEveryPointOfThePeriod(t *testing.T) {
	testrun.Tier2(t)
	for seed := range uint64(10) {
		m, times := simulate(t, seed, 0)
		for _, period := range []time.Duration{time.Minute, 30 * time.Second, time.Millisecond} {
			m.expire(time.UnixMilli(m.now).AddDate(1, 0, 0), period) // the node's clock is wrong
			c := m.load()
			require.Empty(t, c.Problems)
			m.requireLatest(c.Lineages[0], m.counts)
			for _, at := range times {
				if got, err := m.restore(c.Lineages[0], at); err == nil || at >= m.now-period.Milliseconds() {
					require.NoError(t, err)
					require.Equal(t, m.truth[at], got)
				}
			}
		}
		require.LessOrEqual(t, len(m.objects), 3*7, "each shard keeps one base, and the segments and layouts around it")
	}
}

func TestRetentionKeepsTheLastCompletePoint(t *testing.T) {
	m := newModel(t)
	alive, dead := m.shard("0-1", 0), m.shard("2-16383", 0)
	m.pass(1)
	dead.write(2)
	dead.cut()
	last := m.now
	for range 5 {
		m.pass(1)
		alive.write(0)
		alive.cut()
		alive.base()
	}
	m.expire(time.UnixMilli(m.now), time.Millisecond)
	got, err := m.restore(m.load().Lineages[0], last)
	require.NoError(t, err)
	require.Equal(t, counts{2: 1}, got)
}

func TestACopyDoesNotHideTheOriginal(t *testing.T) {
	m := newModel(t)
	original := m.shard("0-16383", 0)
	m.pass(1)
	original.cut()
	clone := *original
	clone.stream = slices.Clone(clone.stream)
	clone.promote(true)
	m.pass(5)
	original.write(0)
	original.cut()
	clone.cut()
	clone.promote(false) // with a higher epoch
	m.pass(5)
	clone.write(1)
	clone.cut()
	c := m.load()
	require.Len(t, c.Lineages, 2)
	m.requireLatest(c.Lineages[0], counts{0: 1})
	m.requireLatest(c.Lineages[1], counts{1: 1})
}

func TestARestartFromOldDisksReplacesHigherEpochs(t *testing.T) {
	m := newModel(t)
	s := m.shard("0-16383", 0)
	m.pass(1)
	s.cut()
	old := *s
	old.stream = slices.Clone(old.stream)
	s.promote(false)
	m.pass(1)
	s.write(0)
	s.cut()
	m.pass(5)
	old.promote(true)
	m.pass(1)
	old.write(1)
	old.cut()
	l := m.load().Lineages[0]
	m.requireLatest(l, counts{1: 1})
	require.Len(t, l.Periods(nil), 2)
}

func TestTheLatestPointReportsAMissingOwner(t *testing.T) {
	m := newModel(t)
	s, other := m.shard("0-3", 0), m.shard("4-16383", 0)
	m.pass(1)
	s.write(0)
	s.give(0, other)
	require.NoError(t, m.Delete(t.Context(), m.names(other.layout.Prefix())...))
	m.requireLatest(m.load().Lineages[0], counts{0: 1}) // the nodes may have died at that moment
	m.pass(10)
	s.cut()
	_, err := m.restore(m.load().Lineages[0], 0)
	require.ErrorContains(t, err, "latest data of slots 0.")
}

// A promoted replica estimates when its primary's last segment ended. That primary may have gone on.
func TestTwoCopiesOfASegmentWithDifferentTimes(t *testing.T) {
	m := newModel(t)
	s := m.shard("0-16383", 0)
	m.pass(1)
	replica := *s
	replica.skew, replica.marks = 50, slices.Clone(s.marks)
	replica.cut()
	s.cut()
	m.pass(1)
	s.write(0)
	s.cut()
	c := m.load()
	require.Empty(t, c.Problems)
	m.requireLatest(c.Lineages[0], counts{0: 1})
}

func TestAReturningPrimaryDoesNotHideItsIdleSuccessor(t *testing.T) {
	m := newModel(t)
	s := m.shard("0-16383", 0)
	s.layout.Standalone, s.layout.IdleInterval = true, 10_000
	m.pass(1)
	s.cut()
	old := *s
	old.stream = slices.Clone(old.stream)
	s.promote(false)
	m.pass(1)
	s.write(0)
	s.cut()
	m.pass(1)
	old.promote(true)
	m.pass(3)
	old.cut()
	c := m.load()
	require.Len(t, c.Lineages, 2)
	m.requireLatest(c.Lineages[0], counts{0: 1})
	audit, err := AuditBranch(t.Context(), m, old.layout.Branch, 0, false)
	require.NoError(t, err)
	require.False(t, audit.Copy)
	m.pass(30) // the successor is gone
	old.cut()
	require.Len(t, m.load().Lineages, 1)
}

func TestACrashDuringAMigrationLeavesNoGap(t *testing.T) {
	for _, outcome := range []string{"the source crashes", "the target's replica gets the slot", "the source takes it back"} {
		m := newModel(t)
		source, target := m.shard("0-3", 0), m.shard("4-16383", 0)
		m.pass(1)
		source.cut()
		gain := func(s *shard) {
			s.cut()
			m.epoch++
			s.layout.Epoch = m.epoch
			s.layout.Slots.Add(0)
			s.describe()
		}
		source.layout.Slots.Remove(0)
		if outcome == "the source crashes" {
			m.pass(3)
			gain(target)
			m.pass(3)
			source.promote(false)
		} else {
			source.layout.ReleasedTo = target.layout.Shard
			source.describe()
			target.cut()
			if m.pass(3); outcome == "the source takes it back" {
				gain(source)
			} else {
				target.layout.Slots.Add(0)
			}
			target.promote(false)
		}
		m.pass(1)
		source.cut()
		target.cut()
		periods := m.load().Lineages[0].Periods(nil)
		require.Equal(t, []Period{{time.UnixMilli(1e6), time.UnixMilli(m.now)}}, periods, outcome)
	}
}
