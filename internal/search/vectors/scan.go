package vectors

import (
	"cmp"
	"context"
	"iter"
	"math/bits"
	"slices"
)

// batchSize is how many vectors a scan reads between two checks of its context.
const batchSize = 256

func batchesOf(lists ...[]Ref) iter.Seq[[]Ref] {
	return func(yield func([]Ref) bool) {
		for _, refs := range lists {
			for batch := range slices.Chunk(refs, batchSize) {
				if !yield(batch) {
					return
				}
			}
		}
	}
}

// allBatches yields every Ref that passes the filter.
func (s *selection) allBatches(yield func([]Ref) bool) {
	words := (s.view.Limit() + 63) / 64
	if s.Allow != nil {
		words = min(words, len(s.Allow.words))
	}
	batch := make([]Ref, 0, batchSize)
	for i := range words {
		word := ^uint64(0)
		if s.Allow != nil {
			word = s.Allow.words[i]
		}
		for ; word != 0; word &= word - 1 {
			batch = append(batch, Ref(64*i+bits.TrailingZeros64(word)))
		}
		if len(batch) > batchSize-64 {
			if !yield(batch) {
				return
			}
			batch = batch[:0]
		}
	}
	yield(batch)
}

// scan selects among Refs, which may repeat and need not be in the view.
func (s *selection) scan(ctx context.Context, batches iter.Seq[[]Ref]) ([]Match, error) {
	for batch := range batches {
		if ctx.Err() != nil {
			break
		}
		s.measure(batch)
		if len(s.matches) > 2*max(s.k, s.trimmed) {
			s.trim()
		}
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	s.trim()
	return s.matches, nil
}

func (s *selection) measure(batch []Ref) {
	var refs [batchSize]Ref
	var vectors [batchSize]vector
	n := 0
	for _, ref := range batch {
		if s.allows(ref) {
			refs[n], vectors[n] = ref, s.store.rows.vector(ref)
			n++
		}
	}
	s.matches = slices.Grow(s.matches, min(n, s.k))
	var distances [batchSize]float64
	s.store.distances(s.target, vectors[:n], distances[:])
	for i, d := range distances[:n] {
		if d <= s.radius {
			s.matches = append(s.matches, Match{refs[i], d})
		}
	}
}

// trim sorts the matches, and drops those that are farther than the k-th.
func (s *selection) trim() {
	slices.SortFunc(s.matches, func(a, b Match) int {
		if a.Distance != b.Distance {
			return cmp.Compare(a.Distance, b.Distance)
		}
		return cmp.Compare(a.Ref, b.Ref)
	})
	s.matches = slices.Compact(s.matches)
	if len(s.matches) >= s.k {
		s.radius = s.matches[s.k-1].Distance
		s.matches = slices.DeleteFunc(s.matches, func(m Match) bool { return m.Distance > s.radius })
	}
	s.trimmed = len(s.matches)
}
