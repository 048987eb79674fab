package match

import (
	"bytes"
	"cmp"
	"errors"
	"math"
	"slices"

	"clusternode/internal/search/index/segment"
	"clusternode/internal/search/query"
	"clusternode/internal/search/vectors"
)

// maxInRanges bounds the memory of a query with many vector ranges.
const maxInRanges = 1 << 25

// nearestBytes estimates the memory that a search needs for each of its K results.
const nearestBytes = 64

// Neighbor is a document with the distance of its nearest vector.
type Neighbor struct {
	segment.Address
	Distance float64
}

// ByAddress orders neighbors by part and then by document.
func ByAddress(a, b Neighbor) int { return cmp.Or(a.Part-b.Part, cmp.Compare(a.Doc, b.Doc)) }

// CompareKeys orders documents by the length of their keys, and then by the keys.
func (c *Corpus) CompareKeys(a, b segment.Address) int {
	x, y := c.Parts[a.Part].Key(a.Doc), c.Parts[b.Part].Key(b.Doc)
	if len(x) != len(y) {
		return len(x) - len(y)
	}
	return bytes.Compare(x, y)
}

// layerQuery searches the vectors of one field in one layer.
type layerQuery struct {
	*vectors.Query
	view       *vectors.View
	field      int
	first, end int // parts
}

// searchLayers concatenates what search finds in each layer.
func (p *Plan) searchLayers(field int, vector []byte, search func(layerQuery) []Neighbor) (found []Neighbor) {
	first := 0
	for _, layer := range p.corpus.Layers {
		q, err := layer.Vectors[field].Prepare(vector)
		if p.fail(err); p.err != nil {
			return nil
		}
		found = append(found, search(layerQuery{q, layer.Vectors[field], field, first, first + layer.Parts})...)
		first += layer.Parts
	}
	return found
}

// owners returns the live documents that have these vectors, each once and ordered by address.
func (p *Plan) owners(q layerQuery, matches []vectors.Match) []Neighbor {
	found := make([]Neighbor, 0, len(matches))
	for i := 0; i < len(matches) && p.spend(lookupWork); i++ {
		if at, ok := segment.FindRef(p.corpus.Parts[q.first:q.end], q.field, matches[i].Ref); ok {
			at.Part += q.first
			found = append(found, Neighbor{at, matches[i].Distance})
		}
	}
	slices.SortFunc(found, func(a, b Neighbor) int { return cmp.Or(ByAddress(a, b), cmp.Compare(a.Distance, b.Distance)) })
	return slices.CompactFunc(found, func(a, b Neighbor) bool { return a.Address == b.Address })
}

// Nearest evaluates the query's KNN clause. The result is ordered by distance, and then by key.
func (p *Plan) Nearest() []Neighbor {
	knn := p.query.KNN
	found := p.searchLayers(knn.Field, knn.Vector, func(q layerQuery) []Neighbor {
		options := vectors.Options{EF: max(knn.EFRuntime, knn.BatchSize), Policy: knn.Policy, Allow: p.allowed(q)}
		// Several vectors may belong to one document, or to a hidden one.
		for k := min(knn.K, q.view.Len()); k > 0 && p.err == nil; {
			if p.hold(min(k, q.view.Len()) * nearestBytes); p.err != nil {
				break
			}
			matches, err := q.Nearest(p.ctx, k, options)
			p.fail(err)
			if found := p.owners(q, matches); len(found) >= knn.K || len(matches) < k || len(matches) == q.view.Len() {
				return found
			}
			k = 3 * len(matches)
		}
		return nil
	})
	slices.SortFunc(found, func(a, b Neighbor) int {
		if a.Distance != b.Distance {
			return cmp.Compare(a.Distance, b.Distance)
		}
		return p.corpus.CompareKeys(a.Address, b.Address)
	})
	return found[:min(max(knn.K, 0), len(found))]
}

// allowed returns the vectors of the documents that pass the filter, or nil if there is no filter.
func (p *Plan) allowed(q layerQuery) *vectors.Set {
	if _, unfiltered := p.root.(*everything); unfiltered {
		return nil
	}
	set := vectors.NewSet(q.view.Limit())
	for part := q.first; part < q.end && p.err == nil; part++ {
		p.Bind(part)
		for _, doc := range p.Matches() {
			value := p.part.Value(q.field, doc)
			for i := range value.Refs() {
				set.Add(value.Ref(i))
			}
		}
	}
	return set
}

// vectorRange searches when it is first bound, so that statistics do not pay for it.
type vectorRange struct {
	listed
	query     *query.VectorRange
	distances [][]float64 // like docs
}

func (r *vectorRange) bind() int {
	if r.docs == nil {
		r.search()
	}
	return r.listed.bind()
}

func (r *vectorRange) search() {
	p := r.plan
	found := p.searchLayers(r.query.Field, r.query.Vector, func(q layerQuery) []Neighbor {
		matches, err := q.Within(p.ctx, r.query.Radius, vectors.Options{Epsilon: r.query.Epsilon})
		p.fail(err)
		return p.owners(q, matches)
	})
	if p.inRanges += len(found); p.inRanges > maxInRanges {
		p.fail(errors.New("the vector ranges of the query match too many documents; use a smaller radius"))
	}
	p.hold(0)
	r.docs, r.distances = make([][]uint32, len(p.corpus.Parts)), make([][]float64, len(p.corpus.Parts))
	for _, n := range found {
		r.docs[n.Part] = append(r.docs[n.Part], n.Doc)
		r.distances[n.Part] = append(r.distances[n.Part], n.Distance)
	}
}

// AppendDistances appends the distances of a match, in the order of Query.Distances. That of a range
// which does not contain the document is NaN.
func (p *Plan) AppendDistances(dst []float64, n Neighbor) []float64 {
	if p.query.KNN != nil {
		dst = append(dst, n.Distance)
	}
	for _, r := range p.ranges {
		if r.query.As == "" {
			continue
		}
		distance := math.NaN()
		if i, ok := slices.BinarySearch(r.docs[n.Part], n.Doc); ok {
			distance = r.distances[n.Part][i]
		}
		dst = append(dst, distance)
	}
	return dst
}
