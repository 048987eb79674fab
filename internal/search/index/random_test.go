package index

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"

	"clusternode/internal/search/query"
	"clusternode/internal/search/schema"
	"clusternode/slots"
)

const (
	titleField = iota
	bodyField
	plainField
	tagField
	numberField
	geoField
	vectorField
)

const slotCount = 12

func testDefinition() *schema.Definition {
	return &schema.Definition{
		Language: "english",
		Synonyms: map[string][]string{"cat": {"1"}, "cities": {"1", "2"}, "sky": {"2"}},
		Fields: []schema.Field{
			{Type: schema.Text, Weight: 2.5, Sortable: true, IndexEmpty: true, IndexMissing: true},
			{Type: schema.Text, Weight: 1},
			{Type: schema.Text, Weight: 0.25, NoStem: true},
			{Type: schema.Tag, Separator: ',', IndexEmpty: true, IndexMissing: true},
			{Type: schema.Numeric, IndexMissing: true},
			{Type: schema.Geo},
			{Type: schema.Vector, IndexMissing: true, Vector: schema.VectorOptions{Type: schema.Uint8, Dim: 2}},
		},
	}
}

var vocabulary = strings.Fields(`run cat running the runs cats happy happiness city cities sky skies dying die
	experiment experimental häuser haus hause été runner generous generously general r ru`)

type generator struct{ *rand.Rand }

func newGenerator(seed int) generator { return generator{rand.New(rand.NewPCG(uint64(seed), 1))} }

func pick[T any](g generator, choices ...T) T { return choices[g.IntN(len(choices))] }

func (g generator) word() string {
	if g.IntN(6) == 0 {
		return fmt.Sprint("w", g.IntN(1+g.IntN(300)))
	}
	return vocabulary[g.IntN(1+g.IntN(len(vocabulary)))]
}

func (g generator) words(most int, separator string) []byte {
	words := make([]string, g.IntN(most+1))
	for i := range words {
		words[i] = pick(g, strings.ToLower, strings.ToUpper)(g.word())
	}
	return []byte(strings.Join(words, separator))
}

func (g generator) number() float64 {
	return pick(g, float64(g.IntN(9)-4), g.NormFloat64(), g.NormFloat64(), pick(g, math.Inf(1), math.Inf(-1), math.Copysign(0, -1)))
}

func (g generator) vector() []byte { return []byte{byte(g.IntN(12)), byte(g.IntN(12))} }

func (g generator) deadline() int64 { return pick(g, 0, g.Int64N(1000)) }

func (g generator) document(id int) *Document {
	doc := &Document{
		Key: fmt.Append(nil, "doc:", id), Slot: slots.Slot(id % slotCount), Deadline: g.deadline(),
		Score: pick(g, 1, 1, 0.5), Language: pick(g, "english", "english", "german"), Values: make([]Value, vectorField+1),
	}
	for field := range doc.Values {
		v := &doc.Values[field]
		for range pick(g, 0, 1, 1, 1, 2) {
			v.Present = true
			switch field {
			case bodyField:
				v.Strings = append(v.Strings, g.words(10, " "))
			case titleField, plainField, tagField:
				v.Strings = append(v.Strings, g.words(3, ", "))
			case numberField:
				v.Numbers = append(v.Numbers, g.number())
			case geoField:
				v.Points = append(v.Points, Point{g.NormFloat64(), g.NormFloat64()})
			case vectorField:
				v.Vectors = append(v.Vectors, g.vector())
			}
		}
	}
	doc.SetDigests(testDefinition())
	return doc
}

// amended returns a document with the text and vectors of old, and lists the fields that may differ.
func (g generator) amended(old *Document) (doc *Document, fields []int) {
	doc, other := new(*old), g.document(0)
	doc.Values, doc.Score = slices.Clone(old.Values), pick(g, old.Score, old.Score, 0.25, 2)
	for _, field := range []int{tagField, numberField, geoField} {
		if g.IntN(2) == 0 {
			doc.Values[field], fields = other.Values[field], append(fields, field)
		}
	}
	doc.SetDigests(testDefinition())
	return doc, fields
}

func (g generator) pattern() query.Pattern {
	word := []rune(g.word())
	cut := g.IntN(len(word))
	start, end := string(word[:cut+1]), string(word[cut:])
	return pick(g, []query.Pattern{
		{Kind: query.Prefix, Text: start},
		{Kind: pick(g, query.Prefix, query.Suffix, query.Infix), Text: end},
		{Kind: query.Wildcard, Text: pick(g, start+"?*", "*"+end, string(word[:cut])+"?"+string(word[cut+1:]))},
		{Kind: query.Fuzzy, Text: string(word), Distance: 1 + g.IntN(3)},
	}...)
}

func (g generator) node(depth int) query.Node {
	if depth == 0 {
		return g.leaf()
	}
	children := make([]query.Node, 2+g.IntN(2))
	for i := range children {
		children[i] = g.node(g.IntN(depth))
	}
	return pick[query.Node](g,
		&query.And{Children: children, Slop: query.AnySlop},
		&query.And{Children: children, Slop: g.IntN(4) - 1, InOrder: true},
		&query.And{Children: children, Slop: pick(g, 0, 2, 100)},
		&query.Or{Children: children},
		&query.Or{Children: children[:2]},
		&query.Not{Child: children[0]},
		&query.Optional{Child: children[0]},
		&query.Weighted{Child: children[0], Weight: pick(g, 0, 0.3, 3)})
}

func (g generator) leaf() query.Node {
	fields := pick(g, nil, nil, query.Fields{bodyField}, query.Fields{titleField, plainField})
	switch g.IntN(7) {
	case 0, 1, 2:
		return &query.Term{Fields: fields, Word: g.word(), Verbatim: g.IntN(3) == 0}
	case 3:
		return &query.Expansion{Fields: fields, Pattern: g.pattern()}
	}
	low := g.number()
	return pick[query.Node](g,
		pick[query.Node](g, &query.All{}, &query.None{}, &query.Term{Fields: fields}),
		&query.Tags{Field: tagField, Any: []query.Pattern{{Text: g.word()}, pick(g, g.pattern(), query.Pattern{})}},
		&query.Range{Field: numberField, Min: low, Max: low + pick(g, 0, 0.1, 3)},
		&query.Range{Field: numberField, Min: low, Max: g.number(), ExcludeMin: g.IntN(2) == 0, ExcludeMax: g.IntN(2) == 0},
		&query.Radius{Field: geoField, Lat: g.Float64(), Meters: pick(g, 1e4, 2e5)},
		&query.Missing{Field: pick(g, titleField, tagField, numberField, vectorField)},
		&query.Keys{Keys: []string{"doc:7", "none", "doc:7", fmt.Sprint("doc:", g.IntN(100))}},
		&query.VectorRange{Field: vectorField, Vector: g.vector(), Radius: float64(g.IntN(30)), As: pick(g, "", "d")})
}

func (g generator) request() *Request {
	r := &Request{
		Query: &query.Query{Root: g.node(g.IntN(4))}, Language: pick(g, "english", "english", "german"),
		Scores: true, Limit: pick(g, 0, 1, 3, 10, 50), MaxExpansions: 1000,
	}
	if g.IntN(4) == 0 { // plain words have their own code paths
		words := []query.Node{&query.Term{Word: g.word()}, &query.Term{Word: g.word()}, &query.Term{Word: g.word()}}[g.IntN(2):]
		r.Query.Root = pick[query.Node](g, &query.Or{Children: words}, &query.And{Children: words, Slop: g.IntN(3) - 1, InOrder: g.IntN(2) == 0})
	}
	if g.IntN(6) == 0 {
		r.Query.KNN = &query.KNN{Field: vectorField, Vector: g.vector(), K: g.IntN(30)}
	}
	if distances := len(r.Query.Distances()); distances > 0 && g.IntN(2) == 0 {
		r.Sort = Sort{ByDistance, g.IntN(distances), g.IntN(2) == 0}
	} else if g.IntN(3) == 0 {
		r.Sort = Sort{pick(g, ByField, ByField, ByKey), pick(g, titleField, bodyField, tagField, numberField), g.IntN(2) == 0}
	}
	return r
}
