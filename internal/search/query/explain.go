package query

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"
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
	k, option := q.KNN, ""
	if k.EFRuntime > 0 {
		option = fmt.Sprintf(", EF_RUNTIME = %d", k.EFRuntime)
	}
	nearest := fmt.Sprintf("{K=%d nearest vectors to `$%s` %s}", k.K, k.Param, e.vectorField(k.Field, option, k.As))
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
	out   bytes.Buffer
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
		e.block(e.modifier(sharedFields(n))+"UNION {", n.Children, "}")
	case *Not:
		e.block("NOT{", Children(n), "}")
	case *Optional:
		e.block("OPTIONAL{", Children(n), "}")
	case *Weighted:
		e.weighted(n)
	case *Tags:
		e.line("TAG:@%s {", e.name(n.Field))
		for _, tag := range n.Any {
			e.tag(tag)
		}
		e.line("}")
	case *Range:
		e.line("NUMERIC {%s %s @%s %s %s}", fixed(n.Min), less(n.ExcludeMin), e.name(n.Field), less(n.ExcludeMax), fixed(n.Max))
	case *Radius:
		unit := cmp.Or(n.Unit, "m")
		e.line("GEO %s:{%f,%f --> %f %s}", e.name(n.Field), n.Lon, n.Lat, n.Meters/metersPer[unit], unit)
	case *Shape:
		e.line("GEOSHAPE{%d %s}", n.Relation, n.WKT)
	case *Missing:
		e.line("ISMISSING{%s}", e.name(n.Field))
	case *Keys:
		e.line("IDS {%s}", strings.Join(n.Keys, ","))
	case *VectorRange:
		option := ""
		if n.Epsilon > 0 {
			option = fmt.Sprintf(", epsilon = %g", n.Epsilon)
		}
		e.line("VECTOR {Vectors that are within %g distance radius from `$%s` %s}", n.Radius, n.Param, e.vectorField(n.Field, option, n.As))
	}
}

func (e *explainer) vectorField(field int, option, as string) string {
	text := "in vector index associated with field @" + e.name(field) + option
	if as != "" {
		text += ", yields distance as `" + as + "`"
	}
	return text
}

// sharedFields returns the fields to which all children of a node are restricted, if they are terms or patterns.
func sharedFields(n Node) (shared Fields) {
	for i, child := range Children(n) {
		var fields Fields
		switch leaf := child.(type) {
		case *Term:
			fields = leaf.Fields
		case *Expansion:
			fields = leaf.Fields
		}
		if i > 0 && !slices.Equal(fields, shared) {
			return nil
		}
		shared = fields
	}
	return shared
}

// weighted puts the attributes at the end of the child's last line.
func (e *explainer) weighted(n *Weighted) {
	e.node(n.Child)
	e.out.Truncate(e.out.Len() - 1)
	fmt.Fprintf(&e.out, " => { $weight: %g;%s }\n", n.Weight, n.Unused)
}

func (e *explainer) tag(tag Pattern) {
	if !tag.Spaced || tag.Kind != Exact {
		tag.Text = cmp.Or(tag.Escaped, tag.Text)
		e.line("  %s", describe(tag))
		return
	}
	e.line("  INTERSECT {")
	for word := range strings.FieldsSeq(tag.Text) {
		e.line("    %s", word)
	}
	e.line("  }")
}

// describeDistances returns the attributes $slop and $inorder, or nothing if they have their defaults.
func describeDistances(n *And) string {
	switch {
	case n.Slop != AnySlop:
		return fmt.Sprintf(" $slop: %d; $inorder: %t;", n.Slop, n.InOrder)
	case n.InOrder:
		return " $inorder: true;"
	}
	return ""
}

func (e *explainer) intersection(n *And) {
	modifier := e.modifier(sharedFields(n))
	switch attributes := describeDistances(n); {
	case n.Slop == 0 && n.InOrder:
		e.block(modifier+"EXACT {", n.Children, "}")
	case attributes != "":
		e.block(modifier+"INTERSECT {", n.Children, "} => {"+attributes+" }")
	default:
		e.block(modifier+"INTERSECT {", n.shown(), "}")
	}
}

// shown returns the clauses of an intersection without distances, as Explain groups them.
func (n *And) shown() []Node {
	if n.Written != nil {
		return n.Written
	}
	return n.Children
}

func (e *explainer) term(n *Term) {
	modifier, word := e.modifier(n.Fields), describe(Pattern{Text: n.Word})
	stemmed := slices.DeleteFunc(slices.Clone(n.Fields), func(field int) bool { return e.def.Fields[field].NoStem })
	hasStem := n.Fields == nil || len(stemmed) > 0
	switch {
	case n.Quoted:
		e.line("%sEXACT {", modifier)
		e.line("  %s%s", modifier, word)
		e.line("}")
		return
	case n.Verbatim || e.stem == nil || !hasStem && e.def.Synonyms[n.Word] == nil:
		e.line("%s%s", modifier, word)
		return
	}
	e.line("%sUNION {", modifier)
	e.line("  %s%s", modifier, word)
	stem := e.stem(n.Word)
	if hasStem {
		e.line("  %s+%s(expanded)", e.modifier(stemmed), stem)
	}
	if hasStem && stem != n.Word {
		e.line("  %s%s(expanded)", e.modifier(stemmed), stem)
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
		return "WILDCARD{" + strings.ReplaceAll(p.Text, `\'`, "'") + "}"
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
