package shard

import (
	"context"
	"errors"
	"math/bits"
	"time"

	"clusternode/internal/search/index"
	"clusternode/internal/search/indexer"
	"clusternode/internal/search/plan"
	"clusternode/internal/search/source"
	"clusternode/internal/sys/cpus"
	"clusternode/slots"
)

// An Evaluator evaluates a plan on all documents of its index.
type Evaluator interface {
	// Select returns the documents of one of the plan's selections.
	Select(ctx context.Context, selection int) (Page, error)
	// Aggregate runs each shard's part of the pipeline. A normalized plan needs the best score.
	Aggregate(ctx context.Context, bestScore float64) (parts [][]byte, partial bool, err error)
	// Load loads documents of the selection Main, wherever they are now.
	Load(ctx context.Context, documents []*Document) error
	// TagValues returns the tags of the plan's TagField in ascending order.
	TagValues(ctx context.Context) ([]string, error)
	// Profile returns the steps that each shard has taken, if Options.Profile is set.
	Profile() [][]Step
}

// Options apply to one evaluation.
type Options struct {
	// PartialAt, if not zero, is when matching ends with the documents that it has found.
	PartialAt time.Time
	Profile   bool
}

// Step is a piece of a shard's work, for FT.PROFILE.
type Step struct {
	Type    string
	Time    time.Duration
	Results int
}

// Local is the Evaluator for the documents on this node.
type Local struct {
	plan    *plan.Plan
	reader  *indexer.Reader
	options Options

	selectors []source.Selector // by column
	// statistics are those of all shards for the current selection. Nil means this shard's.
	statistics *index.Statistics
	// ownHits is set if the documents to load were matched in the reader's view.
	ownHits bool
	budget  budget
	rest    budget // what the earlier selections have left
	steps   []Step
}

// NewLocal returns an Evaluator that is valid until the reader is closed.
func NewLocal(p *plan.Plan, reader *indexer.Reader, o Options) (*Local, error) {
	l := &Local{plan: p, reader: reader, options: o, budget: newBudget(p), rest: newBudget(p)}
	l.selectors = make([]source.Selector, len(p.Columns))
	var used []source.Selector
	wholeKeys := false
	for i, column := range p.Columns {
		switch column.Origin {
		case plan.AllFields, plan.Terms:
			wholeKeys = true
		case plan.Text, plan.Value, plan.Indexed:
			var err error
			if l.selectors[i], err = reader.Source().Select(column.Identifier); err != nil {
				return nil, err
			}
			used = append(used, l.selectors[i])
		}
	}
	if used != nil && !wholeKeys {
		reader.LoadOnly(used...)
	}
	return l, nil
}

// Select implements Evaluator.
func (l *Local) Select(ctx context.Context, selection int) (Page, error) {
	l.statistics = nil
	defer func() { l.rest = l.budget }()
	return selectPage(ctx, l, l.plan, selection)
}

// TagValues implements Evaluator.
func (l *Local) TagValues(ctx context.Context) ([]string, error) {
	return l.reader.View().TagValues(ctx, l.plan.TagField, l.budget.spend)
}

// Profile implements Evaluator.
func (l *Local) Profile() [][]Step { return [][]Step{l.steps} }

func (l *Local) record(step string, start time.Time, results int) {
	if l.options.Profile {
		l.steps = append(l.steps, Step{step, time.Since(start), results})
	}
}

func (l *Local) match(ctx context.Context, selection, depth int) (Page, error) {
	start := time.Now()
	l.ownHits = true
	l.budget = l.rest
	r, err := l.request(ctx, selection, l.reader.Load)
	if err != nil {
		return Page{}, err
	}
	r.Limit, r.HoldHits = depth, l.budget.spend
	if r.Query.KNN != nil && r.Query.KNN.K != depth {
		r.Query = new(*r.Query)
		r.Query.KNN = new(*r.Query.KNN)
		r.Query.KNN.K = depth
	}
	var result index.Result
	partial, err := l.untilPartial(ctx, func(ctx context.Context) (err error) {
		result, err = l.reader.View().Search(ctx, r)
		return err
	})
	if err != nil {
		return Page{}, err
	}
	l.budget = l.rest // the documents replace the index's candidates
	size := len(result.Hits) * documentSize
	for i := range result.Hits {
		size += len(result.Hits[i].Key) + len(result.Hits[i].SortKey.Text)
	}
	if err := l.budget.spend(size); err != nil {
		return Page{}, err
	}
	documents := make([]Document, len(result.Hits))
	page := Page{Total: result.Total, Partial: partial, Documents: make([]*Document, len(documents))}
	for i := range documents {
		documents[i].Hit = result.Hits[i]
		page.Documents[i] = &documents[i]
	}
	l.record("Index", start, page.Total)
	return page, nil
}

// untilPartial runs match, and reports whether Options.PartialAt ended it.
func (l *Local) untilPartial(ctx context.Context, match func(context.Context) error) (partial bool, err error) {
	if l.options.PartialAt.IsZero() {
		return false, match(ctx)
	}
	limited, cancel := context.WithDeadline(ctx, l.options.PartialAt)
	defer cancel()
	err = match(cpus.PaceLike(ctx, limited))
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		return true, nil
	}
	return false, err
}

type loadFunc func(ctx context.Context, key string, slot slots.Slot) (*source.Record, error)

// request prepares a selection for the index, which calls load for the values that it lacks.
func (l *Local) request(ctx context.Context, selection int, load loadFunc) (*index.Request, error) {
	s := &l.plan.Selections[selection]
	r := s.Request
	r.Statistics, r.HoldPlan = l.statistics, l.plan.Memory.UseOnce
	if r.Sort.By == index.ByField && !index.HasColumn(&l.plan.Def.Fields[r.Sort.Index]) {
		selector, err := l.reader.Source().Select(l.plan.Def.Fields[r.Sort.Index].Name)
		if err != nil {
			return nil, err
		}
		r.LoadText = func(key string, slot slots.Slot) (string, bool, error) {
			record, err := load(ctx, key, slot)
			if record == nil {
				return "", false, err
			}
			value, ok := record.Get(selector, firstValue)
			return string(value), ok, record.Err()
		}
	}
	if s.Hamming != nil {
		r.ScoreOf = func(key string, slot slots.Slot) (float64, error) {
			record, err := load(ctx, key, slot)
			if record == nil {
				return 0, err
			}
			payload, _ := record.Payload()
			return hammingScore(payload, *s.Hamming), nil
		}
	}
	return &r, nil
}

// firstValue is a dialect in which a JSON path yields only its first value.
const firstValue = 2

func hammingScore(a []byte, b string) float64 {
	if len(a) == 0 || len(a) != len(b) {
		return 0
	}
	distance := 0
	for i := range a {
		distance += bits.OnesCount8(a[i] ^ b[i])
	}
	return 1 / float64(1+distance)
}
