package shard

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"clusternode/internal/search/index"
	"clusternode/internal/search/plan"
	"clusternode/slots"
)

// Round reaches a fixed list of shards that together have every key once. See fanout.Round.
type Round interface {
	Shards() int
	Has(shard int, slot slots.Slot) bool
	AdmitAnswers(admit func(bytes int) error)
	All(service string, payload []byte) ([][]byte, error)
	Each(service string, payloads [][]byte) ([][]byte, error)
}

// Group is the Evaluator that asks shards with messages.
type Group struct {
	plan    *plan.Plan
	version uint64
	round   Round
	options Options

	statistics []byte // of all shards, for the current selection
	budget     budget
	rest       budget       // what the earlier selections have left
	arriving   atomic.Int64 // the bytes of the current phase's answers
	steps      [][]Step
}

// NewGroup returns an Evaluator for one round. The version is that of the plan's definition.
func NewGroup(p *plan.Plan, version uint64, round Round, o Options) *Group {
	g := &Group{plan: p, version: version, round: round, options: o, steps: make([][]Step, round.Shards())}
	g.budget, g.rest = newBudget(p), newBudget(p)
	round.AdmitAnswers(func(bytes int) error { return g.budget.check(g.arriving.Add(int64(bytes))) })
	return g
}

// Select implements Evaluator.
func (g *Group) Select(ctx context.Context, selection int) (Page, error) {
	defer func() { g.rest = g.budget }()
	if g.round.Shards() == 1 {
		answers, err := g.askAll(Question{phase: phaseSelect, selection: selection})
		if err != nil {
			return Page{}, err
		}
		return answers[0].Page, g.check(selection, answers[0].Documents, func(s state) bool {
			return s == loaded || s == changed || !g.plan.Selections[selection].Loads
		})
	}
	if err := g.collectStatistics(selection); err != nil {
		return Page{}, err
	}
	return selectPage(ctx, g, g.plan, selection)
}

// Aggregate implements Evaluator.
func (g *Group) Aggregate(_ context.Context, bestScore float64) (parts [][]byte, partial bool, err error) {
	if err := g.collectStatistics(plan.Main); err != nil {
		return nil, false, err
	}
	answers, err := g.askAll(Question{phase: phaseAggregate, bestScore: bestScore})
	for _, a := range answers {
		parts = append(parts, a.data)
		partial = partial || a.Partial
	}
	return parts, partial, err
}

// TagValues implements Evaluator.
func (g *Group) TagValues(context.Context) ([]string, error) {
	answers, err := g.askAll(Question{phase: phaseTagValues})
	var tags []string
	for _, a := range answers {
		tags = append(tags, a.tags...)
	}
	slices.Sort(tags)
	return slices.Compact(tags), err
}

// Profile implements Evaluator.
func (g *Group) Profile() [][]Step { return g.steps }

func (g *Group) collectStatistics(selection int) error {
	g.statistics = nil
	if g.round.Shards() == 1 || !g.plan.Selections[selection].NeedsStatistics() {
		return nil
	}
	answers, err := g.askAll(Question{phase: phaseStatistics, selection: selection})
	if err != nil {
		return err
	}
	var sum index.Statistics
	for _, a := range answers {
		var part index.Statistics
		if err := part.UnmarshalBinary(a.data); err != nil {
			return err
		}
		sum.Add(&part)
	}
	g.statistics, err = sum.MarshalBinary()
	return err
}

func (g *Group) match(_ context.Context, selection, depth int) (Page, error) {
	answers, err := g.askAll(Question{phase: phaseMatch, selection: selection, depth: depth})
	if err != nil {
		return Page{}, err
	}
	var page Page
	for _, a := range answers {
		page.Total += a.Total
		page.Partial = page.Partial || a.Partial
		page.Documents = append(page.Documents, a.Documents...)
	}
	if err := g.check(selection, page.Documents, func(s state) bool { return s == matched }); err != nil {
		return Page{}, err
	}
	slices.SortFunc(page.Documents, rank(&g.plan.Selections[selection]))
	page.Documents = page.Documents[:min(depth, len(page.Documents))]
	return page, nil
}

func (g *Group) load(_ context.Context, selection int, documents []*Document) error {
	byShard := make([][]*Document, g.round.Shards())
	for _, d := range documents {
		byShard[d.shard] = append(byShard[d.shard], d)
	}
	payloads := make([][]byte, len(byShard))
	for i, wanted := range byShard {
		if wanted != nil {
			payloads[i] = g.encode(Question{phase: phaseLoad, selection: selection, documents: wanted})
		}
	}
	g.arriving.Store(0)
	encoded, err := g.round.Each(QueryService, payloads)
	if err != nil {
		return err
	}
	for i, wanted := range byShard {
		if wanted == nil {
			continue
		}
		var a answer
		if err := g.decode(i, encoded[i], &a); err != nil {
			return err
		}
		if len(a.Documents) != len(wanted) {
			return errMalformed
		}
		for j, d := range wanted {
			*d = *a.Documents[j]
		}
	}
	return g.check(selection, documents, func(s state) bool { return s != matched })
}

// check verifies that documents from other nodes have the shape that the plan expects.
func (g *Group) check(selection int, documents []*Document, expected func(state) bool) error {
	distances := len(g.plan.Selections[selection].Query.Distances())
	for _, d := range documents {
		lacksValues := (d.state == loaded || d.state == changed) && len(d.Values) != len(g.plan.Columns)
		if lacksValues || len(d.Distances) != distances || !expected(d.state) {
			return errMalformed
		}
	}
	return nil
}

func (g *Group) askAll(q Question) ([]answer, error) {
	g.budget = g.rest
	g.arriving.Store(0)
	encoded, err := g.round.All(QueryService, g.encode(q))
	if err != nil {
		return nil, err
	}
	answers := make([]answer, len(encoded))
	for i := range answers {
		if err := g.decode(i, encoded[i], &answers[i]); err != nil {
			return nil, err
		}
	}
	return answers, nil
}

// encode adds to a question what all phases share.
func (g *Group) encode(q Question) []byte {
	q.Index = g.plan.Def.Name
	q.Version = g.version
	q.Command = g.plan.Command
	q.statistics = g.statistics
	q.profile = g.options.Profile
	if !g.options.PartialAt.IsZero() {
		q.partialAfter = max(1, time.Until(g.options.PartialAt))
	}
	return Encode(&q)
}

func (g *Group) decode(shard int, data []byte, a *answer) error {
	if err := g.budget.spend(len(data)); err != nil {
		return err
	}
	if err := Decode(data, a); err != nil {
		return err
	}
	size := len(a.Documents) * documentSize
	for _, d := range a.Documents {
		d.shard = shard
		size += len(d.Values) * valueSize
		for i := range d.Values {
			size += len(d.Values[i].List) * valueSize
		}
	}
	g.steps[shard] = append(g.steps[shard], a.steps...)
	return g.budget.spend(size)
}
