package index

import (
	"context"

	"clusternode/internal/search/index/match"
	"clusternode/internal/search/index/segment"
)

// Explanation is a step in the computation of a score.
type Explanation = match.Explanation

// Explain describes the score that a request gives to the document with a key. It is empty if there is none.
func (v *View) Explain(ctx context.Context, r *Request, key []byte) (Explanation, error) {
	at, found := segment.FindKey(v.corpus.Parts, key)
	if !found {
		return Explanation{}, nil
	}
	options := r.options(v.Definition())
	options.Explains = true
	plan, err := match.Compile(ctx, &v.corpus, r.Query, options)
	if err != nil {
		return Explanation{}, err
	}
	defer plan.Close()
	statistics := r.Statistics
	if statistics == nil {
		statistics = plan.Statistics(true)
	}
	plan.Use(statistics)
	plan.Bind(at.Part)
	explanation := plan.Explain(at.Doc)
	return explanation, plan.Err()
}
