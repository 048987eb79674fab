package searchmodel

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"clusternode/resp"
)

func TestWrongPagesAreFound(t *testing.T) {
	documents := []*document{{key: "a", rank: 1}, {key: "b", rank: 1}, {key: "c", rank: 2}}
	check := func(total string, rows ...string) error {
		reply := []resp.Value{{Str: total}}
		for _, r := range rows {
			reply = append(reply, resp.Value{Str: r[:1]}, resp.Value{Elems: []resp.Value{{Str: "rank"}, {Str: r[1:]}}})
		}
		return page{limit: 2, order: func(d *document) float64 { return float64(d.rank) }}.check(documents, reply)
	}
	assert.NoError(t, check("3", "a1", "b1"))
	assert.NoError(t, check("3", "b1", "a1"), "a tie")
	assert.Error(t, check("2", "a1", "b1"), "the total")
	assert.Error(t, check("3", "a1"), "a short page")
	assert.Error(t, check("3", "a1", "a1"), "a duplicate")
	assert.Error(t, check("3", "a1", "c2"), "a gap")
	assert.Error(t, check("3", "a1", "b7"), "an outdated field")
}

func TestMostQueriesAreSelective(t *testing.T) {
	m, selective := New("a", 100, 1), 0
	m.Fill()
	for range 200 {
		q, outcomes := m.Query(), map[bool]bool{}
		for _, d := range m.documents {
			outcomes[q.matches(d)] = true
		}
		selective += len(outcomes) - 1
	}
	assert.Greater(t, selective, 150)
}
