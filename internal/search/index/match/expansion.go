package match

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"clusternode/internal/search/index/postings"
	"clusternode/internal/search/index/segment"
	"clusternode/internal/search/levenshtein"
	"clusternode/internal/search/query"
)

// AnyExpansions as Options.MaxExpansions lets a pattern select any number of words or tags.
const AnyExpansions = 1 << 40

// tooManyWords stands for the words of a wide pattern in Statistics. No pattern selects the empty word.
var tooManyWords = []string{""}

// expansion has the words or tags of live documents that a pattern selects.
type expansion struct {
	name    string // in Statistics.Expansions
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

func (p *Plan) wordScan(pattern query.Pattern, fields query.Fields) termScan {
	return func(s *segment.Segment, visit func(*segment.Term) bool) {
		ifInFields := func(t *segment.Term) bool { return len(t.Text) == 0 || !inFields(fields, t.Field) || visit(t) }
		if pattern.Kind == query.Fuzzy {
			p.finder.Similar(s, levenshtein.New(pattern.Text, pattern.Distance), p.spend, ifInFields)
		} else {
			p.finder.Words(s, literalPrefix(pattern), p.ifSelected(pattern, ifInFields))
		}
	}
}

func (p *Plan) tagScan(field int, pattern query.Pattern) termScan {
	return func(s *segment.Segment, visit func(*segment.Term) bool) {
		unlessEmpty := func(t *segment.Term) bool { return len(t.Text) == 0 || visit(t) }
		p.finder.Tags(s, field, literalPrefix(pattern), p.ifSelected(pattern, unlessEmpty))
	}
}

// listWords returns the lists of each word or tag of a scan, or nil if there are more than most.
func (p *Plan) listWords(scan termScan, most int) map[string]anyList {
	found, held := map[string]anyList{}, p.lists
	for i, part := range p.corpus.Parts {
		scan(part.Segment, func(t *segment.Term) bool {
			if list := t.List(); p.hasLive(part, list) {
				lists := anyList{plan: p, lists: found[string(t.Text)].lists}
				lists.add(i, list, segment.Weight(&p.corpus.Definition.Fields[t.Field]))
				found[string(t.Text)] = lists
			}
			return p.spend(len(t.Text)) && len(found) <= most
		})
		if len(found) > most {
			p.lists = held
			return nil
		}
	}
	p.fail(p.ctx.Err()) // a scan of a buffer may visit nothing
	return found
}

// expand returns what a pattern selects, in sorted order, and the lists of each. The map is nil if the
// pattern is wide. For a pattern that has a score, all shards must agree on that.
func (p *Plan) expand(pattern query.Pattern, fields query.Fields, scan termScan, scored bool) ([]string, map[string]anyList) {
	name, most := strconv.Itoa(len(p.expansions)), p.options.MaxExpansions
	if most >= AnyExpansions {
		if !scored {
			found := p.listWords(scan, MaxListedWords)
			return slices.Sorted(maps.Keys(found)), found
		}
		name = fmt.Sprint("%", fields == nil, fields, pattern.Kind, pattern.Distance, " ", pattern.Text)
		most = p.mostScoredWords(name)
	}
	var found map[string]anyList
	if most > 0 {
		found = p.listWords(scan, most)
	}
	words := slices.Sorted(maps.Keys(found))
	if found == nil {
		p.checkExpansion(pattern.Text, most+1)
		words = tooManyWords
	}
	p.expansions = append(p.expansions, expansion{name, pattern.Text, words})
	return words, found
}

// mostScoredWords returns 0 if the statistics of all shards show that a pattern is wide. Otherwise the
// pattern is not, even if this shard has got more words since.
func (p *Plan) mostScoredWords(name string) int {
	if p.options.Statistics == nil {
		return MaxScoredWords
	}
	if words := p.options.Statistics.Expansions[name]; len(words) > MaxScoredWords || slices.Contains(words, "") {
		return 0
	}
	return maxLists
}

func (p *Plan) compileExpansion(n *query.Expansion, s scope) matcher {
	scan := p.wordScan(n.Pattern, n.Fields)
	words, lists := p.expand(n.Pattern, n.Fields, scan, p.options.Scored && !s.negated)
	if lists == nil {
		return wideWords{p.newWidePattern(scan, s.weight)}
	}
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
	var wide []termScan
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
		scan := p.tagScan(n.Field, pattern)
		_, found := p.expand(pattern, nil, scan, false)
		if found == nil {
			wide = append(wide, scan)
		}
		for _, tag := range found {
			tags.lists = append(tags.lists, tag.lists...)
		}
	}
	slices.SortFunc(tags.lists, func(a, b postingList) int { return a.part - b.part })
	if wide == nil {
		return tags
	}
	d := &disjunction{plan: p, children: []matcher{tags}}
	for _, scan := range wide {
		d.children = append(d.children, p.newWidePattern(scan, 0))
	}
	return d
}

// TagValues returns the tags that live documents have in a field, in sorted order. It calls hold
// before it allocates a tag.
func TagValues(ctx context.Context, corpus *Corpus, field int, hold func(bytes int) error) ([]string, error) {
	p := &Plan{scratch: new(scratch), ctx: ctx}
	const tagBytes = 16
	var tags []string
	for _, part := range corpus.Parts {
		p.finder.Tags(part.Segment, field, "", func(t *segment.Term) bool {
			if p.hasLive(part, t.List()) {
				p.fail(hold(len(t.Text) + tagBytes))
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
