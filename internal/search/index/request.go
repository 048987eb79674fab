package index

import (
	"cmp"

	"clusternode/internal/search/index/match"
	"clusternode/internal/search/query"
	"clusternode/internal/search/schema"
	"clusternode/slots"
)

// Scorer is a scoring function.
type Scorer = match.Scorer

// The values of SCORER.
const (
	BM25Std      = match.BM25Std
	BM25StdTanh  = match.BM25StdTanh
	BM25         = match.BM25
	TFIDF        = match.TFIDF
	TFIDFDocNorm = match.TFIDFDocNorm
	DisMax       = match.DisMax
	DocScore     = match.DocScore
)

// ParseScorer returns the scorer with a name, in any case.
func ParseScorer(name string) (Scorer, bool) { return match.ParseScorer(name) }

// Statistics describe the live documents for one request. Those of several shards can be added up.
type Statistics = match.Statistics

// AnyExpansions as Request.MaxExpansions is no limit.
const AnyExpansions = match.AnyExpansions

// Request is a query with its options.
type Request struct {
	Query         *query.Query
	Language      string // empty means the definition's
	MaxExpansions int    // for each pattern; 0 means 200

	Scorer     Scorer
	TanhFactor float64 // 0 means 4
	// Scores asks for Hit.Score. Search also computes it when it sorts by it.
	Scores bool
	// UnscoredTags makes tags add nothing to a score.
	UnscoredTags bool
	// Statistics are the sum over all shards. Nil means those of the view.
	Statistics *Statistics
	// ScoreOf replaces Scorer if it is set.
	ScoreOf func(key string, slot slots.Slot) (float64, error)

	// With KNN, Sort and Limit apply to the K nearest documents.
	Sort  Sort
	Limit int
	// LoadText provides each match's value if Sort names a field without HasColumn.
	LoadText func(key string, slot slots.Slot) (value string, ok bool, err error)

	// Skips, if set, lets Each leave out a match before it is scored. The key must not be kept.
	Skips func(key string) bool

	// HoldHits, if set, is called before Search allocates more bytes for its result. An error ends it.
	HoldHits func(bytes int) error
	// HoldPlan, if set, is called with the memory of the compiled query as that grows. An error ends it.
	HoldPlan func(bytes int64) error
}

// NeedsStatistics reports whether the outcome on one shard depends on the others: through scores, or
// through the limit on expansions.
func (r *Request) NeedsStatistics() (needs bool) {
	limited := r.MaxExpansions < AnyExpansions
	query.Walk(r.Query.Root, func(node query.Node) {
		switch n := node.(type) {
		case *query.Term:
			needs = needs || r.needsScores() && r.scoresUseStatistics()
		case *query.Expansion:
			needs = needs || limited || r.scoresTerms()
		case *query.Tags:
			needs = needs || r.scoresTags() && r.scoresUseStatistics()
			for _, pattern := range n.Any {
				needs = needs || limited && pattern.Kind != query.Exact
			}
		}
	})
	return needs
}

func (r *Request) needsScores() bool { return r.Scores || r.Sort.By == ByScore }

func (r *Request) scoresTerms() bool {
	return r.needsScores() && r.ScoreOf == nil && r.Scorer != DocScore
}

func (r *Request) scoresTags() bool { return r.scoresTerms() && !r.UnscoredTags }

func (r *Request) scoresUseStatistics() bool { return r.ScoreOf == nil && r.Scorer.UsesStatistics() }

func (r *Request) options(def *schema.Definition) match.Options {
	return match.Options{
		Language:      cmp.Or(r.Language, def.Language),
		Scorer:        r.Scorer,
		TanhFactor:    cmp.Or(r.TanhFactor, 4),
		MaxExpansions: cmp.Or(r.MaxExpansions, 200),
		Scored:        r.scoresTerms(),
		Statistics:    r.Statistics,
		ScoresTags:    r.scoresTags(),
		Hold:          r.HoldPlan,
	}
}

// Highlighter returns a test for the words that match a term or a pattern of a query, outside negations.
// The test takes a word in lower case, and is for use by one goroutine.
func Highlighter(def *schema.Definition, q *query.Query, language string) func(field int, word string) bool {
	return match.Highlighter(def, q, cmp.Or(language, def.Language))
}

// HighlightedRuns is like Highlighter, for the sequences of CJK characters that a query asks for in a field.
func HighlightedRuns(def *schema.Definition, q *query.Query, language string) func(field int) []string {
	return match.HighlightedRuns(def, q, cmp.Or(language, def.Language))
}
