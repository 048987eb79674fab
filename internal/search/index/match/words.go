package match

import (
	"encoding/binary"
	"slices"

	"clusternode/internal/encoding/varint"
	"clusternode/internal/search/index/segment"
	"clusternode/internal/search/phonetic"
	"clusternode/internal/search/query"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/text"
)

// lookupWork is the cost of finding a term in a segment.
const lookupWork = 64

// Synonyms maps the ID of a synonym group to its words.
type Synonyms map[string][]string

// NewSynonyms returns the groups of a definition.
func NewSynonyms(def *schema.Definition) Synonyms {
	groups := Synonyms{}
	for word, ids := range def.Synonyms {
		for _, id := range ids {
			groups[id] = append(groups[id], word)
		}
	}
	return groups
}

// wordSet has the words that a query term stands for.
type wordSet struct {
	fields query.Fields
	words  []string // the term and its synonyms, sorted
	stem   string   // empty if it is verbatim
	except string   // if not empty, a word that is left out
}

func newWordSet(def *schema.Definition, synonyms Synonyms, language string, n *query.Term) wordSet {
	set := wordSet{fields: n.Fields, words: []string{n.Word}}
	if !n.Verbatim {
		set.stem = text.Stem(language, n.Word)
		for _, id := range def.Synonyms[n.Word] {
			set.words = append(set.words, synonyms[id]...)
		}
		slices.Sort(set.words)
		set.words = slices.Compact(set.words)
	}
	return set
}

func inFields(fields query.Fields, field int) bool {
	return fields == nil || slices.Contains(fields, field)
}

// has reports whether the set includes a word of a document.
func (s *wordSet) has(def *schema.Definition, field int, word []byte, stem string) bool {
	if !inFields(s.fields, field) || s.except != "" && string(word) == s.except {
		return false
	}
	if s.stem != "" && !def.Fields[field].NoStem && (stem == s.stem || string(word) == s.stem) {
		return true
	}
	return slices.Contains(s.words, string(word))
}

// name is the same only for equal sets.
func (s *wordSet) name() string {
	name := binary.AppendUvarint(make([]byte, 0, 64), uint64(len(s.fields)))
	if s.fields != nil && len(s.fields) == 0 {
		return ""
	}
	for _, field := range s.fields {
		name = binary.AppendUvarint(name, uint64(field))
	}
	name = varint.AppendBytes(varint.AppendBytes(name, s.stem), s.except)
	for _, word := range s.words {
		name = varint.AppendBytes(name, word)
	}
	return string(name)
}

// storedStems returns the stems under which the index may have the words of a set.
func (p *Plan) storedStems(set *wordSet) []string {
	words, stems := set.words, make([]string, 0, 4)
	if set.stem != "" {
		stems = append(stems, set.stem)
		if !slices.Contains(words, set.stem) {
			words = append(slices.Clip(words), set.stem)
		}
	}
	for _, language := range p.corpus.Languages {
		for i, word := range words {
			isOwnStem := i == 0 && len(set.words) == 1 && set.stem != "" && language == p.options.Language
			if !isOwnStem && p.spend(lookupWork) {
				stems = append(stems, text.Stem(language, word))
			}
		}
	}
	if slices.ContainsFunc(p.corpus.Definition.Fields, func(f schema.Field) bool { return f.NoStem }) {
		stems = append(stems, set.words...)
	}
	slices.Sort(stems)
	return slices.Compact(stems)
}

func (p *Plan) compileTerm(n *query.Term, s scope) matcher {
	set := newWordSet(p.corpus.Definition, p.corpus.Synonyms, p.options.Language, n)
	if n.Verbatim || n.Word == "" || p.options.Scorer.isStandard() {
		return p.lookUp(&set, s)
	}
	// The older scorers count a word and its stem separately, so an exact match of an inflected word counts twice.
	if set.stem == n.Word {
		set.except = n.Word
	}
	exact := wordSet{fields: n.Fields, words: []string{n.Word}}
	return &disjunction{plan: p, children: []matcher{p.lookUp(&exact, s), p.lookUp(&set, s)}}
}

func (p *Plan) newTerm(set *wordSet, s scope) *term {
	t := &term{anyList: anyList{plan: p}, weight: s.weight, word: set.words[0]}
	if !s.negated {
		t.name = set.name()
		p.scored = append(p.scored, t)
	}
	return t
}

func (p *Plan) lookUp(set *wordSet, s scope) *term {
	def, t, stems := p.corpus.Definition, p.newTerm(set, s), p.storedStems(set)
	t.lists = make([]postingList, 0, 8)
	for i, part := range p.corpus.Parts {
		for n := 0; n < len(stems) && p.spend(lookupWork+len(set.words)); n++ {
			p.finder.Forms(part.Segment, stems[n], func(form *segment.Term) bool {
				if set.has(def, form.Field, form.Text, stems[n]) {
					t.add(i, form.List(), segment.Weight(&def.Fields[form.Field]))
				}
				return true
			})
		}
	}
	return t
}

// Highlighter returns a test for the words of a document that a query asks for.
func Highlighter(def *schema.Definition, q *query.Query, language string) func(field int, word string) bool {
	var sets []wordSet
	var patterns []func(field int, word []byte) bool
	synonyms := NewSynonyms(def)
	for _, leaf := range highlighted(def, synonyms, q, language) {
		switch n := leaf.(type) {
		case *query.Term:
			sets = append(sets, newWordSet(def, synonyms, language, n))
		case *query.Expansion:
			selects := selector(n.Pattern, func(int) bool { return true })
			patterns = append(patterns, func(field int, word []byte) bool { return len(word) > 0 && inFields(n.Fields, field) && selects(word) })
		case *query.Gram:
			if n.Run == "" {
				patterns = append(patterns, func(field int, word []byte) bool {
					return inFields(n.Fields, field) && string(phonetic.AppendCode(nil, word)) == n.Text
				})
			}
		}
	}
	return func(field int, word string) bool {
		stem, raw := text.Stem(language, word), []byte(word)
		return slices.ContainsFunc(sets, func(set wordSet) bool { return set.has(def, field, raw, stem) }) ||
			slices.ContainsFunc(patterns, func(selects func(int, []byte) bool) bool { return selects(field, raw) })
	}
}
