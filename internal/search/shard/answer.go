package shard

import (
	"context"
	"slices"
	"strings"
	"time"

	"clusternode/internal/search/index"
	"clusternode/internal/search/indexer"
	"clusternode/internal/search/plan"
	"clusternode/internal/search/request"
)

// Answer performs the question's phase on this node, and returns the encoded answer.
func (q *Question) Answer(ctx context.Context, reader *indexer.Reader) ([]byte, error) {
	p, err := plan.New(q.Command, reader.Definition())
	if err != nil {
		return nil, err
	}
	if !q.fits(p) {
		return nil, errMalformed
	}
	options := Options{Profile: q.profile}
	if q.partialAfter > 0 {
		options.PartialAt = time.Now().Add(q.partialAfter)
	}
	l, err := NewLocal(p, reader, options)
	if err != nil {
		return nil, err
	}
	if len(q.statistics) > 0 {
		l.statistics = &index.Statistics{}
		if err := l.statistics.UnmarshalBinary(q.statistics); err != nil {
			return nil, err
		}
	}
	var a answer
	switch q.phase {
	case phaseStatistics:
		a.data, err = l.encodedStatistics(ctx, q.selection)
	case phaseMatch:
		a.Page, err = l.match(ctx, q.selection, q.depth)
	case phaseLoad:
		a.Documents = q.documents
		err = l.load(ctx, q.selection, a.Documents)
	case phaseSelect:
		a.Page, err = l.Select(ctx, q.selection)
	case phaseAggregate:
		var parts [][]byte
		if parts, a.Partial, err = l.Aggregate(ctx, q.bestScore); err == nil {
			a.data = parts[0]
		}
	case phaseTagValues:
		a.tags, err = l.TagValues(ctx)
	}
	if err != nil {
		return nil, err
	}
	a.steps = l.steps
	return Encode(&a), nil
}

// fits reports whether a coordinator with this plan could have asked the question.
func (q *Question) fits(p *plan.Plan) bool {
	// The user's permission has been checked only for the prefixes of the index.
	for _, d := range q.documents {
		if !slices.ContainsFunc(p.Def.Prefixes, func(prefix string) bool { return strings.HasPrefix(d.Key, prefix) }) {
			return false
		}
	}
	switch q.phase {
	case phaseTagValues:
		return p.Kind == request.KindTagValues
	case phaseAggregate:
		return p.Kind == request.KindAggregate
	}
	return q.selection < len(p.Selections)
}

func (l *Local) encodedStatistics(ctx context.Context, selection int) ([]byte, error) {
	start := time.Now()
	r := l.plan.Selections[selection].Request
	r.HoldPlan = l.plan.Memory.UseOnce
	statistics, err := l.reader.View().Statistics(ctx, &r)
	if err != nil {
		return nil, err
	}
	l.record("Statistics", start, len(statistics.Frequencies))
	return statistics.MarshalBinary()
}
