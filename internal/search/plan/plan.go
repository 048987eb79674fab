package plan

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"clusternode/internal/search/aggregate"
	"clusternode/internal/search/expr"
	"clusternode/internal/search/highlight"
	"clusternode/internal/search/index"
	"clusternode/internal/search/query"
	"clusternode/internal/search/request"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/text"
	"clusternode/internal/tenant"
)

// Command is a query command with the coordinator's defaults and limits.
type Command struct {
	Kind request.Kind
	Args [][]byte // after the index
	// RESP2 is set only on the coordinator, because no shard needs the client's protocol.
	RESP2 bool

	Dialect                  int
	Scorer                   string
	MinPrefix, MaxExpansions int
	MaxResults, MaxRows      int
	MaxBytes                 int64
	Memory                   *tenant.QueryMemory // may be nil

	// Release 0.4.0 lacks the following fields. With their zero values, a plan is the same as in that release.

	// AllMatches makes a pipeline show all matches of a JSON path from dialect 3 on.
	AllMatches bool
	// ScoresTags lets tags add to scores.
	ScoresTags bool
	// TanhFactor is the default for BM25STD.TANH, or 0 for 4. MaxGroups limits each GROUPBY, unless it is 0.
	TanhFactor, MaxGroups int
	// ResultBytes, if not 0, lowers the MaxBytes of the shards.
	ResultBytes int64
	// Ordering, if set, asks only for the references of the rows. See Plan.CanDefer.
	Ordering *aggregate.Window
}

// Plan says how to answer a command. It is for one goroutine.
type Plan struct {
	Command
	Def     *schema.Definition
	Timeout *time.Duration // nil means the default
	Expand  bool           // FORMAT EXPAND

	// Selections are at the positions Main and Similar. If Normalized is set, the last one selects
	// the document by whose score those of Main are divided.
	Selections []Selection
	Normalized bool
	Columns    []Column

	Search *request.Search
	// Styles format TEXT fields by their name in the reply.
	Styles map[string]*highlight.Style
	// Matchers find the words for the origin Terms. They are nil except at the positions of indexed TEXT fields.
	Matchers []*highlight.Style

	Pipeline *aggregate.Plan
	// SortKeys is WITHSORTKEYS in FT.AGGREGATE.
	SortKeys bool
	Cursor   *request.WithCursor
	Hybrid   *request.Hybrid

	TagField int // for FT.TAGVALS
}

// Positions in Plan.Selections.
const (
	Main    = 0
	Similar = 1 // the VSIM clause of FT.HYBRID
)

// Selection is a range of the documents that match a query.
type Selection struct {
	index.Request
	Offset, Count int
	// Loads says whether the keys of the documents must be read.
	Loads bool
	// Hamming is the payload with which the scorer HAMMING compares, or nil for other scorers.
	Hamming *string
}

// Origin says where the value of a column comes from.
type Origin uint8

// The origins. Those from Text on need the content of the key.
const (
	Key       Origin = iota
	Score            // of the selection Main
	Distance         // Index is a position in the query's distances
	Fused            // a score of FT.HYBRID
	Text             // a field as FT.SEARCH returns it
	Value            // a field as a pipeline sees it
	Indexed          // a Value that the index has too; Index is the field
	AllFields        // a list of names and values
	Payload
	Explanation // of the score
	Terms       // the words that match the query of Main
)

// Column is a value that is needed from each document.
type Column struct {
	Origin     Origin
	Name       string
	Identifier string // an attribute, a hash field or a JSON path
	Index      int
	// Bare makes a single JSON value appear as the sort key of the field Index, without the array of dialect 3.
	Bare bool
}

// Stored reports whether the value comes from the key.
func (c Column) Stored() bool { return c.Origin >= Text }

// OfHit returns the value of a column that is not stored.
func (c *Column) OfHit(hit *index.Hit) expr.Value {
	switch {
	case c.Origin == Key:
		return expr.Str(hit.Key)
	case c.Origin == Score:
		return expr.Num(hit.Score)
	case c.Origin == Distance && !math.IsNaN(hit.Distances[c.Index]):
		return expr.Num(hit.Distances[c.Index])
	}
	return expr.Value{}
}

// New makes the plan for a command.
func New(c Command, def *schema.Definition) (*Plan, error) {
	p := &Plan{Command: c, Def: def}
	var err error
	switch c.Kind {
	case request.KindSearch:
		err = p.search()
	case request.KindAggregate:
		err = p.aggregate()
	case request.KindHybrid:
		err = p.hybrid()
	case request.KindTagValues:
		err = p.tagValues()
	default:
		err = errors.New("unknown kind of query")
	}
	if err == nil && c.Ordering != nil {
		err = p.orderOnly()
	}
	if err != nil {
		return nil, err
	}
	p.AllMatches = p.AllMatches && p.Pipeline != nil && p.MultiValues() // otherwise the shards need not know
	for i := range p.Selections {
		p.Selections[i].Loads = slices.ContainsFunc(p.Columns, Column.Stored)
	}
	p.Normalized = p.Normalized && p.Selections[Main].Scores
	if p.Normalized {
		best := Selection{Request: p.Selections[Main].Request, Count: 1}
		best.Sort = index.Sort{By: index.ByScore}
		p.Selections = append(p.Selections, best)
	}
	return p, nil
}

// ColumnOf returns the position of the first column with an origin, or -1.
func (p *Plan) ColumnOf(origin Origin) int {
	return slices.IndexFunc(p.Columns, func(c Column) bool { return c.Origin == origin })
}

// Normalize returns a score of BM25STD.NORM, given the best score of BM25STD. A document that has
// changed since may be better still.
func Normalize(score, best float64) float64 {
	if best <= 0 {
		return 0
	}
	return min(1, score/best)
}

// ExplainNormalization replaces the last step of EXPLAINSCORE among the values of a document, if they have one.
func (p *Plan) ExplainNormalization(values []expr.Value, score, best float64) {
	if i := p.ColumnOf(Explanation); i >= 0 && len(values[i].List) == 2 {
		text := fmt.Sprintf("Final BM25STD.NORM: %.2f = Original Score: %.2f / Max Score: %.2f", Normalize(score, best), score, best)
		values[i] = expr.List([]expr.Value{expr.Str(text), values[i].List[1]})
	}
}

// selectMain adds the selection Main, without its order and range.
func (p *Plan) selectMain(r *request.Common) (*Selection, error) {
	p.Timeout = r.Timeout
	p.Dialect = cmp.Or(r.Dialect, p.Dialect)
	if r.Expand {
		if err := p.expand(r); err != nil {
			return nil, err
		}
	}
	if r.Language != "" && !text.KnownLanguage(r.Language) {
		return nil, fmt.Errorf("LANGUAGE %s is not supported", r.Language)
	}
	q, err := query.Parse(r.Query, p.Def, query.Options{
		Dialect: p.Dialect, Params: r.Params, MinPrefix: p.MinPrefix, InFields: r.InFields,
		Verbatim: r.Verbatim, NoStopWords: r.NoStopWords, InOrder: r.InOrder, Slop: r.Slop,
	})
	if err != nil {
		return nil, err
	}
	if r.InKeys != nil {
		restrict(q, &query.Keys{Keys: r.InKeys})
	}
	s := Selection{Request: index.Request{
		Query: q, Language: cmp.Or(r.Language, p.Def.Language),
		TanhFactor: float64(cmp.Or(r.TanhFactor, p.TanhFactor)), MaxExpansions: p.MaxExpansions,
	}}
	s.UnscoredTags = !p.ScoresTags || !ranksByTags(p.Def, q)
	switch name := cmp.Or(r.Scorer, p.Scorer); name {
	case "BM25STD.NORM":
		p.Normalized = true
	case "HAMMING":
		s.Hamming = &r.Payload
	default:
		var known bool
		if s.Scorer, known = index.ParseScorer(name); !known {
			return nil, fmt.Errorf("SCORER %s is not supported", name)
		}
	}
	p.Selections = append(p.Selections, s)
	return &p.Selections[Main], nil
}

// ranksByTags is false for an index without TEXT fields, whose documents Redis does not rank, unless the query
// asks for a ranking. That saves such queries the statistics of all shards.
func ranksByTags(def *schema.Definition, q *query.Query) bool {
	ranks := slices.ContainsFunc(def.Fields, func(f schema.Field) bool { return f.Type == schema.Text })
	query.Walk(q.Root, func(n query.Node) {
		switch n.(type) {
		case *query.Optional, *query.Weighted:
			ranks = true
		}
	})
	return ranks
}

// multiValueDialect is the first dialect in which a JSON path yields all its values.
const multiValueDialect = 3

// expand applies FORMAT EXPAND, which implies dialect 3.
func (p *Plan) expand(r *request.Common) error {
	switch {
	case p.Kind == request.KindHybrid:
		return errors.New("FORMAT EXPAND is not supported on FT.HYBRID")
	case p.RESP2:
		return errors.New("EXPAND format is only supported with RESP3")
	case p.Def.On != schema.JSON:
		return errors.New("EXPAND format is only supported with JSON")
	case r.Dialect != 0 && r.Dialect < multiValueDialect:
		return errors.New("EXPAND format requires dialect 3 or greater")
	}
	p.Expand, p.Dialect = true, max(p.Dialect, multiValueDialect)
	return nil
}

// restrict adds conditions to a query.
func restrict(q *query.Query, conditions ...query.Node) {
	if len(conditions) > 0 {
		q.Root = &query.And{Children: append([]query.Node{q.Root}, conditions...), Slop: query.AnySlop}
	}
}

func (p *Plan) tagValues() error {
	if len(p.Args) != 1 {
		return errors.New("FT.TAGVALS needs one field")
	}
	p.TagField = p.Def.FieldIndex(string(p.Args[0]))
	if p.TagField < 0 {
		return errors.New("No such field") //lint:ignore ST1005 Redis' words
	}
	if p.Def.Fields[p.TagField].Type != schema.Tag {
		return errors.New("Not a tag field") //lint:ignore ST1005 Redis' words
	}
	return nil
}
