package match

import (
	"math"
	"slices"

	"clusternode/internal/encoding/geo"
	"clusternode/internal/search/index/postings"
	"clusternode/internal/search/index/segment"
	"clusternode/internal/search/query"
)

// valueRange matches numbers or points. It reads their terms if the range has few, and else their column.
type valueRange struct {
	plan      *Plan
	field     int
	low, high float64       // inclusive
	circle    *query.Radius // if set, the range is that of its bands
	useTerms  bool
}

func (p *Plan) compileRange(r *query.Range) matcher {
	low, high := r.Min, r.Max
	if r.ExcludeMin {
		low = math.Nextafter(low, math.Inf(1))
	}
	if r.ExcludeMax {
		high = math.Nextafter(high, math.Inf(-1))
	}
	beyondInfinity := r.ExcludeMin && low == r.Min || r.ExcludeMax && high == r.Max
	if beyondInfinity || !(low <= high) || p.corpus.Definition.Fields[r.Field].NoIndex {
		return p.nothing()
	}
	return &valueRange{plan: p, field: r.Field, low: low, high: high}
}

func (p *Plan) compileRadius(r *query.Radius) matcher {
	if p.corpus.Definition.Fields[r.Field].NoIndex {
		return p.nothing()
	}
	const metersPerDegree = 111_000 // rounded down
	reach := r.Meters / metersPerDegree
	return &valueRange{plan: p, field: r.Field, low: segment.Band(r.Lat - reach), high: segment.Band(r.Lat + reach), circle: r}
}

func (r *valueRange) bind() int {
	part, finder := r.plan.part, &r.plan.finder
	r.useTerms = false
	if !part.Sealed() {
		return part.Docs
	}
	distinct := finder.CountNumbers(part.Segment, r.field, r.low, r.high)
	if r.useTerms = distinct <= max(32, part.Docs/8); !r.useTerms {
		return part.Docs
	}
	count := part.Amendments(r.field)
	if distinct > 256 {
		return count + distinct
	}
	finder.Numbers(part.Segment, r.field, r.low, r.high, func(list postings.List) { count += list.Count })
	return count
}

func (r *valueRange) all() []uint32 {
	p := r.plan
	if !r.useTerms {
		return r.keep(p.everyDoc())
	}
	u := union{Plan: p}
	p.finder.Numbers(p.part.Segment, r.field, r.low, r.high, u.addPostings)
	if p.part.Amendments(r.field) > 0 {
		u.add(r.amended())
	} else if r.circle == nil {
		return u.finish()
	}
	return r.keep(u.finish())
}

// amended returns the documents for which some amendment, perhaps an outdated one, is in the range.
func (r *valueRange) amended() []uint32 {
	docs := r.plan.newList(0)
	for doc, value := range r.plan.part.AmendedValues(r.field) {
		if !r.plan.spend(value.Numbers()) {
			break
		}
		if r.contains(value) {
			docs = append(docs, doc)
		}
	}
	slices.Sort(docs)
	return slices.Compact(docs)
}

func (r *valueRange) keep(docs []uint32) []uint32 {
	kept := docs[:0]
	for _, doc := range docs {
		value := r.plan.part.Value(r.field, doc)
		if !r.plan.spend(value.Numbers()) {
			break
		}
		if r.contains(value) {
			kept = append(kept, doc)
		}
	}
	return kept
}

func (r *valueRange) contains(value segment.Value) bool {
	inRange := func(n float64) bool { return r.low <= n && n <= r.high }
	if c := r.circle; c != nil {
		for i := 0; i < value.Numbers(); i += 2 {
			point := geo.Point{Lon: value.Number(i), Lat: value.Number(i + 1)}
			if inRange(segment.Band(point.Lat)) && geo.Distance(geo.Point{Lon: c.Lon, Lat: c.Lat}, point) <= c.Meters {
				return true
			}
		}
		return false
	}
	for i := range value.Numbers() {
		if inRange(value.Number(i)) {
			return true
		}
	}
	return false
}

// listed matches documents that are known beforehand.
type listed struct {
	plan *Plan
	docs [][]uint32 // by part
}

func (l *listed) bind() int                   { return len(l.docs[l.plan.partNumber]) }
func (l *listed) all() []uint32               { return l.plan.copyOf(l.docs[l.plan.partNumber]) }
func (l *listed) keep(docs []uint32) []uint32 { return intersect(docs, l.docs[l.plan.partNumber]) }

func (p *Plan) compileKeys(keys []string) matcher {
	l := &listed{plan: p, docs: make([][]uint32, len(p.corpus.Parts))}
	for i := 0; i < len(keys) && p.spend(len(l.docs)); i++ {
		if at, ok := segment.FindKey(p.corpus.Parts, []byte(keys[i])); ok {
			l.docs[at.Part] = append(l.docs[at.Part], at.Doc)
		}
	}
	for part, docs := range l.docs {
		slices.Sort(docs)
		l.docs[part] = slices.Compact(docs)
	}
	return l
}
