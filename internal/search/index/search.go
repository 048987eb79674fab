package index

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"unsafe"

	"clusternode/internal/search/index/match"
	"clusternode/internal/search/index/segment"
)

// errStopped ends a search whose visitor wants no more.
var errStopped = errors.New("stopped")

// Statistics returns the view's share of Request.Statistics.
func (v *View) Statistics(ctx context.Context, r *Request) (*Statistics, error) {
	plan, err := match.Compile(ctx, &v.corpus, r.Query, r.options(v.Definition()))
	if err != nil {
		return nil, err
	}
	defer plan.Close()
	statistics := plan.Statistics(r.needsScores() && r.scoresUseStatistics())
	return statistics, plan.Err()
}

// Search counts the matches and returns the first r.Limit. With an error, it returns what it had found.
func (v *View) Search(ctx context.Context, r *Request) (Result, error) {
	if !v.canSort(r) {
		return Result{}, errors.New("the results cannot be sorted by this field")
	}
	s := search{view: v, request: r, scores: r.needsScores(), countOnly: r.Limit <= 0, best: newBest(&v.corpus, r.Sort, max(r.Limit, 0))}
	if err := s.compile(ctx); err != nil {
		return Result{}, err
	}
	defer s.plan.Close()
	s.best.hold = r.HoldHits
	err := s.run(ctx, func(c candidate) (err error) {
		if c.sortKey, err = s.sortKey(c.Neighbor); err == nil {
			s.best.offer(&c)
		}
		return cmp.Or(err, s.best.err)
	})
	if s.best.err != nil {
		return Result{}, s.best.err
	}
	hits := make([]Hit, len(s.best.heap))
	for i := len(hits) - 1; i >= 0; i-- {
		hits[i] = s.hit(s.best.pop())
	}
	return Result{Total: s.total, Hits: hits}, err
}

func (v *View) canSort(r *Request) bool {
	fields, i := v.Definition().Fields, r.Sort.Index
	switch r.Sort.By {
	case ByField:
		return i >= 0 && i < len(fields) && (HasColumn(&fields[i]) || r.LoadText != nil)
	case ByDistance:
		return i >= 0 && i < len(r.Query.Distances())
	}
	return true
}

// Each visits the matches until visit returns false. It ignores Sort and Limit: the order is by distance
// with KNN, and otherwise unspecified. The Hit is reused, but its Key and Distances may be kept.
func (v *View) Each(ctx context.Context, r *Request, visit func(*Hit) bool) error {
	s := search{view: v, request: r, scores: r.Scores, best: newBest(&v.corpus, r.Sort, 0)}
	if err := s.compile(ctx); err != nil {
		return err
	}
	defer s.plan.Close()
	var hit Hit
	err := s.run(ctx, func(c candidate) error {
		hit = s.hit(c)
		hit.view, hit.address = v, c.Address
		if !visit(&hit) {
			return errStopped
		}
		return nil
	})
	if errors.Is(err, errStopped) {
		return nil
	}
	return err
}

// search is one call of Search or Each.
type search struct {
	view              *View
	request           *Request
	scores, countOnly bool

	plan             *match.Plan
	best             best
	total            int
	distances, zeros []float64
}

func (s *search) compile(ctx context.Context) (err error) {
	r := s.request
	if s.plan, err = match.Compile(ctx, &s.view.corpus, r.Query, r.options(s.view.Definition())); err != nil {
		return err
	}
	if r.Statistics != nil {
		s.plan.Use(r.Statistics)
	} else if s.scores && !s.countOnly {
		s.plan.Use(s.plan.Statistics(r.scoresUseStatistics()))
	}
	return nil
}

// run counts all matches, and visits them. Those of a ranked search go directly to s.best instead.
func (s *search) run(ctx context.Context, visit func(candidate) error) error {
	if s.request.Query.KNN != nil {
		return s.runNearest(ctx, visit)
	}
	if s.best.limit > 0 && s.best.sort.By == ByScore && s.request.ScoreOf == nil {
		return s.runRanked()
	}
	for part := 0; part < len(s.view.corpus.Parts) && s.plan.Err() == nil; part++ {
		s.plan.Bind(part)
		docs := s.plan.Matches()
		s.total += len(docs)
		for len(docs) > 0 && !s.countOnly {
			batch := docs[:min(len(docs), s.plan.BatchSize())]
			docs = docs[len(batch):]
			if err := cmp.Or(s.runBatch(ctx, part, batch, visit), ctx.Err()); err != nil {
				return err
			}
		}
	}
	return s.plan.Err()
}

func (s *search) runRanked() error {
	r := newRanking(&s.best)
	for ; r.part < len(s.view.corpus.Parts) && cmp.Or(s.plan.Err(), s.best.err) == nil; r.part++ {
		s.plan.Bind(r.part)
		s.total += s.plan.Top(r)
	}
	r.flush()
	return s.plan.Err()
}

func (s *search) runBatch(ctx context.Context, part int, docs []uint32, visit func(candidate) error) error {
	if skips := s.request.Skips; skips != nil {
		docs = slices.DeleteFunc(docs, func(doc uint32) bool {
			key := s.view.corpus.Parts[part].Key(doc)
			return skips(unsafe.String(unsafe.SliceData(key), len(key)))
		})
	}
	if len(docs) == 0 {
		return nil
	}
	scores, err := s.score(part, docs)
	for i := 0; i < len(docs) && err == nil; i++ {
		if i%128 == 127 && ctx.Err() != nil {
			break
		}
		err = visit(candidate{Neighbor: match.Neighbor{Address: segment.Address{Part: part, Doc: docs[i]}}, score: scores[i]})
	}
	return err
}

func (s *search) runNearest(ctx context.Context, visit func(candidate) error) error {
	neighbors := s.plan.Nearest()
	if err := s.plan.Err(); err != nil {
		return err
	}
	if s.total = len(neighbors); s.countOnly {
		return nil
	}
	scores := map[segment.Address]float64{}
	if s.scores {
		sorted := slices.SortedFunc(slices.Values(neighbors), match.ByAddress)
		for i, n := range sorted {
			if i == 0 || n.Part != sorted[i-1].Part {
				s.plan.Bind(n.Part)
			}
			score, err := s.score(n.Part, []uint32{n.Doc})
			if err != nil {
				return err
			}
			scores[n.Address] = score[0]
		}
	}
	for _, n := range neighbors {
		if err := cmp.Or(visit(candidate{Neighbor: n, score: scores[n.Address]}), ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}

func (s *search) score(part int, docs []uint32) (scores []float64, err error) {
	if !s.scores {
		s.zeros = slices.Grow(s.zeros, len(docs))
		return s.zeros[:len(docs)], nil
	}
	if s.request.ScoreOf == nil {
		scores = s.plan.Scores(docs)
		return scores, s.plan.Err()
	}
	p := s.view.corpus.Parts[part]
	scores = make([]float64, len(docs))
	for i := 0; i < len(docs) && err == nil; i++ {
		scores[i], err = s.request.ScoreOf(string(p.Key(docs[i])), p.Slot(docs[i]))
	}
	return scores, err
}

func (s *search) sortKey(n match.Neighbor) (Scalar, error) {
	switch sort := s.request.Sort; sort.By {
	case ByDistance:
		s.distances = s.plan.AppendDistances(s.distances[:0], n)
		if distance := s.distances[sort.Index]; !math.IsNaN(distance) {
			return Scalar{Kind: Number, Number: distance}, nil
		}
	case ByField:
		if HasColumn(&s.view.Definition().Fields[sort.Index]) {
			return s.view.column(n.Address, sort.Index), nil
		}
		part := s.view.corpus.Parts[n.Part]
		if value, ok, err := s.request.LoadText(string(part.Key(n.Doc)), part.Slot(n.Doc)); ok || err != nil {
			return Scalar{Kind: String, Text: value}, err
		}
	}
	return Scalar{}, nil
}

func (s *search) hit(c candidate) Hit {
	part := s.view.corpus.Parts[c.Part]
	return Hit{
		Key:       string(part.Key(c.Doc)),
		Slot:      part.Slot(c.Doc),
		Digest:    part.Digest(c.Doc),
		Score:     c.score,
		SortKey:   c.sortKey.clone(),
		Distances: s.plan.AppendDistances(nil, c.Neighbor),
	}
}
