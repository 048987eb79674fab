package match

import (
	"context"
	"slices"

	"clusternode/internal/search/index/segment"
	"clusternode/internal/search/levenshtein"
	"clusternode/internal/search/query"
)

// A Spelling is a word of live documents that is similar to another.
type Spelling struct {
	Word      string
	Documents int64 // with the word in any field
	InFields  bool  // a document has it in one of the fields that were asked for
}

// Spellings visits the words within a Levenshtein distance of a word. A word is visited once for each
// segment that has it. If a live document has the word itself, the result is true and nothing is visited.
func Spellings(ctx context.Context, corpus *Corpus, word string, fields query.Fields, distance int, visit func(Spelling) error) (known bool, err error) {
	p, err := Compile(ctx, corpus, &query.Query{Root: &query.None{}}, Options{})
	if err != nil {
		return false, err
	}
	defer p.Close()
	exact := p.lookUp(&wordSet{words: []string{word}}, scope{negated: true})
	if slices.ContainsFunc(exact.lists, func(l postingList) bool { return p.hasLive(corpus.Parts[l.part], l.List) }) {
		return true, p.err
	}
	automaton := levenshtein.New(word, distance)
	for i := 0; i < len(corpus.Parts) && p.err == nil; i++ {
		p.enter(i)
		for similar, found := range p.similarWords(automaton, fields) {
			u := union{Plan: p}
			for _, list := range found.lists {
				u.addPostings(list.List)
			}
			docs := p.part.KeepLive(u.finish())
			p.recycle(docs)
			if p.err != nil {
				break
			}
			p.fail(visit(Spelling{Word: similar, Documents: int64(len(docs)), InFields: found.inFields}))
		}
	}
	return false, p.err
}

// similarWord has the lists of a word in one segment.
type similarWord struct {
	anyList
	inFields bool
}

func (p *Plan) similarWords(automaton *levenshtein.Automaton, fields query.Fields) map[string]similarWord {
	words := map[string]similarWord{}
	p.finder.Similar(p.part.Segment, automaton, p.spend, func(t *segment.Term) bool {
		if list := t.List(); len(t.Text) > 0 && p.hasLive(p.part, list) {
			found := words[string(t.Text)]
			found.plan = p
			found.add(p.partNumber, list, 0)
			found.inFields = found.inFields || inFields(fields, t.Field)
			words[string(t.Text)] = found
		}
		return p.err == nil
	})
	return words
}
