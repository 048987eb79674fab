package aggregate

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"clusternode/internal/search/expr"
	"clusternode/internal/search/schema"
	"clusternode/internal/tenant"
)

// Options are what a plan needs besides its steps.
type Options struct {
	Def    *schema.Definition
	Params map[string]string
	// Provided names the properties that every row starts with, such as distances and __score.
	Provided []string
	// MaxRows limits the rows of the result, and MaxBytes the memory of a stage. 0 means no limit.
	MaxRows  int
	MaxBytes int64
	// MaxGroups limits the groups of each GROUPBY. 0 means no limit.
	MaxGroups int
	Memory    *tenant.QueryMemory // may be nil
}

// InputKind says where the value of an Input comes from.
type InputKind uint8

// The kinds of inputs.
const (
	Provided  InputKind = iota // Options.Provided; these come first, in that order
	Key                        // the document's key
	Field                      // a field of the schema
	Path                       // a hash field or JSON path that is not in the schema
	AllFields                  // LOAD *, as an array of names and values
	Terms                      // expr.MatchedTerms
)

// Input is a value that the pipeline needs from each document.
type Input struct {
	Kind  InputKind
	Name  string
	Field int // the position in the schema of a Field
	// Implicit is set if no LOAD asks for the value.
	Implicit bool
}

// Plan is a pipeline whose properties are resolved to columns. It is immutable.
type Plan struct {
	inputs       []Input
	inputColumns []int
	stages       []stage
	output       *columns
	maxRows      int
	maxBytes     int64
	memory       *tenant.QueryMemory

	// Only a plan of Ordering with windows has these.
	window      *Window
	windowsRows int
}

// Inputs describes the values of the rows that the caller passes in.
func (p *Plan) Inputs() []Input { return p.inputs }

// stage has either a grouping or an arrangement.
type stage struct {
	columns     *columns
	operations  []operation
	filters     bool
	grouping    *grouping
	arrangement *arrangement
	kept        []int // in a plan of Ordering, the columns of the sink's rows; otherwise nil
}

// operation is an APPLY, or a FILTER if its column is noColumn.
type operation struct {
	expression *expr.Expr
	column     int
}

const noColumn = -1

// columns names the values of the rows between two GROUPBY steps.
type columns struct {
	names     []string
	byName    map[string]int
	allFields int // the column of LOAD *, or noColumn
}

func newColumns() *columns { return &columns{byName: map[string]int{}, allFields: noColumn} }

// define returns the column with this name, which it adds if necessary.
func (c *columns) define(name string) (column int, added bool) {
	column, found := c.byName[name]
	if !found {
		column = len(c.names)
		c.byName[name] = column
		c.names = append(c.names, name)
	}
	return column, !found
}

type planner struct {
	Options
	plan    Plan
	stage   stage // the stage that gets the next step
	grouped bool
}

// Plan resolves the steps against a schema.
func (s *Steps) Plan(o Options) (*Plan, error) {
	p := planner{Options: o, plan: Plan{maxRows: o.MaxRows, maxBytes: o.MaxBytes, memory: o.Memory}, stage: stage{columns: newColumns()}}
	for _, name := range o.Provided {
		column, _ := p.stage.columns.define(name)
		p.addInput(Input{Kind: Provided, Name: name}, column)
	}
	for i, step := range s.list {
		if err := step.plan(&p, s.list[i+1:]); err != nil {
			return nil, err
		}
		if len(p.stage.columns.names) > maxProperties {
			return nil, fmt.Errorf("a row can have at most %d properties", maxProperties)
		}
	}
	if len(p.plan.stages) == 0 || len(p.stage.operations) > 0 {
		p.arrange(arrangement{end: math.MaxInt})
	}
	p.plan.output = p.stage.columns
	return &p.plan, nil
}

func (p *planner) addInput(in Input, column int) {
	p.plan.inputs = append(p.plan.inputs, in)
	p.plan.inputColumns = append(p.plan.inputColumns, column)
}

func (p *planner) endStage(next *columns) {
	p.plan.stages = append(p.plan.stages, p.stage)
	p.stage = stage{columns: next}
}

func (p *planner) arrange(a arrangement) {
	p.stage.arrangement = &a
	p.endStage(p.stage.columns)
}

func (p *planner) inputFor(name string) Input {
	if field := p.Def.FieldIndex(name); field >= 0 {
		return Input{Kind: Field, Name: name, Field: field}
	}
	if name == "__key" {
		return Input{Kind: Key, Name: name}
	}
	if name == expr.MatchedTerms {
		return Input{Kind: Terms, Name: name}
	}
	return Input{Kind: Path, Name: name}
}

func (p *planner) load(in Input, as string) int {
	column, added := p.stage.columns.define(as)
	if added {
		p.addInput(in, column)
	}
	return column
}

// resolve returns the column of a property. A field of the schema needs no LOAD.
func (p *planner) resolve(property string) (int, error) {
	name := bare(property)
	if column, ok := p.stage.columns.byName[name]; ok {
		return column, nil
	}
	in := p.inputFor(name)
	switch {
	case p.grouped && in.Kind == Terms:
		return 0, errors.New("matched_terms() cannot follow GROUPBY, because a group is no document")
	case p.grouped:
		return 0, propertyError(name, "not loaded nor in pipeline")
	case in.Kind == Path && p.stage.columns.allFields == noColumn:
		return 0, propertyError(name, "not loaded nor in schema")
	}
	in.Implicit = p.stage.columns.allFields == noColumn
	return p.load(in, name), nil
}

func propertyError(name, problem string) error {
	return fmt.Errorf("%s `%s` %s", "Property", clip(name), problem)
}

func (s loadStep) plan(p *planner, _ []step) error {
	if p.grouped {
		return badArguments("LOAD", "it cannot follow GROUPBY")
	}
	if c := p.stage.columns; s.all && c.allFields == noColumn {
		c.allFields = len(c.names)
		c.names = append(c.names, "*")
		p.addInput(Input{Kind: AllFields}, c.allFields)
	}
	for _, f := range s.fields {
		p.load(p.inputFor(f.name), f.as)
	}
	return nil
}

func (s applyStep) plan(p *planner, _ []step) error {
	e, err := expr.Compile(s.expression, p.resolve, p.Params)
	column, _ := p.stage.columns.define(s.as)
	p.stage.operations = append(p.stage.operations, operation{e, column})
	return err
}

func (s filterStep) plan(p *planner, _ []step) error {
	e, err := expr.Compile(s.expression, p.resolve, p.Params)
	p.stage.operations = append(p.stage.operations, operation{e, noColumn})
	p.stage.filters = true
	return err
}

func (s groupStep) plan(p *planner, _ []step) error {
	g, next := &grouping{most: p.MaxGroups}, newColumns()
	for _, property := range s.properties {
		column, err := p.resolve(property)
		if err != nil {
			return err
		}
		if _, added := next.define(bare(property)); added {
			g.by = append(g.by, column)
		}
	}
	for _, call := range s.reducers {
		r, err := newReducer(call, p.resolve)
		if err != nil {
			return err
		}
		if _, added := next.define(call.as); !added {
			return propertyError(call.as, "specified more than once")
		}
		g.reducers = append(g.reducers, r)
	}
	p.stage.grouping, p.grouped = g, true
	p.endStage(next)
	return nil
}

// defaultSorted is how many rows a final SORTBY keeps without MAX or LIMIT, as in Redis.
const defaultSorted = 10

func (s sortStep) plan(p *planner, later []step) error {
	a := arrangement{end: math.MaxInt}
	for _, property := range s.by {
		column, err := p.resolve(property.name)
		if err != nil {
			return err
		}
		a.by = append(a.by, sortColumn{column, property.descending})
	}
	if len(a.by) == 0 && s.max == 0 {
		return nil
	}
	final := !slices.ContainsFunc(later, func(s step) bool { return is[limitStep](s) || is[groupStep](s) || is[sortStep](s) })
	if s.max > 0 {
		a.end = s.max
	} else if final {
		a.end = defaultSorted
	}
	p.arrange(a)
	return nil
}

// As in Redis, a LIMIT replaces the MAX or LIMIT before it, unless rows are filtered between them.
func (s limitStep) plan(p *planner, _ []step) error {
	stages := p.plan.stages
	if len(stages) > 0 && stages[len(stages)-1].arrangement != nil && !p.stage.filters {
		a := stages[len(stages)-1].arrangement
		a.offset, a.end = s.offset, s.offset+s.count
		return nil
	}
	p.arrange(arrangement{offset: s.offset, end: s.offset + s.count})
	return nil
}

// Property is a named value in a reply.
type Property struct {
	Name  string
	Value expr.Value
}

// Grouped reports whether the rows of the result are groups.
func (p *Plan) Grouped() bool { return p.output != p.stages[0].columns }

// SortKey returns the first value by which a row of the result was last sorted. It is missing without SORTBY.
func (p *Plan) SortKey(row Row) expr.Value {
	for _, s := range slices.Backward(p.stages) {
		if s.grouping != nil {
			break
		}
		if by := s.arrangement.by; len(by) > 0 {
			return row.Values[by[0].column].First()
		}
	}
	return expr.Value{}
}

// Output returns the properties of a row of the result. As in Redis, those of LOAD * come last.
func (p *Plan) Output(row Row) []Property {
	properties := make([]Property, 0, len(row.Values))
	for column, v := range row.Values {
		hidden := column == p.output.allFields || p.output.names[column] == expr.MatchedTerms
		if !hidden && v.Kind != expr.Missing {
			properties = append(properties, Property{p.output.names[column], v})
		}
	}
	if p.output.allFields == noColumn {
		return properties
	}
	for pair := row.Values[p.output.allFields].List; len(pair) >= 2; pair = pair[2:] {
		if _, shadowed := p.output.byName[pair[0].Str]; !shadowed {
			properties = append(properties, Property{pair[0].Str, pair[1]})
		}
	}
	return properties
}
