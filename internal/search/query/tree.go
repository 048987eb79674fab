package query

// Query is a parsed query.
type Query struct {
	// Root selects the documents. With KNN, it is the filter.
	Root Node
	KNN  *KNN
}

// Node is a pointer to one of the node types in this file.
type Node interface{ node() }

// Fields lists positions of TEXT fields in the schema, in ascending order. Nil means all of them.
type Fields []int

// All matches every document.
type All struct{}

// None matches no document. A query that has only stop words is None.
type None struct{}

// Term matches a word. The empty word matches the empty value of a field with INDEXEMPTY.
type Term struct {
	Fields Fields
	Word   string
	// Verbatim turns off stemming and synonyms.
	Verbatim bool
	// Quoted says that the term is a phrase of one word. It matters only to Explain.
	Quoted   bool
	Phonetic PhoneticMode
}

// PatternKind says how a Pattern selects terms.
type PatternKind uint8

// The kinds of patterns.
const (
	Exact    PatternKind = iota // only in Tags
	Prefix                      // text*
	Suffix                      // *text
	Infix                       // *text*
	Wildcard                    // w'text', with *, ? and backslash escapes
	Fuzzy                       // %text%
)

// Pattern selects terms or tags.
type Pattern struct {
	Kind     PatternKind
	Text     string
	Distance int // the Levenshtein distance of Fuzzy, from 1 to 3
	// Spaced says that a tag was written as several words. It matters only to Explain.
	Spaced bool
	// Escaped is a tag of one word as it was written, if it has escapes. It matters only to Explain.
	Escaped string
}

// Expansion matches any word that its pattern selects.
type Expansion struct {
	Fields Fields
	Pattern
}

// AnySlop is the Slop of an And that does not limit distances.
const AnySlop = -1

// And matches the documents that all children match. An exact phrase has Slop 0 and InOrder.
// Children without positions, such as ranges and negations, take no part in those two conditions.
type And struct {
	Children []Node
	Slop     int // the most words that may stand between the children, in total
	InOrder  bool
	// Written has the same clauses as Children, with the groups that were merged into it. It matters only
	// to Explain, and is nil without such groups.
	Written []Node
}

// Or matches the documents that any child matches.
type Or struct{ Children []Node }

// Not matches the documents that its child does not match.
type Not struct{ Child Node }

// Optional matches every document, and adds the score of its child where that matches.
type Optional struct{ Child Node }

// Weighted multiplies the score of its child.
type Weighted struct {
	Child  Node
	Weight float64
	// Unused has the $slop and $inorder of a child without distances between words, as Explain shows them.
	Unused string
}

// Tags matches the documents that have any of the tags. They are in lower case unless the field is
// case-sensitive.
type Tags struct {
	Field int
	Any   []Pattern
}

// Range matches the documents with a number between Min and Max.
type Range struct {
	Field                  int
	Min, Max               float64
	ExcludeMin, ExcludeMax bool
}

// Radius matches the documents with a point in a circle.
type Radius struct {
	Field            int
	Lon, Lat, Meters float64
	Unit             string // the one in which the query has the radius
}

// Missing matches the documents that lack a field.
type Missing struct{ Field int }

// Keys matches the documents with these keys, for INKEYS.
type Keys struct{ Keys []string }

// VectorRange matches the documents with a vector within Radius of Vector.
type VectorRange struct {
	Field   int
	Vector  []byte
	Param   string // the name of Vector
	Radius  float64
	Epsilon float64 // 0 means the field's
	As      string  // the name of the distance in results, or empty
}

// Policy says how KNN applies its filter.
type Policy uint8

// The values of HYBRID_POLICY.
const (
	Automatic Policy = iota
	Scan             // ADHOC_BF
	Graph            // BATCHES
)

// KNN selects the K documents that are nearest to Vector.
type KNN struct {
	Field     int
	Vector    []byte
	Param     string // the name of Vector
	K         int
	EFRuntime int // 0 means the field's
	Policy    Policy
	BatchSize int    // the least number of candidates in a search of the graph, or 0
	As        string // the name of the distance in results
}

func (*All) node()         {}
func (*None) node()        {}
func (*Term) node()        {}
func (*Expansion) node()   {}
func (*And) node()         {}
func (*Or) node()          {}
func (*Not) node()         {}
func (*Optional) node()    {}
func (*Weighted) node()    {}
func (*Tags) node()        {}
func (*Range) node()       {}
func (*Radius) node()      {}
func (*Missing) node()     {}
func (*Keys) node()        {}
func (*VectorRange) node() {}

// Children returns the nodes directly below n.
func Children(n Node) []Node {
	switch n := n.(type) {
	case *And:
		return n.Children
	case *Or:
		return n.Children
	case *Not:
		return []Node{n.Child}
	case *Optional:
		return []Node{n.Child}
	case *Weighted:
		return []Node{n.Child}
	}
	return nil
}

// Walk visits n and then the nodes below it, from left to right.
func Walk(n Node, visit func(Node)) {
	visit(n)
	for _, child := range Children(n) {
		Walk(child, visit)
	}
}

// Distances returns the names of the distances that the query yields: that of KNN first, and then
// those of the vector ranges in the order of Walk.
func (q *Query) Distances() []string {
	var names []string
	if q.KNN != nil {
		names = append(names, q.KNN.As)
	}
	Walk(q.Root, func(n Node) {
		if r, ok := n.(*VectorRange); ok && r.As != "" {
			names = append(names, r.As)
		}
	})
	return names
}
