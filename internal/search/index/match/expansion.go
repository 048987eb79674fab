package match

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"clusternode/internal/search/index/postings"
	"clusternode/internal/search/index/segment"
	"clusternode/internal/search/levenshtein"
	"clusternode/internal/search/query"
)

// expansion has the words or tags of live documents that a pattern selects.
type expansion struct {
	pattern string
	words   []string // sorted
}

func (p *Plan) checkExpansion(pattern string, words int) {
	if words > p.options.MaxExpansions {
		p.fail(fmt.Errorf("the pattern %.64q matches more than %d terms; make it more specific or raise search-max-prefix-expansions",
			pattern, p.options.MaxExpansions))
	}
}

// hasLive reports whether a list has a live document.
func (p *Plan) hasLive(part *segment.Part, list postings.List) bool {
	if list.Count > part.Docs-part.Live() {
		return true
	}
	cursor := &p.sharedCursor
	cursor.Reset(list)
	for doc := cursor.Seek(0); doc != postings.End && p.spend(0); doc = cursor.Next() {
		if part.IsLive(doc) {
			return true
		}
	}
	return false
}

// termScan visits the words or tags of a segment that a pattern selects.
type termScan func(s *segment.Segment, visit func(*segment.Term) bool)

// ifSelected restricts a visitor to the terms that a pattern selects.
func (p *Plan) ifSelected(pattern query.Pattern, visit func(*segment.Term) bool) func(*segment.Term) bool {
	selects := selector(pattern, p.spend)
	return func(t *segment.Term) bool { return p.spend(len(t.Text)) && (!selects(t.Text) || visit(t)) }
}

func (p *Plan) wordScan(pattern query.Pattern) termScan {
	if pattern.Kind == query.Fuzzy {
		automaton := levenshtein.New(pattern.Text, pattern.Distance)
		return func(s *segment.Segment, visit func(*segment.Term) bool) {
			p.finder.Similar(s, automaton, p.spend, visit)
		}
	}
	return func(s *segment.Segment, visit func(*segment.Term) bool) {
		p.finder.Words(s, literalPrefix(pattern), p.ifSelected(pattern, visit))
	}
}

func (p *Plan) tagScan(field int, pattern query.Pattern) termScan {
	return func(s *segment.Segment, visit func(*segment.Term) bool) {
		p.finder.Tags(s, field, literalPrefix(pattern), p.ifSelected(pattern, visit))
	}
}

// expand returns what a pattern selects, in sorted order, and the lists of each.
func (p *Plan) expand(pattern query.Pattern, fields query.Fields, scan termScan) ([]string, map[string]anyList) {
	found := map[string]anyList{}
	for i, part := range p.corpus.Parts {
		scan(part.Segment, func(t *segment.Term) bool {
			if len(t.Text) > 0 && inFields(fields, t.Field) {
				if list := t.List(); p.hasLive(part, list) {
					lists := anyList{plan: p, lists: found[string(t.Text)].lists}
					lists.add(i, list, segment.Weight(&p.corpus.Definition.Fields[t.Field]))
					found[string(t.Text)] = lists
					p.checkExpansion(pattern.Text, len(found))
				}
			}
			return p.spend(len(t.Text))
		})
	}
	p.fail(p.ctx.Err()) // a scan of a buffer may visit nothing
	words := slices.Sorted(maps.Keys(found))
	p.expansions = append(p.expansions, expansion{pattern.Text, words})
	return words, found
}

func (p *Plan) compileExpansion(n *query.Expansion, s scope) matcher {
	words, lists := p.expand(n.Pattern, n.Fields, p.wordScan(n.Pattern))
	d := &disjunction{plan: p}
	for _, word := range words {
		t := p.newTerm(&wordSet{fields: n.Fields, words: []string{word}}, s)
		t.anyList = lists[word]
		d.children = append(d.children, t)
	}
	return d
}

func (p *Plan) compileTags(n *query.Tags) matcher {
	tags := &anyList{plan: p}
	for _, pattern := range n.Any {
		if !p.spend(lookupWork * len(p.corpus.Parts)) {
			break
		}
		if pattern.Kind == query.Exact {
			for i, part := range p.corpus.Parts {
				tags.add(i, p.finder.Tag(part.Segment, n.Field, pattern.Text), 0)
			}
			continue
		}
		_, found := p.expand(pattern, nil, p.tagScan(n.Field, pattern))
		for _, tag := range found {
			tags.lists = append(tags.lists, tag.lists...)
		}
	}
	slices.SortFunc(tags.lists, func(a, b postingList) int { return a.part - b.part })
	return tags
}

// TagValues returns the tags that live documents have in a field, in sorted order.
func TagValues(ctx context.Context, corpus *Corpus, field int) ([]string, error) {
	p := &Plan{scratch: new(scratch), ctx: ctx}
	var tags []string
	for _, part := range corpus.Parts {
		p.finder.Tags(part.Segment, field, "", func(t *segment.Term) bool {
			if p.hasLive(part, t.List()) {
				tags = append(tags, string(t.Text))
			}
			return p.spend(len(t.Text))
		})
	}
	if p.err != nil {
		return nil, p.err
	}
	slices.Sort(tags)
	return slices.Compact(tags), nil
}
