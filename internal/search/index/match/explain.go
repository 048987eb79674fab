package match

import (
	"fmt"
	"strings"

	"clusternode/internal/search/query"
)

// Explanation is a step in the computation of a score, in Redis' notation, with the steps that it combines.
type Explanation struct {
	Text  string
	Steps []Explanation

	score float64
}

// Explain describes the score of a document of the current part. It needs Options.Explains.
func (p *Plan) Explain(doc uint32) Explanation {
	clauses, _ := p.explainNode(p.tree, 1, doc)
	sum, own := clauses.score, p.part.Score(doc)
	above := func(step Explanation, format string, values ...any) Explanation {
		return Explanation{Text: fmt.Sprintf(format, values...), Steps: []Explanation{step}}
	}
	switch scorer := p.options.Scorer; scorer {
	case DocScore:
		return Explanation{Text: fmt.Sprintf("Document's score is %.2f", own)}
	case DisMax:
		return clauses
	case BM25:
		return above(clauses, "Final BM25 : words BM25 %.2f * document score %.2f / slop %g", sum, own, p.spread(doc))
	case TFIDF, TFIDFDocNorm:
		if norm := p.norm(doc); norm > 0 {
			return above(clauses, "Final TFIDF : words TFIDF %.2f * document score %.2f / norm %g / slop %g", sum, own, norm, p.spread(doc))
		}
		if scorer == TFIDF {
			return Explanation{Text: "Document max frequency is 0"}
		}
		return Explanation{Text: "Document length is 0"}
	}
	standard := above(clauses, "Final BM25 : words BM25 %.2f * document score %.2f", sum, own)
	if p.options.Scorer == BM25Std {
		return standard
	}
	return above(standard, "Final Normalized BM25 : tanh(stretch factor 1/%g * Final BM25 %.2f)", p.options.TanhFactor, sum*own)
}

func (p *Plan) matchesDoc(m matcher, doc uint32) bool {
	_, matches := p.locate(m, nil, doc, false)
	return matches
}

// explainNode reports false if the document does not match the node. weight is that of this node alone.
func (p *Plan) explainNode(node query.Node, weight float64, doc uint32) (Explanation, bool) {
	m := p.compiled[node]
	if m == nil || !p.matchesDoc(m, doc) {
		return unscored, false
	}
	switch n := node.(type) {
	case *query.Weighted:
		return p.explainNode(n.Child, min(weight*n.Weight, maxWeight), doc)
	case *query.Optional:
		step, _ := p.explainNode(n.Child, weight, doc)
		return step, true
	case *query.And, *query.Or:
		var steps []Explanation
		for _, child := range query.Children(n) {
			if step, matches := p.explainNode(child, 1, doc); matches {
				steps = append(steps, step)
			}
		}
		_, isUnion := n.(*query.Or)
		return p.combine(steps, weight, isUnion), true
	}
	return p.explainLeaf(m, weight, doc), true
}

var unscored = Explanation{Text: "(0.00: this clause has no score)"}

func (p *Plan) combine(steps []Explanation, weight float64, isUnion bool) Explanation {
	sum := 0.0
	for _, step := range steps {
		if isUnion && p.options.Scorer == DisMax {
			sum = max(sum, step.score)
		} else {
			sum += step.score
		}
	}
	e := Explanation{Steps: steps, score: weight * sum}
	switch p.options.Scorer {
	case DisMax:
		e.Text = fmt.Sprintf("%.2f = Weight %.2f * children DISMAX %.2f", e.score, weight, sum)
	case TFIDF, TFIDFDocNorm:
		e.Text = fmt.Sprintf("(Weight %.2f * total children TFIDF %.2f)", weight, sum)
	default:
		e.Text = fmt.Sprintf("(Weight %.2f * children BM25 %.2f)", weight, sum)
	}
	return e
}

// explainLeaf explains the matcher of a clause without children, which the document matches.
func (p *Plan) explainLeaf(m matcher, weight float64, doc uint32) Explanation {
	switch m := m.(type) {
	case *term:
		frequency := []float64{0}
		p.recycle(m.addFrequencies([]uint32{doc}, frequency))
		return p.explainTerm(strings.TrimPrefix(m.word, "\x00"), weight, m.rarity, frequency[0], doc)
	case *scoredTag:
		return p.explainTerm(m.text, weight, m.scoring.rarity, 1, doc)
	case *everything, wideWords:
		return p.explainConstant(weight)
	case *disjunction: // of the words of a pattern, of a word and its stem, or of tags
		var matching []matcher
		for _, child := range m.children {
			if p.matchesDoc(child, doc) {
				matching = append(matching, child)
			}
		}
		if len(matching) == 1 {
			return p.explainLeaf(matching[0], weight, doc)
		}
		steps := make([]Explanation, len(matching))
		for i, child := range matching {
			steps[i] = p.explainLeaf(child, 1, doc)
		}
		return p.combine(steps, weight, true)
	}
	return unscored
}

// explainConstant explains a clause that gives all its matches the same score.
func (p *Plan) explainConstant(weight float64) Explanation {
	format := "*: (%.2f = Weight %.2f)"
	if s := p.options.Scorer; s == TFIDF || s == TFIDFDocNorm {
		format = "(TFIDF %.2f = Weight %.2f * Frequency 1)"
	}
	return Explanation{Text: fmt.Sprintf(format, weight, weight), score: weight}
}

func (p *Plan) explainTerm(word string, weight, rarity, frequency float64, doc uint32) Explanation {
	length := float64(p.part.Length(doc))
	e := Explanation{score: weight * rarity * p.relevance(frequency, length)}
	switch p.options.Scorer {
	case DisMax:
		e.Text = fmt.Sprintf("DISMAX %.2f = Weight %.2f * Frequency %g", e.score, weight, frequency)
	case TFIDF, TFIDFDocNorm:
		e.Text = fmt.Sprintf("(TFIDF %.2f = Weight %.2f * TF %g * IDF %.2f)", e.score, weight, frequency, rarity)
	case BM25:
		e.Text = fmt.Sprintf("(%.2f = Weight %.2f * IDF %.2f * F %g / (F %g + k1 1.2 * (1 - b 0.5 + b 0.5 * Average Len %.2f)))",
			e.score, weight, rarity, frequency, frequency, p.averageLength)
	default:
		e.Text = fmt.Sprintf("%s: (%.2f = Weight %.2f * IDF %.2f * (F %.2f * (k1 1.2 + 1)) / (F %.2f + k1 1.2 * (1 - b 0.75 + b 0.75 * Doc Len %g / Average Doc Len %.2f)))",
			word, e.score, weight, rarity, frequency, frequency, length, p.averageLength)
	}
	return e
}
