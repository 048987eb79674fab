package shard

import (
	"context"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/search/index"
	"clusternode/internal/search/plan"
	"clusternode/internal/search/query"
	"clusternode/internal/testing/testrun"
)

// staleMatcher matches the numbers in before, and loads those in after. A negative one is gone.
type staleMatcher struct {
	before, after []float64
	calls         int
}

func numberedHit(i int, n float64) index.Hit {
	return index.Hit{Key: strconv.Itoa(i), SortKey: index.Scalar{Kind: index.Number, Number: n}, Distances: []float64{n}}
}

func ordered(numbers []float64) (documents []*Document) {
	for i, n := range numbers {
		if n >= 0 {
			documents = append(documents, &Document{Hit: numberedHit(i, n)})
		}
	}
	slices.SortFunc(documents, byDistance)
	return documents
}

func (m *staleMatcher) match(_ context.Context, _, depth int) (Page, error) {
	m.calls++
	all := ordered(m.before)
	return Page{Total: len(all), Documents: all[:min(depth, len(all))]}, nil
}

func (m *staleMatcher) load(_ context.Context, _ int, documents []*Document) error {
	m.calls++
	for _, d := range documents {
		switch i, _ := strconv.Atoi(d.Key); {
		case m.after[i] < 0:
			d.state = gone
		case m.after[i] == m.before[i]:
			d.state = loaded
		default:
			d.state = changed
			d.Hit = numberedHit(i, m.after[i])
		}
	}
	return nil
}

// If documents only move back or leave, the first page must be that of the new values.
func TestPageIsFilledUp(t *testing.T) {
	testrun.Tier2(t)
	random := rand.New(rand.NewPCG(1, 2))
	for round := range 300 {
		m := &staleMatcher{}
		changing, leaving := random.IntN(5), random.IntN(5)
		for range random.IntN(300) {
			n := float64(random.IntN(100))
			m.before = append(m.before, n)
			if random.IntN(4) < changing {
				n += float64(random.IntN(1000))
				if random.IntN(4) < leaving {
					n = -1
				}
			}
			m.after = append(m.after, n)
		}
		s := plan.Selection{Count: random.IntN(20), Loads: true, Request: index.Request{Query: &query.Query{}, Sort: index.Sort{By: index.ByDistance}}}
		want := ordered(m.after)
		want = want[:min(len(want), s.Count)]
		if round%2 == 0 {
			s.Query.KNN = &query.KNN{K: random.IntN(30)}
			want = want[:min(len(want), s.Query.KNN.K)]
		}
		page, err := selectPage(t.Context(), m, &plan.Plan{Selections: []plan.Selection{s}}, plan.Main)
		require.NoError(t, err)
		require.Len(t, page.Documents, len(want), "round %d", round)
		require.GreaterOrEqual(t, page.Total, len(want))
		for i, d := range page.Documents {
			require.Equal(t, want[i].Hit, d.Hit, "round %d", round)
			require.False(t, notLoaded(d))
		}
		require.Less(t, m.calls, 30, "round %d", round)
	}
}
