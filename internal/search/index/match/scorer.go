package match

import (
	"math"
	"slices"
	"strings"
)

// Scorer is a scoring function.
type Scorer uint8

// The values of SCORER.
const (
	BM25Std Scorer = iota
	BM25StdTanh
	BM25
	TFIDF
	TFIDFDocNorm
	DisMax
	DocScore
)

var scorerNames = [...]string{"BM25STD", "BM25STD.TANH", "BM25", "TFIDF", "TFIDF.DOCNORM", "DISMAX", "DOCSCORE"}

func (s Scorer) String() string { return scorerNames[s] }

// ParseScorer returns the scorer with a name, in any case.
func ParseScorer(name string) (Scorer, bool) {
	i := slices.Index(scorerNames[:], strings.ToUpper(name))
	return Scorer(max(i, 0)), i >= 0
}

// UsesStatistics reports whether scores depend on other documents.
func (s Scorer) UsesStatistics() bool { return s != DisMax && s != DocScore }

func (s Scorer) isStandard() bool { return s == BM25Std || s == BM25StdTanh }

// The parameters k1 and b of Okapi BM25. Redis' scores show that its k1 has single precision.
const (
	saturation   = float64(float32(1.2))
	lengthEffect = 0.75
)

// rarity is the inverse document frequency.
func (s Scorer) rarity(frequency, documents float64) float64 {
	switch {
	case s.isStandard():
		// Redis' scores show that this ratio has single precision. It must not round to 1 in a large index.
		ratio := 1 + float32(documents-frequency+0.5)/float32(frequency+0.5)
		return math.Log(float64(max(ratio, math.Nextafter32(1, 2))))
	case s.UsesStatistics():
		return math.Logb(1 + (documents+1)/frequency)
	}
	return 1
}

// relevance is what a term's weighted frequency in a document contributes, before its rarity. Here and
// in sums of scores, a conversion prevents a fused multiply-add, so that all code paths round alike.
func (p *Plan) relevance(frequency, length float64) float64 {
	switch p.options.Scorer {
	case BM25Std, BM25StdTanh:
		return frequency * (saturation + 1) / (frequency + saturation*(1-lengthEffect) + float64(p.dampingPerLength*length))
	case BM25:
		return frequency / (frequency + saturation*(0.5+0.5*p.averageLength))
	}
	return frequency
}

// relevanceBound bounds the relevance in BM25STD, given bounds of the frequency and of its ratio to the length.
func (p *Plan) relevanceBound(frequency, density float64) float64 {
	return (saturation + 1) / (1 + saturation*((1-lengthEffect)/frequency+lengthEffect/(density*p.averageLength)))
}

// finalScore turns the sum over the terms into the score of a document.
func (p *Plan) finalScore(sum float64, doc uint32) float64 {
	part := p.part
	switch p.options.Scorer {
	case BM25Std:
		return sum * part.Score(doc)
	case BM25StdTanh:
		return math.Tanh(sum * part.Score(doc) / p.options.TanhFactor)
	case BM25:
		return sum * part.Score(doc) / p.spread(doc)
	case TFIDF, TFIDFDocNorm:
		if norm := p.norm(doc); norm > 0 {
			return sum * part.Score(doc) / norm / p.spread(doc)
		}
		return 0
	case DocScore:
		return part.Score(doc)
	}
	return sum
}

// norm is the divisor of TFIDF and TFIDF.DOCNORM. It is 0 for a document without words.
func (p *Plan) norm(doc uint32) float64 {
	if p.options.Scorer == TFIDF {
		return float64(p.part.TopFrequency(doc))
	}
	return float64(p.part.Length(doc))
}

// need is the condition that BM25STD reaches a value for one term, in a form without a division.
type need struct{ perOccurrence, perLength, fixed float64 }

func (p *Plan) needFor(sum, factor, fieldWeight float64) need {
	return need{
		perOccurrence: fieldWeight * (factor*(saturation+1) - sum),
		perLength:     sum * p.dampingPerLength,
		fixed:         sum * saturation * (1 - lengthEffect),
	}
}

func (n need) metBy(frequency uint32, length float64) bool {
	return n.perOccurrence*float64(frequency) >= n.fixed+n.perLength*length
}
