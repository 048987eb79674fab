package shard

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"clusternode/internal/search/expr"
	"clusternode/internal/search/index"
	"clusternode/internal/search/plan"
	"clusternode/internal/search/query"
	"clusternode/internal/search/source"
)

// explainScore answers EXPLAINSCORE with a heading, and the score of each matching clause on its own.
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
	r.Sort = index.Sort{By: index.ByScore}
	view := l.reader.View().Only([]*index.Document{document})
	defer view.Release()
	var lines []expr.Value
	for _, clause := range appendClauses(nil, r.Query.Root, 1) {
		r.Query = &query.Query{Root: clause.Child}
		result, err := view.Search(ctx, r)
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return expr.Value{}, err
		}
		if len(result.Hits) > 0 && result.Hits[0].Score != 0 {
			lines = append(lines, expr.Str(fmt.Sprintf("%s: %.6g * weight %g", l.describe(clause.Child), result.Hits[0].Score, clause.Weight)))
		}
	}
	heading := fmt.Sprintf("%v of each clause, with the document score %g", r.Scorer, document.Score)
	explanation := expr.List([]expr.Value{expr.Str(heading), expr.List(lines)})
	return explanation, l.budget.spend(int(explanation.Size()))
}

// appendClauses appends the leaves of a query that can have a score, with their total weights.
func appendClauses(clauses []query.Weighted, n query.Node, weight float64) []query.Weighted {
	switch n := n.(type) {
	case *query.Not:
	case *query.Weighted:
		return appendClauses(clauses, n.Child, weight*n.Weight)
	case *query.And, *query.Or, *query.Optional:
		for _, child := range query.Children(n) {
			clauses = appendClauses(clauses, child, weight)
		}
	default:
		return append(clauses, query.Weighted{Child: n, Weight: weight})
	}
	return clauses
}

// describe prints a leaf on one line, without stems.
func (l *Local) describe(leaf query.Node) string {
	if term, ok := leaf.(*query.Term); ok {
		leaf = &query.Term{Fields: term.Fields, Word: term.Word, Verbatim: true}
	}
	text := query.Explain(&query.Query{Root: leaf}, l.plan.Def, func(word string) string { return word })
	return strings.Join(strings.Fields(text), " ")
}
