package bylabel

import (
	"cmp"
	"context"
	"encoding/binary"
	"math"
	"slices"

	"clusternode/internal/datatype/timeseries/aggregator"
)

// Estimates of the memory for GROUPBY, in bytes.
const (
	groupBytes  = 256
	sourceBytes = 32
	rowBytes    = 160
)

// groups holds the state of GROUPBY.
type groups struct {
	reducer aggregator.Kind
	byValue map[string]*group
	budget  budget
}

// A group reduces the series that share the value of a label. It implements ranges.Sink.
type group struct {
	owner   *groups
	sources []string
	rows    []row // in the order of their creation
	// next is the row after the one that was used last. Series mostly have the same timestamps, so it is
	// usually the right one, and positions stays nil.
	next      int
	positions map[int64]int
	low, high int64 // bounds of the timestamps
}

type row struct {
	timestamp int64
	state     aggregator.State
}

func newGroups(reducer aggregator.Kind, memory budget) *groups {
	return &groups{reducer: reducer, byValue: map[string]*group{}, budget: memory}
}

// join adds the name of a series to its group.
func (gs *groups) join(value []byte, key string) (*group, error) {
	size := sourceBytes + len(key)
	g := gs.byValue[string(value)]
	if g == nil {
		g = &group{owner: gs, low: math.MaxInt64, high: math.MinInt64}
		gs.byValue[string(value)] = g
		size += groupBytes + len(value)
	}
	g.sources = append(g.sources, key)
	g.next = 0
	return g, gs.budget.spend(size)
}

func (g *group) Rows(timestamps []int64, values []float64) error {
	before := len(g.rows)
	for i, t := range timestamps {
		g.stateAt(t).AddBatch(nil, values[i:i+1])
	}
	return g.owner.budget.spend(rowBytes * (len(g.rows) - before))
}

func (g *group) stateAt(t int64) *aggregator.State {
	if g.next == len(g.rows) || g.rows[g.next].timestamp != t {
		g.next = g.position(t)
	}
	g.next++
	return &g.rows[g.next-1].state
}

// position finds or creates the row of a timestamp.
func (g *group) position(t int64) int {
	if g.positions == nil && g.low <= t && t <= g.high {
		g.positions = make(map[int64]int, len(g.rows))
		for i := range g.rows {
			g.positions[g.rows[i].timestamp] = i
		}
	}
	if i, ok := g.positions[t]; ok {
		return i
	}
	if g.positions != nil {
		g.positions[t] = len(g.rows)
	}
	g.low, g.high = min(g.low, t), max(g.high, t)
	g.rows = append(g.rows, row{t, aggregator.New(g.owner.reducer)})
	return len(g.rows) - 1
}

// appendAnswer encodes a shard's answer.
func (gs *groups) appendAnswer(b []byte) []byte {
	words := len(gs.reducer.Layout())
	for value, g := range gs.byValue {
		b = appendLength(appendField(b, value), 0)
		start := len(b)
		for _, key := range g.sources {
			b = appendField(b, key)
		}
		endField(b, start)
		size := len(g.rows) * 8 * (1 + words)
		b = slices.Grow(appendLength(b, size), size)
		for i := range g.rows {
			b = binary.LittleEndian.AppendUint64(b, uint64(g.rows[i].timestamp))
			state := g.rows[i].state.Words()
			for _, word := range state[:words] {
				b = binary.LittleEndian.AppendUint64(b, word)
			}
		}
	}
	return b
}

// merge adds a shard's answer.
func (gs *groups) merge(ctx context.Context, answer []byte) (err error) {
	for len(answer) > 0 {
		var value, sources, rows []byte
		if answer, err = cutFields(answer, &value, &sources, &rows); err != nil {
			return err
		}
		keys, err := splitFields(sources)
		if err != nil || len(keys) == 0 {
			return errMalformed
		}
		var g *group
		for _, key := range keys {
			if g, err = gs.join(value, string(key)); err != nil {
				return err
			}
		}
		if err := g.mergeRows(ctx, rows); err != nil {
			return err
		}
	}
	return nil
}

func (g *group) mergeRows(ctx context.Context, rows []byte) error {
	words := len(g.owner.reducer.Layout())
	size := 8 * (1 + words)
	if len(rows)%size != 0 {
		return errMalformed
	}
	for batch := range slices.Chunk(rows, rowsPerCheck*size) {
		before := len(g.rows)
		for encoded := range slices.Chunk(batch, size) {
			var w aggregator.Words
			for i := range words {
				w[i] = binary.LittleEndian.Uint64(encoded[8*(1+i):])
			}
			state := aggregator.FromWords(g.owner.reducer, &w)
			g.stateAt(int64(binary.LittleEndian.Uint64(encoded))).Merge(&state)
		}
		if err := cmp.Or(ctx.Err(), g.owner.budget.spend(rowBytes*(len(g.rows)-before))); err != nil {
			return err
		}
	}
	return nil
}

// samples returns the reduced values in ascending order of time.
func (g *group) samples() []aggregator.Point {
	points := make([]aggregator.Point, len(g.rows))
	for i := range g.rows {
		points[i] = aggregator.Point{Time: g.rows[i].timestamp, Value: g.rows[i].state.Reduced()}
	}
	slices.SortFunc(points, func(a, b aggregator.Point) int { return cmp.Compare(a.Time, b.Time) })
	return points
}
