package shard

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"clusternode/internal/search/expr"
	"clusternode/internal/search/plan"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/source"
)

func (l *Local) load(ctx context.Context, selection int, documents []*Document) error {
	defer l.record("Loader", time.Now(), len(documents))
	width := len(l.plan.Columns)
	if err := l.budget.spend(len(documents) * rowSize(l.plan)); err != nil {
		return err
	}
	values := make([]expr.Value, len(documents)*width)
	for i, d := range documents {
		d.Values = values[i*width:][:width:width]
		if err := l.loadDocument(ctx, selection, d); err != nil {
			return err
		}
	}
	return nil
}

// loadDocument sets the state of a document, and its stored values unless it is gone.
func (l *Local) loadDocument(ctx context.Context, selection int, d *Document) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	d.state = gone
	record, err := l.reader.Load(ctx, d.Key, d.Slot)
	if record == nil {
		return err
	}
	if d.state, err = l.verify(ctx, selection, &d.Hit, record); d.state == gone {
		return err
	}
	for i, column := range l.plan.Columns {
		if !column.Stored() {
			continue
		}
		if d.Values[i], err = l.storedValue(ctx, record, i); err != nil {
			return err
		}
		if err := cmp.Or(ctx.Err(), l.budget.spend(len(column.Name)+contentSize(column, d.Values[i]))); err != nil {
			return err
		}
	}
	return record.Err()
}

func (l *Local) storedValue(ctx context.Context, record *source.Record, i int) (expr.Value, error) {
	switch column := &l.plan.Columns[i]; column.Origin {
	case plan.Text:
		get := record.Get
		if l.plan.Search.Return != nil {
			get = record.Returned
		}
		if value, ok := get(l.selectors[i], l.plan.Dialect); ok {
			return l.formatted(ctx, column.Name, value)
		}
	case plan.Value:
		if l.plan.MultiValues() {
			value := record.Matches(l.selectors[i], column.Bare)
			if !column.Bare || value.Kind == expr.Matches {
				return value, nil
			}
			sortKey, err := record.Column(column.Index)
			return scalarValue(sortKey), err
		}
		return record.Value(l.selectors[i], l.plan.Dialect), nil
	case plan.Indexed:
		value, err := record.Column(column.Index)
		return scalarValue(value), err
	case plan.AllFields:
		return l.allFields(ctx, record)
	case plan.Explanation:
		return l.explainScore(ctx, record)
	case plan.Terms:
		return l.matchedTerms(ctx, record)
	case plan.Payload:
		if payload, ok := record.Payload(); ok {
			return expr.Str(string(payload)), nil
		}
	}
	return expr.Value{}, nil
}

// matchedTerms returns the words of a document that the query selects, in the order of the schema and the text.
func (l *Local) matchedTerms(ctx context.Context, record *source.Record) (expr.Value, error) {
	doc, err := record.Document()
	if doc == nil {
		return expr.Value{}, err
	}
	var terms []string
	for field, matcher := range l.plan.Matchers {
		if matcher == nil {
			continue
		}
		for _, value := range doc.Values[field].Strings {
			if terms, err = matcher.AppendMatches(ctx, terms, expr.MaxMatchedTerms, value, l.budget.left); err != nil {
				return expr.Value{}, err
			}
		}
	}
	if terms == nil {
		return expr.Value{}, nil
	}
	list := make([]expr.Value, len(terms))
	for i, term := range terms {
		list[i] = expr.Str(term)
	}
	return expr.List(list), nil
}

func (l *Local) formatted(ctx context.Context, name string, value []byte) (expr.Value, error) {
	if style := l.plan.Styles[name]; style != nil {
		text, err := style.Format(ctx, value, l.budget.left)
		return expr.Str(text), err
	}
	if err := l.budget.check(int64(len(value))); err != nil {
		return expr.Value{}, err
	}
	return expr.Str(string(value)), nil
}

// allFields returns the names and values of a key, which share one allocation.
func (l *Local) allFields(ctx context.Context, record *source.Record) (expr.Value, error) {
	var text strings.Builder
	var list []expr.Value
	each := record.All
	if l.plan.Pipeline == nil {
		each = record.Shown
	}
	if l.plan.Def.On == schema.Hash { // JSON has one field, which is costly to produce
		count, size := 0, 0
		each(l.plan.Dialect, func(name, value []byte) {
			count += 2
			size += len(name) + len(value)
		})
		if err := l.budget.check(int64(size + count*valueSize)); err != nil {
			return expr.Value{}, err
		}
		text.Grow(size)
		list = slices.Grow(list, count)
	}
	each(l.plan.Dialect, func(name, value []byte) {
		at := text.Len()
		text.Write(name)
		text.Write(value)
		pair := text.String()[at:]
		list = append(list, expr.Str(pair[:len(name)]), expr.Str(pair[len(name):]))
	})
	for i := 0; i < len(list); i += 2 {
		if name := list[i].Str; l.plan.Styles[name] != nil {
			var err error
			if list[i+1], err = l.formatted(ctx, name, []byte(list[i+1].Str)); err != nil {
				return expr.Value{}, err
			}
		}
		if err := l.budget.spend(2*valueSize + len(list[i].Str) + len(list[i+1].Str)); err != nil {
			return expr.Value{}, err
		}
	}
	return expr.List(list), nil
}
