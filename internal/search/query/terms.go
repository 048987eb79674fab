package query

import (
	"fmt"
	"slices"
	"unicode/utf8"

	"clusternode/internal/search/schema"
	"clusternode/internal/search/text"
)

const (
	maxFuzzyDistance = 3
	// maxPattern limits fuzzy terms and wildcard patterns, whose cost grows with their length.
	maxPattern = 1024
)

// textClause parses a term, a phrase or a pattern.
func (p *parser) textClause() Node {
	switch {
	case p.at(`"`), p.at("'"):
		return p.phrase()
	case p.at("%"):
		return p.fuzzy()
	case p.atWildcard():
		return p.expansion(p.wildcard())
	case p.at("*") && !p.wordAt(1) && p.peek(1) != '$':
		if p.inModifier || p.legacy() && p.depth > 1 {
			p.fail("* needs a prefix or a suffix here")
		}
		p.take("*")
		return &All{}
	case p.legacy() && p.atPlainWord():
		return p.wordList()
	}
	leading := p.take("*")
	isParam := p.at("$")
	word := p.wordOrParam()
	if kind := affixKind(leading, p.take("*")); kind != Exact {
		return p.expansion(Pattern{Kind: kind, Text: word})
	}
	if isParam && word == "" {
		return p.emptyText()
	}
	return p.term(word, p.Verbatim)
}

func affixKind(leading, trailing bool) PatternKind {
	switch {
	case leading && trailing:
		return Infix
	case leading:
		return Suffix
	case trailing:
		return Prefix
	}
	return Exact
}

func (p *parser) wordOrParam() string {
	if p.at("$") {
		return unescape(p.param())
	}
	if n := p.numberLength(); n > 0 {
		p.pos += n
		return p.src[p.pos-n : p.pos]
	}
	if !p.wordAt(0) {
		p.fail("expected a term")
	}
	return p.word()
}

func (p *parser) atPlainWord() bool {
	p.skipFiller()
	ahead := p.scanner
	return ahead.word() != "" && !ahead.at("*")
}

// wordList parses consecutive words, which dialect 1 treats as one operand.
func (p *parser) wordList() Node {
	and := And{Slop: AnySlop}
	for p.atPlainWord() {
		if n := p.term(p.wordOrParam(), p.Verbatim); n != nil {
			and.Children = append(and.Children, n)
		}
		p.countClause()
	}
	return simplest(&and)
}

func (p *parser) noField() bool { return p.fields != nil && len(p.fields) == 0 }

func (p *parser) term(word string, verbatim bool) Node {
	word = text.Fold(word)
	switch {
	case !p.NoStopWords && text.IsStopWord(p.def, word):
		return nil
	case p.noField():
		return &None{}
	}
	return &Term{Fields: p.fields, Word: word, Verbatim: verbatim}
}

func (p *parser) tooShort(pattern Pattern) bool {
	isAffix := pattern.Kind == Prefix || pattern.Kind == Suffix || pattern.Kind == Infix
	return isAffix && len(pattern.Text) < max(p.MinPrefix, 1)
}

func (p *parser) expansion(pattern Pattern) Node {
	if p.noField() || p.tooShort(pattern) {
		return &None{}
	}
	pattern.Text = text.Fold(pattern.Text)
	return &Expansion{Fields: p.fields, Pattern: pattern}
}

// phrase parses words in quotes. They are divided as those of a document are.
func (p *parser) phrase() Node {
	raw, ok := p.quoted()
	switch {
	case !ok:
		p.fail("the quote is not closed")
		return nil
	case raw == "":
		return p.emptyText()
	case !p.legacy() && p.take("*"):
		return p.expansion(Pattern{Kind: Prefix, Text: unescape(raw)})
	}
	and := &And{InOrder: true}
	for words := (scanner{src: raw}); !words.done() && p.err == nil; words.pos++ {
		start := words.pos
		for !words.done() && (words.escapeAt(0) || !text.IsSeparator(words.peek(0))) {
			words.advance()
		}
		if words.pos == start {
			continue
		}
		p.countClause()
		if n := p.term(unescape(raw[start:words.pos]), true); n != nil {
			and.Children = append(and.Children, n)
		}
	}
	p.ownDistance[and] = true
	n := simplest(and)
	if term, ok := n.(*Term); ok {
		term.Quoted = !p.legacy()
	}
	return n
}

const needsIndexEmpty = "Use `INDEXEMPTY` in field creation in order to index and query for empty strings"

func (p *parser) emptyText() Node {
	p.needDialect2("an empty string")
	if p.searchesEmpty() {
		return &Term{Fields: p.fields, Verbatim: true}
	}
	if p.inModifier {
		p.fail(needsIndexEmpty)
	}
	return &None{}
}

// searchesEmpty reports whether one of the searched TEXT fields has INDEXEMPTY.
func (p *parser) searchesEmpty() bool {
	for i := range p.def.Fields {
		f := &p.def.Fields[i]
		searched := f.Type == schema.Text && (p.fields == nil || slices.Contains(p.fields, i))
		if searched && f.IndexEmpty {
			return true
		}
	}
	return false
}

func (p *parser) fuzzy() Node {
	pattern := Pattern{Kind: Fuzzy}
	for pattern.Distance < maxFuzzyDistance && p.accept("%") {
		pattern.Distance++
	}
	if isEmpty := !p.legacy() && (p.take(`""`) || p.take("''")); !isEmpty {
		pattern.Text = p.wordOrParam()
	}
	p.checkLength(pattern)
	for range pattern.Distance {
		p.expect("%")
	}
	words := p.expansion(pattern)
	if reachesEmpty := utf8.RuneCountInString(pattern.Text) <= pattern.Distance; reachesEmpty && !p.legacy() && p.searchesEmpty() {
		return &Or{Children: []Node{words, p.emptyText()}} // no pattern selects the empty word
	}
	return words
}

func (p *parser) atWildcard() bool { return !p.legacy() && p.at("w'") }

// wildcard parses w'pattern' or w'$name'.
func (p *parser) wildcard() Pattern {
	pattern := Pattern{Kind: Wildcard}
	p.take("w")
	if p.at("'$") {
		p.take("'")
		pattern.Text = p.param()
		p.expect("'")
	} else if raw, ok := p.quoted(); ok {
		pattern.Text = raw
	} else {
		p.fail("the quote is not closed")
	}
	p.checkLength(pattern)
	return pattern
}

func (p *parser) checkLength(pattern Pattern) {
	if len(pattern.Text) > maxPattern {
		p.fail(fmt.Sprintf("a fuzzy term or wildcard pattern can have at most %d bytes", maxPattern))
	}
}
