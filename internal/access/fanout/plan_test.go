package fanout

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/slots"
)

func setOf(list ...slots.Slot) *slots.Set {
	set := new(slots.Set)
	for _, s := range list {
		set.Add(s)
	}
	return set
}

func TestPlanByReports(t *testing.T) {
	source := func(hasKeys bool) *report {
		return &report{node: "a", whole: setOf(1), importing: setOf(), departures: []departure{{5, "b", hasKeys}}}
	}
	owner := func(node string, whole ...slots.Slot) *report {
		return &report{node: node, whole: setOf(whole...), importing: setOf()}
	}
	target := &report{node: "b", whole: setOf(), importing: setOf(5)}
	for name, c := range map[string]struct {
		a, b *report
		want []*slots.Set // nil: the round is repeated
	}{
		"stable":                    {owner("a", 1), owner("b", 5), []*slots.Set{setOf(1), setOf(5)}},
		"only importing":            {owner("a", 1, 5), target, []*slots.Set{setOf(1, 5)}},
		"keys on both sides":        {source(true), target, []*slots.Set{setOf(1, 5), setOf(5)}},
		"all keys have moved":       {source(false), target, []*slots.Set{setOf(1), setOf(5)}},
		"the target has claimed it": {source(false), owner("b", 5), []*slots.Set{setOf(1), setOf(5)}},
		"claimed too early":         {source(true), owner("b", 5), nil},
		"only migrating":            {source(true), owner("b"), nil},
		"given up, not claimed":     {owner("a", 1), target, nil},
		"two owners":                {owner("a", 1, 5), owner("b", 5), nil},
	} {
		shards, err := planByReports([]*report{c.a, c.b}, setOf(1, 5))
		if c.want == nil {
			assert.ErrorIs(t, err, ErrRetry, name)
		}
		require.Len(t, shards, len(c.want), name)
		for i, s := range shards {
			assert.Equal(t, c.want[i].String(), s.slots.String(), name)
		}
	}
}

func TestSlotThatReturnsIsNotCovered(t *testing.T) {
	stable := coverage{primary: "a", whole: *setOf(1, 5), staying: *setOf(1, 5)}
	kept := stable
	kept.narrow(&coverage{primary: "a", whole: *setOf(1), staying: *setOf(1), leaving: *setOf(5)})
	kept.narrow(&stable)
	assert.NoError(t, kept.check(setOf(1), false))
	assert.ErrorIs(t, kept.check(setOf(5), true), ErrRetry)

	stable.primary = "b"
	kept.narrow(&stable)
	assert.ErrorIs(t, kept.check(setOf(1), true), ErrRetry, "after a failover")
}
