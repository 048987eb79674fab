package match

import (
	"clusternode/internal/search/index/segment"
	"clusternode/internal/search/query"
	"clusternode/internal/search/schema"
)

func (p *Plan) compileGram(n *query.Gram, s scope) matcher {
	// No word has a zero byte, so a gram does not share its statistics with an equal word.
	t := p.newTerm(&wordSet{fields: n.Fields, words: []string{"\x00" + n.Text}}, s)
	fields := p.corpus.Definition.Fields
	for i, part := range p.corpus.Parts {
		for f := range fields {
			if fields[f].Type == schema.Text && inFields(n.Fields, f) && p.spend(lookupWork) {
				t.add(i, p.finder.Gram(part.Segment, f, n.Text), segment.Weight(&fields[f]))
			}
		}
	}
	return t
}

// highlighted returns the leaves of a query's tree with grams, outside negations.
func highlighted(def *schema.Definition, synonyms Synonyms, q *query.Query, language string) (leaves []query.Node) {
	root, err := query.WithGrams(q.Root, def, synonyms, language)
	if err != nil { // Compile fails too
		return nil
	}
	for pending := []query.Node{root}; len(pending) > 0; pending = pending[1:] {
		children := query.Children(pending[0])
		if _, negated := pending[0].(*query.Not); !negated {
			pending = append(pending, children...)
		}
		if len(children) == 0 {
			leaves = append(leaves, pending[0])
		}
	}
	return leaves
}

// HighlightedRuns returns a function that lists the sequences of CJK characters that a query asks for in a field.
func HighlightedRuns(def *schema.Definition, q *query.Query, language string) func(field int) []string {
	leaves := highlighted(def, NewSynonyms(def), q, language)
	return func(field int) (runs []string) {
		for _, leaf := range leaves {
			gram, ok := leaf.(*query.Gram)
			if !ok || gram.Run == "" || !inFields(gram.Fields, field) {
				continue
			}
			if len(runs) == 0 || runs[len(runs)-1] != gram.Run {
				runs = append(runs, gram.Run)
			}
		}
		return runs
	}
}
