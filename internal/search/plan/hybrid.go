package plan

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/search/aggregate"
	"clusternode/internal/search/index"
	"clusternode/internal/search/query"
	"clusternode/internal/search/request"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/vectors"
)

// Combined is the Index of the Fused column with the combined score. Those with the scores of the
// two clauses have Main and Similar.
const Combined = 2

func (p *Plan) hybrid() error {
	r, err := request.ParseHybrid(p.Args)
	if err != nil {
		return err
	}
	p.Hybrid = r
	p.Cursor = r.Cursor
	p.Dialect = max(p.Dialect, 2)
	s, err := p.selectMain(&r.Common)
	if err != nil {
		return err
	}
	if usesVectors(s.Query) {
		return errVectorsIn("SEARCH")
	}
	s.Scores = true
	s.UnscoredTags = true // as in Redis, tags only filter here
	s.Count = r.Combine.Window
	q, err := p.similarityQuery(&r.Similarity)
	if err != nil {
		return err
	}
	p.Selections = append(p.Selections, Selection{
		Request: index.Request{Query: q, Sort: index.Sort{By: index.ByDistance}, MaxExpansions: p.MaxExpansions},
		Count:   r.Combine.Window,
	})

	var provided []Column
	if loaded := r.Loaded; loaded == nil || slices.Contains(loaded, "*") { // after LOAD *, it is only for the steps
		provided = append(provided, Column{Origin: Key, Name: keyName})
	}
	for i, name := range []string{Main: r.TextScoreAs, Similar: r.Similarity.ScoreAs, Combined: cmp.Or(r.Combine.ScoreAs, scoreName)} {
		if name != "" {
			provided = append(provided, Column{Origin: Fused, Name: name, Index: i})
		}
	}
	return p.addPipeline(&r.Steps, r.Params, provided)
}

// Presenter returns a function that removes the properties of a row that are only for the steps of the
// pipeline, and puts the others in Redis' order. FT.HYBRID returns the key and the score first, unless LOAD
// says what to return.
func (p *Plan) Presenter() func(row []aggregate.Property) []aggregate.Property {
	if p.Hybrid == nil || p.Pipeline.Grouped() {
		return func(row []aggregate.Property) []aggregate.Property { return row }
	}
	listed := p.Hybrid.Loaded
	if listed == nil {
		listed = []string{keyName, scoreName}
	}
	rank := map[string]int{} // negative for a listed name
	for i, name := range slices.Backward(listed) {
		rank[name] = i - len(listed)
	}
	hidden := map[string]bool{
		keyName:   rank[keyName] == 0 && rank["*"] != 0,
		scoreName: rank[scoreName] == 0 && p.Hybrid.Combine.ScoreAs == "",
	}
	return func(row []aggregate.Property) []aggregate.Property {
		row = slices.DeleteFunc(row, func(property aggregate.Property) bool { return hidden[property.Name] })
		slices.SortStableFunc(row, func(a, b aggregate.Property) int { return rank[a.Name] - rank[b.Name] })
		return row
	}
}

func (p *Plan) similarityQuery(v *request.Similarity) (*query.Query, error) {
	field := p.Def.FieldIndex(v.Field)
	if field < 0 || p.Def.Fields[field].Type != schema.Vector {
		return nil, fmt.Errorf("VSIM needs a VECTOR field, and `%.128s` is not one", v.Field)
	}
	options := p.Def.Fields[field].Vector
	vector := []byte(v.Vector)
	if name, isParameter := strings.CutPrefix(v.Vector, "$"); isParameter {
		value, found := p.Hybrid.Params[name]
		if !found {
			return nil, fmt.Errorf("No such parameter `%.128s`", name) //lint:ignore ST1005 Redis' words
		}
		vector = []byte(value)
	}
	if err := vectors.Check(options, vector); err != nil {
		return nil, err
	}
	q, err := query.Parse(v.Filter, p.Def, query.Options{Dialect: p.Dialect, Params: p.Hybrid.Params, MinPrefix: p.MinPrefix})
	if err != nil {
		return nil, err
	}
	const distance = "vector_distance"
	switch {
	case usesVectors(q):
		return nil, errVectorsIn("VSIM FILTER")
	case v.K > 0:
		q.KNN = &query.KNN{Field: field, Vector: vector, K: v.K, EFRuntime: v.EFRuntime, Policy: v.Policy, BatchSize: v.BatchSize, As: distance}
	case v.Policy != query.Automatic || v.BatchSize > 0:
		return nil, errors.New("POLICY and BATCH_SIZE are not supported with RANGE")
	default:
		restrict(q, &query.VectorRange{Field: field, Vector: vector, Radius: v.Radius, Epsilon: v.Epsilon, As: distance})
	}
	return q, nil
}

func errVectorsIn(clause string) error {
	return fmt.Errorf("%s are not allowed in FT.HYBRID %s", "Vector expressions", clause)
}

// usesVectors reports whether a query has KNN or a vector range.
func usesVectors(q *query.Query) bool {
	found := q.KNN != nil
	query.Walk(q.Root, func(n query.Node) {
		_, isRange := n.(*query.VectorRange)
		found = found || isRange
	})
	return found
}
