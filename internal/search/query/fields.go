package query

import (
	"slices"
	"strings"

	"clusternode/internal/search/schema"
	"clusternode/internal/search/text"
)

// fieldName is a field as the query names it.
type fieldName struct {
	name string
	pos  int
}

func (p *parser) fieldName() fieldName {
	p.skipSpaces()
	pos := p.pos
	p.expect("@")
	return fieldName{p.word(), pos}
}

// resolve returns the position of a field of the given type, or -1. Only in dialect 1 is that no
// error: there, the clause matches nothing.
func (p *parser) resolve(f fieldName, want schema.FieldType) int {
	i := p.def.FieldIndex(f.name)
	switch {
	case i >= 0 && p.def.Fields[i].Type == want:
		return i
	case p.legacy():
	case i < 0:
		p.unknownField(f)
	default:
		p.failAt(f.pos, "Syntax error: Expected a "+want.String()+" field", "its type is "+p.def.Fields[i].Type.String())
	}
	return -1
}

func (p *parser) unknownField(f fieldName) {
	p.failAt(f.pos, "Unknown field", "the schema has no `"+clip(f.name)+"`")
}

// fieldClause parses a clause that starts with @field.
func (p *parser) fieldClause() Node {
	if p.inModifier && !p.legacy() {
		p.fail("a field cannot be named inside the clause of another field")
	}
	names := []fieldName{p.fieldName()}
	if n := p.comparison(names[0]); n != nil {
		return n
	}
	for p.accept("|") {
		p.accept("@")
		pos := p.pos
		names = append(names, fieldName{p.word(), pos})
		p.countClause()
	}
	p.expect(":")
	switch {
	case len(names) == 1 && p.accept("{"):
		return p.tags(names[0])
	case len(names) == 1 && p.accept("["):
		return p.brackets(names[0])
	}
	return p.inFields(names)
}

// inFields parses text that is searched only in the named fields.
func (p *parser) inFields(names []fieldName) Node {
	outer, wasInModifier := p.fields, p.inModifier
	defer func() { p.fields, p.inModifier = outer, wasInModifier }()
	fields := Fields{}
	for _, name := range names {
		if i := p.resolve(name, schema.Text); i >= 0 && (outer == nil || slices.Contains(outer, i)) {
			fields = append(fields, i)
		}
	}
	slices.Sort(fields)
	p.fields, p.inModifier = slices.Compact(fields), true

	var or Or
	or.add(p.operand())
	for p.legacy() && p.atTextAlternative() {
		p.expect("|")
		or.add(p.operand())
	}
	return simplest(&or)
}

// atTextAlternative reports whether a union continues without naming another field. In dialect 1,
// the field then still applies.
func (p *parser) atTextAlternative() bool {
	ahead := p.scanner
	return ahead.accept("|") && !strings.HasPrefix(strings.TrimLeft(ahead.src[ahead.pos:], " (-~"), "@")
}

func (p *parser) atIsMissing() bool {
	ahead := p.scanner
	return ahead.keyword("ismissing") && ahead.accept("(") && ahead.accept("@")
}

func (p *parser) isMissing() Node {
	p.needDialect2("ismissing")
	p.word()
	p.expect("(")
	f := p.fieldName()
	p.expect(")")
	i := p.def.FieldIndex(f.name)
	if i < 0 {
		p.unknownField(f)
	} else if !p.def.Fields[i].IndexMissing {
		p.failAt(f.pos, syntaxError, "'ismissing' requires defining the field with 'INDEXMISSING'")
	}
	return &Missing{Field: i}
}

// tags parses what follows the opening brace of a list of tags.
func (p *parser) tags(name fieldName) Node {
	n := &Tags{Field: p.resolve(name, schema.Tag)}
	for more := true; more; more = p.accept("|") {
		p.countClause()
		start := p.pos
		ahead := p.scanner
		isParam := ahead.accept("$")
		tag := p.tag()
		if n.Field < 0 || p.tooShort(tag) {
			continue
		}
		f := &p.def.Fields[n.Field]
		if tag == (Pattern{}) && !f.IndexEmpty && !isParam { // an empty parameter just matches nothing
			p.failAt(start, syntaxError, needsIndexEmpty)
		}
		if !f.CaseSensitive {
			tag.Text = text.Fold(tag.Text)
		}
		n.Any = append(n.Any, tag)
		if raw := p.Params[ahead.word()]; isParam && tag.Kind == Exact && !tag.Spaced && raw != unescape(raw) {
			if !f.CaseSensitive { // a program may also pass text with backslashes as it is
				raw = text.Fold(raw)
			}
			n.Any = append(n.Any, Pattern{Text: raw})
		}
	}
	p.expect("}")
	if len(n.Any) == 0 {
		return &None{}
	}
	return n
}

func (p *parser) tag() Pattern {
	if p.skipSpaces(); p.atWildcard() {
		return p.wildcard()
	}
	leading := p.take("*")
	tag := p.tagText()
	tag.Kind = affixKind(leading, p.take("*"))
	return tag
}

// tagText reads a quoted tag, or words and parameters. Punctuation in a word needs no escape unless it
// has a meaning there.
func (p *parser) tagText() Pattern {
	if p.at(`"`) || p.at("'") {
		if raw, ok := p.quoted(); ok {
			return Pattern{Text: unescape(raw)}
		}
	}
	var text strings.Builder
	words, raw := 0, ""
	for end := p.pos; ; end = p.pos {
		if p.skipSpaces(); p.atTagEnd() {
			break
		}
		if words++; words > 1 {
			text.WriteString(p.src[end:p.pos])
		}
		raw = p.tagWord(words == 1)
		text.WriteString(unescape(raw))
	}
	if words == 0 {
		p.fail("expected a tag")
	}
	tag := Pattern{Text: text.String(), Spaced: words > 1}
	if words == 1 && raw != tag.Text {
		tag.Escaped = raw
	}
	return tag
}

func (p *parser) atTagEnd() bool { return p.done() || strings.IndexByte("{}|*", p.peek(0)) >= 0 }

// tagWord reads a word or a parameter. After the first word, $name is a parameter only if there is one.
func (p *parser) tagWord(first bool) string {
	if ahead := p.scanner; ahead.take("$") {
		if _, defined := p.Params[ahead.word()]; first || defined && !p.legacy() {
			return p.param()
		}
	}
	start := p.pos
	for !p.atTagEnd() && !isSpace(p.peek(0)) {
		p.advance()
	}
	return p.src[start:p.pos]
}
