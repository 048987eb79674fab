package query

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"clusternode/internal/search/schema"
)

// maxIndent keeps the explanation of a deep query proportional to its size.
const maxIndent = 32

// Explain describes a query for FT.EXPLAIN, one node per line. If stem is not nil, it shows the
// stems that terms also match.
func Explain(q *Query, def *schema.Definition, stem func(word string) string) string {
	e := explainer{def: def, stem: stem}
	if q.KNN == nil {
		e.node(q.Root)
		return e.out.String()
	}
	nearest := fmt.Sprintf("{K=%d nearest vectors in vector index associated with field @%s, yields distance as `%s`}",
		q.KNN.K, e.name(q.KNN.Field), q.KNN.As)
	if _, unfiltered := q.Root.(*All); unfiltered {
		e.line("VECTOR %s", nearest)
	} else {
		e.block("VECTOR {", []Node{q.Root}, "} => "+nearest)
	}
	return e.out.String()
}

type explainer struct {
	def   *schema.Definition
	stem  func(string) string
	out   strings.Builder
	depth int
}

func (e *explainer) line(format string, args ...any) {
	e.out.WriteString(strings.Repeat("  ", min(e.depth, maxIndent)))
	fmt.Fprintf(&e.out, format, args...)
	e.out.WriteByte('\n')
}

func (e *explainer) block(first string, children []Node, last string) {
	e.line("%s", first)
	e.depth++
	for _, child := range children {
		e.node(child)
	}
	e.depth--
	e.line("%s", last)
}

func (e *explainer) name(field int) string { return e.def.Fields[field].Name }

func (e *explainer) modifier(fields Fields) string {
	if fields == nil {
		return ""
	}
	names := make([]string, len(fields))
	for i, field := range fields {
		names[i] = e.name(field)
	}
	return "@" + strings.Join(names, "|") + ":"
}

func (e *explainer) node(n Node) {
	switch n := n.(type) {
	case *All:
		e.line("<WILDCARD>")
	case *None:
		e.line("<empty>")
	case *Term:
		e.term(n)
	case *Expansion:
		e.line("%s%s", e.modifier(n.Fields), describe(n.Pattern))
	case *And:
		e.intersection(n)
	case *Or:
		e.block("UNION {", n.Children, "}")
	case *Not:
		e.block("NOT{", Children(n), "}")
	case *Optional:
		e.block("OPTIONAL{", Children(n), "}")
	case *Weighted:
		e.block("{", Children(n), fmt.Sprintf("} => { $weight: %g; }", n.Weight))
	case *Tags:
		e.line("TAG:@%s {", e.name(n.Field))
		for _, tag := range n.Any {
			e.line("  %s", describe(tag))
		}
		e.line("}")
	case *Range:
		e.line("NUMERIC {%s %s @%s %s %s}", fixed(n.Min), less(n.ExcludeMin), e.name(n.Field), less(n.ExcludeMax), fixed(n.Max))
	case *Radius:
		e.line("GEO %s:{%f,%f --> %f m}", e.name(n.Field), n.Lon, n.Lat, n.Meters)
	case *Missing:
		e.line("ISMISSING{%s}", e.name(n.Field))
	case *Keys:
		e.line("IDS {%s}", strings.Join(n.Keys, ","))
	case *VectorRange:
		yields := ""
		if n.As != "" {
			yields = ", yields distance as `" + n.As + "`"
		}
		e.line("VECTOR {Vectors within %g distance in vector index associated with field @%s%s}", n.Radius, e.name(n.Field), yields)
	}
}

func (e *explainer) intersection(n *And) {
	switch {
	case n.Slop == 0 && n.InOrder:
		e.block("EXACT {", n.Children, "}")
	case n.Slop != AnySlop || n.InOrder:
		e.block("INTERSECT {", n.Children, fmt.Sprintf("} => { $slop: %d; $inorder: %t; }", n.Slop, n.InOrder))
	default:
		e.block("INTERSECT {", n.Children, "}")
	}
}

func (e *explainer) term(n *Term) {
	modifier := e.modifier(n.Fields)
	if n.Verbatim || e.stem == nil {
		e.line("%s%s", modifier, describe(Pattern{Text: n.Word}))
		return
	}
	stem := e.stem(n.Word)
	e.line("%sUNION {", modifier)
	e.line("  %s%s", modifier, n.Word)
	e.line("  %s+%s(expanded)", modifier, stem)
	if stem != n.Word {
		e.line("  %s%s(expanded)", modifier, stem)
	}
	for _, group := range e.def.Synonyms[n.Word] {
		e.line("  %s~%s(expanded)", modifier, group)
	}
	e.line("}")
}

func describe(p Pattern) string {
	switch p.Kind {
	case Prefix:
		return "PREFIX{" + p.Text + "*}"
	case Suffix:
		return "SUFFIX{*" + p.Text + "}"
	case Infix:
		return "INFIX{*" + p.Text + "*}"
	case Wildcard:
		return "WILDCARD{" + p.Text + "}"
	case Fuzzy:
		return "FUZZY{" + p.Text + "}"
	}
	if p.Text == "" {
		return `""`
	}
	return p.Text
}

func less(exclusive bool) string {
	if exclusive {
		return "<"
	}
	return "<="
}

func fixed(x float64) string {
	switch {
	case math.IsInf(x, 1):
		return "inf"
	case math.IsInf(x, -1):
		return "-inf"
	}
	return strconv.FormatFloat(x, 'f', 6, 64)
}
