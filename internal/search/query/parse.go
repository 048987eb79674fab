package query

import (
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/search/schema"
	"clusternode/internal/search/shape"
)

// Limits of one query.
const (
	MaxDepth   = 1000    // nested parentheses and operators
	MaxClauses = 100_000 // terms, tags and ranges
	// maxSubstituted limits the bytes of parameters, which count once for each use.
	maxSubstituted = 64 << 20
)

// Options are the arguments and settings that affect how a query is parsed.
type Options struct {
	Dialect int
	Params  map[string]string

	Verbatim, NoStopWords, InOrder bool

	Slop     *int
	InFields []string
	// MinPrefix is the shortest prefix or suffix that matches anything, in bytes.
	MinPrefix int
}

// parser is a recursive descent parser. Its methods return a nil Node for a stop word, which the
// enclosing operator leaves out.
type parser struct {
	scanner
	def *schema.Definition
	Options

	fields      Fields // where terms are searched
	inModifier  bool   // inside @field:(...)
	depth       int
	clauses     int
	substituted int
	shapes      shape.Parser
	// ownDistance has the intersections to which SLOP and INORDER do not apply.
	ownDistance map[*And]bool
}

// Parse parses a query against the schema of def. An error in the text names its offset.
func Parse(text string, def *schema.Definition, o Options) (*Query, error) {
	p := &parser{scanner: scanner{src: text}, def: def, Options: o, ownDistance: map[*And]bool{}}
	if len(o.InFields) > 0 {
		p.fields = textFields(def, o.InFields)
	}
	q := &Query{}
	if p.skipFiller(); !p.done() {
		q.Root = p.expression()
	}
	if p.at("=>") {
		q.KNN = p.knn()
	}
	if p.skipFiller(); !p.done() {
		p.fail("unexpected character; escape punctuation with a backslash")
	}
	if p.err != nil {
		return nil, p.err
	}
	if q.Root == nil {
		q.Root = &None{}
	}
	p.applySlop(q.Root)
	if err := checkDistanceNames(q, def); err != nil {
		return nil, err
	}
	return q, nil
}

func textFields(def *schema.Definition, names []string) Fields {
	fields := Fields{}
	for i := range def.Fields {
		if def.Fields[i].Type == schema.Text && slices.Contains(names, def.Fields[i].Name) {
			fields = append(fields, i)
		}
	}
	return fields
}

func (p *parser) applySlop(root Node) {
	Walk(root, func(n Node) {
		if and, ok := n.(*And); ok && !p.ownDistance[and] {
			p.setDefaultSlop(and)
		}
	})
}

func (p *parser) setDefaultSlop(and *And) {
	and.InOrder = p.InOrder
	if p.Slop != nil {
		and.Slop = max(*p.Slop, AnySlop)
	}
}

func (p *parser) legacy() bool { return p.Dialect < 2 }

func (p *parser) needDialect2(feature string) {
	if p.legacy() {
		p.fail(feature + " needs DIALECT 2 or later")
	}
}

// skipFiller skips spaces, and the punctuation that only separates words.
func (p *parser) skipFiller() {
	for !p.done() && p.atFiller() {
		p.pos++
	}
}

func (p *parser) atFiller() bool {
	switch c := p.peek(0); c {
	case '=':
		return !p.at("=>")
	case '\'':
		return !p.atSingleQuotes()
	case '\\':
		return !p.wordAt(0)
	case '@', '$':
		return !p.wordAt(1)
	default:
		return isSpace(c) || strings.IndexByte("!#&+,./<>?^`", c) >= 0
	}
}

// atSingleQuotes tells the start of a phrase from an apostrophe.
func (p *parser) atSingleQuotes() bool {
	if p.legacy() || p.pos > 0 && isWordByte(p.src[p.pos-1]) {
		return false
	}
	ahead := p.scanner
	_, closed := ahead.quoted()
	return closed
}

// expression parses operands and the operators between them. In dialect 1, a union binds more
// tightly than an intersection. In the later dialects it is the other way round.
func (p *parser) expression() Node {
	if p.legacy() {
		return p.intersection(func() Node { return p.union(p.operand) })
	}
	return p.union(func() Node { return p.intersection(p.operand) })
}

func (p *parser) union(operand func() Node) Node {
	var or Or
	for more := true; more; more = p.take("|") {
		or.add(operand())
		p.skipFiller()
	}
	return simplest(&or)
}

func (or *Or) add(n Node) {
	if inner, ok := n.(*Or); ok {
		or.Children = append(or.Children, inner.Children...)
	} else if n != nil {
		or.Children = append(or.Children, n)
	}
}

func (p *parser) intersection(operand func() Node) Node {
	and := And{Slop: AnySlop}
	var written []Node
	for more := true; more; more = p.atOperand() {
		n := operand()
		if n == nil {
			continue
		}
		inner, ok := n.(*And)
		if !ok || p.ownDistance[inner] {
			and.Children, written = append(and.Children, n), append(written, n)
			continue
		}
		and.Children = append(and.Children, inner.Children...)
		// Redis shows a group if it has a field, or joins an intersection that already has two clauses.
		if len(written) >= 2 || !slices.Equal(sharedFields(inner), p.fields) && sharedFields(inner) != nil {
			written = append(written, inner)
		} else {
			written = append(written, inner.shown()...)
		}
	}
	if len(written) == 1 { // the group is the whole intersection
		return written[0]
	}
	if len(written) < len(and.Children) {
		and.Written = written
	}
	return simplest(&and)
}

// simplest replaces an And or an Or that has fewer than two children.
func simplest(n Node) Node {
	switch children := Children(n); len(children) {
	case 0:
		return nil
	case 1:
		return children[0]
	}
	return n
}

func (p *parser) atOperand() bool {
	p.skipFiller()
	return p.wordAt(0) || strings.IndexByte(`("'@$%*-~`, p.peek(0)) >= 0
}

// operand parses one clause with its attributes.
func (p *parser) operand() Node {
	if p.depth++; p.depth > MaxDepth {
		p.fail(fmt.Sprintf("the query is nested more than %d levels deep", MaxDepth))
	}
	defer func() { p.depth-- }()
	n := p.clause()
	for p.atAttributes() {
		n = p.withAttributes(n)
	}
	return n
}

func (p *parser) countClause() {
	if p.clauses++; p.clauses > MaxClauses {
		p.fail(fmt.Sprintf("the query has more than %d clauses", MaxClauses))
	}
}

func (p *parser) clause() Node {
	p.countClause()
	switch {
	case !p.atOperand():
		p.fail("expected a term, a field or a parenthesis")
		return nil
	case p.take("("):
		n := p.expression()
		p.expect(")")
		return n
	case p.numberLength() == 0 && p.take("-"):
		if n := p.operand(); n != nil {
			return &Not{n}
		}
		return nil
	case p.take("~"):
		if n := p.operand(); n != nil {
			return &Optional{n}
		}
		return nil
	case p.at("@"):
		return p.fieldClause()
	case p.atIsMissing():
		return p.isMissing()
	}
	return p.textClause()
}

// param reads $name and returns its value.
func (p *parser) param() string {
	p.needDialect2("a parameter")
	start := p.pos
	p.expect("$")
	name := p.word()
	value, ok := p.Params[name]
	if !ok {
		p.failAt(start, "No such parameter `"+clip(name)+"`", "add it to PARAMS")
	}
	if p.substituted += len(value); p.substituted > maxSubstituted {
		p.failAt(start, syntaxError, fmt.Sprintf("the parameters of the query exceed %d MiB", maxSubstituted>>20))
	}
	return value
}

// argument reads a parameter, or a literal inside brackets or an attribute list.
func (p *parser) argument() string {
	for p.accept(",") {
	}
	if p.at("$") {
		return p.param()
	}
	start := p.pos
	for !p.done() && !isSpace(p.peek(0)) && strings.IndexByte("[]{}();,|", p.peek(0)) < 0 {
		p.advance()
	}
	if p.pos == start {
		p.fail("expected a value")
		return ""
	}
	return unescape(p.src[start:p.pos])
}
