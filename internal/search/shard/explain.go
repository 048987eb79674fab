package shard

import (
	"context"

	"clusternode/internal/search/expr"
	"clusternode/internal/search/index"
	"clusternode/internal/search/plan"
	"clusternode/internal/search/source"
)

// explainScore answers EXPLAINSCORE in a private index of the document.
func (l *Local) explainScore(ctx context.Context, record *source.Record) (expr.Value, error) {
	if l.plan.Selections[plan.Main].Hamming != nil {
		return expr.Str("HAMMING: 1 / (1 + distance), or 0 without two payloads of the same length"), nil
	}
	document, err := record.Document()
	if document == nil {
		return expr.Value{}, err
	}
	r, err := l.privateRequest(ctx, plan.Main, record)
	if err != nil {
		return expr.Value{}, err
	}
	view := l.reader.View().Only([]*index.Document{document})
	defer view.Release()
	steps, err := view.Explain(ctx, r, document.Key)
	if err != nil {
		return expr.Value{}, err
	}
	explanation := explanationValue(steps)
	return explanation, l.budget.spend(int(explanation.Size()))
}

// explanationValue returns the text of a step, or a pair of its text and the steps that it combines.
func explanationValue(e index.Explanation) expr.Value {
	if len(e.Steps) == 0 {
		return expr.Str(e.Text)
	}
	steps := make([]expr.Value, len(e.Steps))
	for i, step := range e.Steps {
		steps[i] = explanationValue(step)
	}
	return expr.List([]expr.Value{expr.Str(e.Text), expr.List(steps)})
}
