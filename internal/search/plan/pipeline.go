package plan

import (
	"errors"

	"clusternode/internal/search/aggregate"
	"clusternode/internal/search/highlight"
	"clusternode/internal/search/index"
	"clusternode/internal/search/request"
	"clusternode/internal/search/schema"
)

// The properties with a document's key and score.
const (
	keyName   = "__key"
	scoreName = "__score"
)

func (p *Plan) aggregate() error {
	r, err := request.ParseAggregate(p.Args)
	if err != nil {
		return err
	}
	p.Cursor = r.Cursor
	s, err := p.selectMain(&r.Common)
	if err != nil {
		return err
	}
	if p.Expand && p.Cursor != nil {
		return errors.New("FORMAT EXPAND is not supported with WITHCURSOR")
	}
	p.SortKeys = r.WithSortKeys
	if p.SortKeys && p.Cursor != nil {
		return errors.New("WITHSORTKEYS is not supported with WITHCURSOR")
	}
	s.Scores = r.AddScores
	s.Sort.By = index.ByKey
	if s.Query.KNN != nil {
		s.Sort.By = index.ByDistance
		s.Count = s.Query.KNN.K
	}
	var provided []Column
	for i, name := range s.Query.Distances() {
		provided = append(provided, Column{Origin: Distance, Name: name, Index: i})
	}
	if r.AddScores {
		provided = append(provided, Column{Origin: Score, Name: scoreName})
	}
	return p.addPipeline(&r.Steps, r.Params, provided)
}

// addPipeline plans the steps, and adds a column for each of their inputs.
func (p *Plan) addPipeline(steps *aggregate.Steps, params map[string]string, provided []Column) (err error) {
	options := aggregate.Options{Def: p.Def, Params: params, MaxRows: p.MaxRows, MaxGroups: p.MaxGroups, MaxBytes: p.MaxBytes, Memory: p.Memory}
	for _, column := range provided {
		options.Provided = append(options.Provided, column.Name)
	}
	if p.Pipeline, err = steps.Plan(options); err != nil {
		return err
	}
	p.Columns = provided
	for _, input := range p.Pipeline.Inputs()[len(provided):] {
		p.Columns = append(p.Columns, p.columnFor(input, provided))
	}
	return nil
}

func (p *Plan) columnFor(input aggregate.Input, provided []Column) Column {
	switch {
	case input.Kind == aggregate.Key:
		return Column{Origin: Key}
	case input.Kind == aggregate.Terms:
		p.addMatchers()
		return Column{Origin: Terms}
	case input.Kind == aggregate.AllFields:
		return Column{Origin: AllFields}
	case input.Kind == aggregate.Field && p.indexHas(input):
		return Column{Origin: Indexed, Identifier: input.Name, Index: input.Field}
	}
	for _, column := range provided { // LOAD can give them another name
		if column.Name == input.Name {
			return column
		}
	}
	isSortKey := input.Kind == aggregate.Field && input.Implicit && p.Def.Fields[input.Field].Sortable
	return Column{Origin: Value, Identifier: input.Name, Index: input.Field, Bare: isSortKey}
}

func (p *Plan) addMatchers() {
	newStyle := p.styleMaker(&p.Selections[Main])
	p.Matchers = make([]*highlight.Style, len(p.Def.Fields))
	for i, field := range p.Def.Fields {
		if field.Type == schema.Text && !field.NoIndex {
			p.Matchers[i] = newStyle(i)
		}
	}
}

// indexHas reports whether the index has the value of a field in the form that an input needs. LOAD
// asks for the stored value. Without it, a SORTABLE field has its sort key, as in Redis.
func (p *Plan) indexHas(input aggregate.Input) bool {
	field := &p.Def.Fields[input.Field]
	if !index.HasColumn(field) || field.Type == schema.Geo || p.MultiValues() {
		return false
	}
	if input.Implicit && field.Sortable {
		return true
	}
	return p.Def.On == schema.Hash && !folded(field)
}

// MultiValues reports whether the JSON values of a pipeline have the kind expr.Matches.
func (p *Plan) MultiValues() bool {
	return p.Def.On == schema.JSON && (p.Expand || p.AllMatches && p.Dialect >= multiValueDialect)
}

// folded reports whether the sort keys of a field are in lower case.
func folded(field *schema.Field) bool {
	return field.Type != schema.Numeric && field.Sortable && !field.Unnormalized && !field.CaseSensitive
}
