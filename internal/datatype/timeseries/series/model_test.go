package series_test

import (
	"cmp"
	"hash/maphash"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"clusternode/arena"
	"clusternode/internal/datatype"
	_ "clusternode/internal/datatype/all"
	"clusternode/internal/datatype/timeseries/aggregator"
	"clusternode/internal/datatype/timeseries/series"
	"clusternode/internal/testing/testrun"
	"clusternode/object"
	"clusternode/rdb"

	"github.com/stretchr/testify/require"
)

func TestMain(m *testing.M) { testrun.Main(m, 1) }

// host is a value without a key. Each Resize moves it.
type host struct {
	space  *object.Space
	stored []byte
	full   bool
}

func (h *host) Value() []byte               { return h.stored }
func (h *host) Encoding() object.Encoding   { return object.EncTrees }
func (h *host) SetEncoding(object.Encoding) {}
func (h *host) Space() *object.Space        { return h.space }

func (h *host) Resize(n int) ([]byte, error) {
	if h.full && n > len(h.stored) {
		return nil, object.ErrOOM
	}
	moved := make([]byte, n)
	copy(moved, h.stored)
	clear(h.stored)
	h.stored = moved
	return moved, nil
}

func newSpace(t testing.TB) *object.Space {
	pool := arena.NewPool(arena.PoolOptions{Limit: 16 << 20})
	t.Cleanup(pool.Close)
	return object.NewSpace(arena.New(pool), maphash.MakeSeed())
}

func create(sp *object.Space, s series.Settings) *host {
	h := &host{space: sp, stored: make([]byte, 1+series.EmptySize)}
	series.Type.Init(h)
	h.edit().SetSettings(s)
	return h
}

func (h *host) edit() *series.Editor { return new(series.Edit(datatype.Open(h))) }
func (h *host) payload() []byte      { return rdb.AppendPayload(nil, h.space, h.value(), rdb.Options{}) }
func (h *host) free()                { h.value().Free(h.space) }

func (h *host) value() rdb.Value {
	return rdb.Value{Type: object.TypeRegistered, Enc: object.EncTrees, Bytes: h.stored}
}

// point is a sample that compares by its bits.
type point struct {
	time int64
	bits uint64
}

func (h *host) points(from, to int64, reverse bool) (points []point) {
	for times, values := range h.edit().Batches(from, to, reverse) {
		for i, t := range times {
			points = append(points, point{t, math.Float64bits(values[i])})
		}
		clear(times)
	}
	if reverse {
		slices.Reverse(points)
	}
	return points
}

func (h *host) all() []point { return h.points(0, math.MaxInt64, false) }

// model applies random changes to a series and to a slice.
type model struct {
	*host
	t    *testing.T
	r    *rand.Rand
	want []point
}

func (m *model) index(t int64) int {
	i, _ := slices.BinarySearchFunc(m.want, t, func(p point, t int64) int { return cmp.Compare(p.time, t) })
	return i
}

// span returns a range whose ends are at or next to samples, about n samples apart.
func (m *model) span(n int) (from, to int64) {
	if len(m.want) == 0 {
		return 0, 5
	}
	i := m.r.IntN(len(m.want))
	from = max(m.want[i].time+m.r.Int64N(3)-1, 0)
	return from, max(from, m.want[min(i+n, len(m.want)-1)].time+m.r.Int64N(3)-1)
}

func (m *model) put(t int64) error {
	e := m.edit()
	horizon := e.Horizon()
	p := point{t, m.r.Uint64() >> m.r.IntN(64) << m.r.IntN(90)}
	if err := e.Put(t, math.Float64frombits(p.bits)); err != nil {
		return err
	}
	m.want = slices.Replace(m.want, m.index(t), m.index(t+1), p)
	m.want = m.want[min(len(m.want)-e.Len(), m.index(horizon)):] // expired samples may be freed
	return nil
}

func (m *model) change() error {
	e := m.edit()
	last, _ := e.Last()
	from, to := m.span(m.r.IntN(1 << m.r.IntN(8)))
	name := make([]byte, m.r.IntN(200))
	switch n := m.r.IntN(100); {
	case n < 40:
		return m.put(last.Time + 10)
	case n < 75:
		return m.put(last.Time + m.r.Int64N(1<<m.r.IntN(36)))
	case n < 93:
		return m.put(from)
	case n < 96:
		deleted, err := e.Delete(from, to)
		if err == nil {
			require.Equal(m.t, m.index(to+1)-m.index(from), deleted)
			m.want = slices.Delete(m.want, m.index(from), m.index(to+1))
		}
		return err
	case n == 96:
		return e.SetLabels([]series.Label{{Name: name, Value: name}})
	case n == 97:
		return e.SetSource(name)
	case n == 98 && e.RuleCount() > 0:
		e.RemoveRule(m.r.IntN(e.RuleCount()))
		return nil
	}
	kind := aggregator.Kind(1 + m.r.IntN(int(aggregator.CountAll)))
	return e.AddRule(name, series.Rule{Duration: 5, Start: series.NoBucket, Kind: kind, State: aggregator.New(kind)})
}

func (m *model) check() {
	e := m.edit()
	require.True(m.t, slices.Equal(m.want, m.all()))
	require.Equal(m.t, len(m.want), e.Len())
	from, to := m.span(m.r.IntN(400))
	inRange := m.want[m.index(from):m.index(to+1)]
	require.True(m.t, slices.Equal(inRange, m.points(from, to, false)))
	require.True(m.t, slices.Equal(inRange, m.points(from, to, true)))
	require.GreaterOrEqual(m.t, e.Estimate(from, to, math.MaxInt), len(inRange))
	_, found := e.Get(from)
	require.Equal(m.t, m.index(from) < m.index(from+1), found)
	retained := m.want[m.index(e.Horizon()):]
	count, first := e.Retained()
	require.Equal(m.t, len(retained), count)
	if last, _ := e.Last(); count > 0 {
		require.Equal(m.t, retained[0].time, first)
		require.Equal(m.t, retained[count-1], point{last.Time, math.Float64bits(last.Value)})
	}
}

// starve makes changes while most block sizes are exhausted, and returns how many failed.
func (m *model) starve() (failures int) {
	var taken []arena.Ref
	for size := 64 << 10; size > 32; size -= max(8, size/32) {
		for exhaust := size > 16<<10 || m.r.IntN(3) > 0; exhaust; {
			ref, _, err := m.space.Arena.AllocDirty(size, arena.Entry)
			if exhaust = err == nil; exhaust {
				taken = append(taken, ref)
			}
		}
	}
	for range 40 {
		m.full = m.r.IntN(4) == 0
		if before := m.payload(); m.change() != nil {
			require.Equal(m.t, before, m.payload())
			failures++
		}
	}
	m.full = false
	for _, ref := range taken {
		m.space.Arena.Free(ref, arena.Entry)
	}
	return failures
}

func TestAgainstSlice(t *testing.T) {
	testrun.Tier2(t)
	sp, failures := newSpace(t), 0
	for seed := range testrun.Count(24, 400) {
		settings := series.Settings{ChunkSize: []int{48, 136, 4096}[seed%3], Uncompressed: seed&1 != 0, Retention: int64(seed&2) << 34}
		m := model{host: create(sp, settings), t: t, r: rand.New(rand.NewPCG(uint64(seed), 1))}
		for round := range 20 {
			snapshot, before := host{space: sp, stored: slices.Clone(m.stored)}, m.payload()
			sp.Freeze()
			if round%3 == 2 {
				failures += m.starve()
			}
			for range 120 {
				require.NoError(t, m.change())
			}
			require.Equal(t, before, snapshot.payload())
			sp.Thaw()
			m.check()

			loaded, err := load(sp, m.payload())
			require.NoError(t, err)
			require.Equal(t, m.payload(), loaded.payload())
			m.free()
			m.host = loaded
		}
		m.free()
		require.Zero(t, sp.Arena.Stats().Entries)
	}
	require.Positive(t, failures)
}

func TestLongSeries(t *testing.T) {
	for _, size := range []int{series.MinChunkSize, series.MaxChunkSize} {
		h := create(newSpace(t), series.Settings{ChunkSize: size})
		e := h.edit()
		want := make([]point, 50_000)
		for i := range want {
			want[i] = point{math.MaxInt64 - int64(len(want)-1-i), math.Float64bits(float64(i) / 7)}
		}
		want[0].time = 0
		for _, p := range want {
			require.NoError(t, e.Put(p.time, math.Float64frombits(p.bits)))
		}
		require.True(t, slices.Equal(want, h.all()))
		require.True(t, slices.Equal(want[9000:30001], h.points(want[9000].time, want[30000].time, true)))
		h.space.Freeze()
		_, err := e.Delete(1, math.MaxInt64-1)
		require.NoError(t, err)
		require.Equal(t, []point{want[0], want[len(want)-1]}, h.all())
		require.Less(t, e.Bytes(), 10_000)
	}
}

func TestShortSeriesIsSmall(t *testing.T) {
	e := create(newSpace(t), series.Settings{ChunkSize: series.MaxChunkSize}).edit()
	require.NoError(t, e.Put(1, 1))
	require.Less(t, e.Bytes(), 256)
}
