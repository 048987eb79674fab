package spell

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"clusternode/internal/search/catalog"
	"clusternode/internal/search/levenshtein"
	"clusternode/internal/search/query"
	"clusternode/internal/search/request"
	"clusternode/internal/search/text"
	"clusternode/internal/tenant"
)

const (
	maxTerms     = 10_000
	maxTermBytes = 64 << 10
	// suggestionSize is the memory of a suggestion without its word.
	suggestionSize = 96
)

var errTooLarge = errors.New("the suggestions need too much memory (search-max-query-memory). Use a lower DISTANCE")

// Budget limits the memory of suggestions.
type Budget struct {
	MaxBytes int64
	Tenant   *tenant.QueryMemory // may be nil
	used     int64
}

func (b *Budget) spend(word string) error {
	if b.used += int64(suggestionSize + len(word)); b.used > b.MaxBytes {
		return errTooLarge
	}
	return b.Tenant.Use(b.used)
}

// A Check is one attempt to answer a request.
type Check struct {
	request *request.SpellCheck
	budget  Budget
	include []*catalog.Dictionary

	terms     []*term
	documents int64
}

// term is a distinct word of the query.
type term struct {
	word   string
	fields query.Fields

	known       bool // a document has it
	suggestions map[string]suggestion
}

type suggestion struct {
	documents int64
	offered   bool // it is in a field of the term, or in an included dictionary
}

// New parses the query, and leaves out the terms of the excluded dictionaries.
func New(r *request.SpellCheck, index *catalog.Index, set *catalog.Set, options query.Options, budget Budget) (*Check, error) {
	q, err := query.Parse(r.Query, index.Definition, options)
	if err != nil {
		return nil, err
	}
	c := &Check{request: r, budget: budget}
	if c.include, err = dictionaries(set, index.DB, r.Include); err != nil {
		return nil, err
	}
	exclude, err := dictionaries(set, index.DB, r.Exclude)
	if err != nil {
		return nil, err
	}
	byWord := c.addTerms(q, index.MayHaveCJK())
	if len(c.terms) > maxTerms || slices.ContainsFunc(c.terms, func(t *term) bool { return len(t.word) > maxTermBytes }) {
		return nil, fmt.Errorf("FT.SPELLCHECK can check at most %d distinct terms, of up to %d bytes each", maxTerms, maxTermBytes)
	}
	for _, d := range exclude {
		for word := range d.Words() {
			delete(byWord, text.Fold(word))
		}
	}
	c.terms = slices.DeleteFunc(c.terms, func(t *term) bool { return byWord[t.word] == nil })
	return c, nil
}

func dictionaries(set *catalog.Set, db int, names []string) (found []*catalog.Dictionary, err error) {
	for _, name := range names {
		d := set.Dictionary(db, name)
		if d == nil {
			return nil, fmt.Errorf("Dict does not exist: %.100s", name) //lint:ignore ST1005 Redis' words
		}
		if !slices.Contains(found, d) {
			found = append(found, d)
		}
	}
	return found, nil
}

// addTerms leaves out CJK text if the index divides it, because its words are not known.
func (c *Check) addTerms(q *query.Query, dividesCJK bool) map[string]*term {
	byWord := map[string]*term{}
	query.Walk(q.Root, func(node query.Node) {
		n, ok := node.(*query.Term)
		if !ok || n.Word == "" || dividesCJK && text.HasCJK(n.Word) {
			return
		}
		switch t := byWord[n.Word]; {
		case t == nil:
			byWord[n.Word] = &term{word: n.Word, fields: n.Fields, suggestions: map[string]suggestion{}}
			c.terms = append(c.terms, byWord[n.Word])
		case t.fields == nil || n.Fields == nil:
			t.fields = nil
		default:
			t.fields = slices.Compact(slices.Sorted(slices.Values(slices.Concat(t.fields, n.Fields))))
		}
	})
	return byWord
}

func (t *term) add(word string, more suggestion, budget *Budget) error {
	s, exists := t.suggestions[word]
	t.suggestions[word] = suggestion{s.documents + more.documents, s.offered || more.offered}
	if exists {
		return nil
	}
	return budget.spend(word)
}

// AddDictionaries suggests the similar words of the included dictionaries. Call it after AddAnswer.
func (c *Check) AddDictionaries(ctx context.Context) error {
	var folded []byte
	for _, t := range c.terms {
		if t.known {
			continue
		}
		automaton := levenshtein.New(t.word, c.request.Distance)
		for _, d := range c.include {
			for word := range d.Words() {
				if folded = text.AppendFolded(folded[:0], []byte(word)); !automaton.Matches(folded) {
					continue
				}
				if t.suggestions[string(folded)].documents > 0 {
					word = string(folded)
				}
				if err := t.add(word, suggestion{offered: true}, &c.budget); err != nil {
					return err
				}
			}
			if err := ctx.Err(); err != nil {
				return err
			}
		}
	}
	return nil
}
