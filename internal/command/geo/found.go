package geo

import (
	"slices"
	"sync"

	"clusternode/internal/encoding/geo"
	"clusternode/object"
)

// place is a member that a search found.
type place struct {
	distance float64 // meters
	score    float64
	from, to int // the member in foundPlaces.members
}

// foundPlaces collects the results of a search.
type foundPlaces struct {
	places  []place
	members []byte // each is followed by one byte, so that offsets give the order of finding
}

var foundPool = sync.Pool{New: func() any { return new(foundPlaces) }}

// release returns f to the pool, unless it has grown large.
func (f *foundPlaces) release() {
	const maxPlaces, maxBytes = 16 << 10, 512 << 10
	if cap(f.places) <= maxPlaces && cap(f.members) <= maxBytes {
		f.places, f.members = f.places[:0], f.members[:0]
		foundPool.Put(f)
	}
}

func (f *foundPlaces) member(p *place) []byte { return f.members[p.from:p.to] }

func (f *foundPlaces) add(member []byte, score, distance float64) {
	from := len(f.members)
	f.members = append(append(f.members, member...), 0)
	f.places = append(f.places, place{distance, score, from, from + len(member)})
}

// order sorts the places as the query asks, and keeps at most its count. Places at the same
// distance stay in the order in which they were found.
func (f *foundPlaces) order(q *geoQuery) {
	if sign := q.sort; sign != 0 {
		slices.SortFunc(f.places, func(a, b place) int {
			switch {
			case a.distance < b.distance:
				return -sign
			case a.distance > b.distance:
				return sign
			}
			return a.from - b.from
		})
	}
	if q.count > 0 && q.count < int64(len(f.places)) {
		f.places = f.places[:q.count]
	}
}

// search finds the members in the query's shape, cell by cell in Redis' order.
func (f *foundPlaces) search(z *object.ZSet, q *geoQuery) {
	// With COUNT, the places are cut to the best ones whenever there are twice as many.
	// From then on, a place that does not beat the last of those is not collected.
	var cut bool
	var last float64
	enough := func() bool { return q.any && int64(len(f.places)) >= q.count }
	area := q.shape.Matcher()
	q.eachCell(func(lo, hi float64) bool {
		it := z.At(z.RankOfScore(lo, false))
		for ; it.Valid() && !enough(); it.Next() {
			score := it.Score()
			if score >= hi {
				break
			}
			d, ok := area.Contains(geo.Decode(score))
			if !ok || cut && (q.sort > 0 && d >= last || q.sort < 0 && d <= last) {
				continue
			}
			f.add(it.Member(), score, d)
			if q.count > 0 && int64(len(f.places))/2 >= q.count {
				f.order(q)
				cut, last = true, f.places[q.count-1].distance
			}
		}
		return !enough()
	})
	f.order(q)
}

// eachCell calls visit with the scores [lo, hi) of each cell that covers the query's shape,
// until it returns false.
func (q *geoQuery) eachCell(visit func(lo, hi float64) bool) {
	cells := q.shape.Cover()
	last := 0
	for i, cell := range cells {
		if cell == (geo.Hash{}) || last > 0 && cell == cells[last] { // in a coarse grid, neighbours are the same
			continue
		}
		if !visit(cell.Scores()) {
			return
		}
		last = i
	}
}
