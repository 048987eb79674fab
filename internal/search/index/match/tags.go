package match

import (
	"strconv"

	"clusternode/internal/search/index/postings"
	"clusternode/internal/search/query"
)

// scoredTag is a tag that adds to the score like a word that occurs once. It has no positions.
type scoredTag struct {
	matcher
	text string
	// scoring has the factor of the score. For a pattern, it has no lists and its rarity is 1.
	scoring *term
}

func (p *Plan) compileScoredTags(n *query.Tags, s scope) matcher {
	d := &disjunction{plan: p}
	for i, pattern := range n.Any {
		tag := &scoredTag{matcher: p.compileTags(&query.Tags{Field: n.Field, Any: n.Any[i : i+1]}), text: pattern.Text}
		tag.scoring = &term{anyList: anyList{plan: p}, weight: s.weight, rarity: 1, factor: s.weight}
		if lists, ok := tag.matcher.(*anyList); ok && pattern.Kind == query.Exact {
			// No name of a set of words begins with this byte, because it would mean over 128 fields.
			tag.scoring.name = "\xff" + strconv.Itoa(n.Field) + ":" + pattern.Text
			tag.scoring.anyList, tag.scoring.tagField = *lists, &n.Field
			tag.matcher = &tag.scoring.anyList
			p.scored = append(p.scored, tag.scoring)
		}
		d.children = append(d.children, tag)
	}
	if len(d.children) == 1 {
		return d.children[0]
	}
	return d
}

func (t *scoredTag) addScores(docs []uint32, sums []float64, allMatch bool) {
	p, matches := t.scoring.plan, docs
	if !allMatch {
		matches = t.keep(p.copyOf(docs))
		defer p.recycle(matches)
	}
	at := 0
	for _, doc := range matches {
		at = postings.Search(docs, at, doc)
		sums[at] += float64(t.scoring.factor * p.relevance(1, float64(p.part.Length(doc))))
	}
}

func (t *scoredTag) bound(_, _ uint32) float64 {
	return t.scoring.factor * t.scoring.plan.relevance(1, 0)
}
