package labels

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/slots"
)

func TestTableAgreesWithModel(t *testing.T) {
	random, index, model := rand.New(rand.NewPCG(1, 1)), newTable(), map[string][]byte{}
	clearSlot := func(slot slots.Slot) {
		index.clearSlot(slot)
		maps.DeleteFunc(model, func(key string, _ []byte) bool { return slots.Slot(key[0]) == slot })
	}
	for range 2000 {
		key := []byte{byte(random.IntN(3)), byte(random.IntN(5))}
		switch e, choice := index.entries[string(key)], random.IntN(20); {
		case choice == 0:
			clearSlot(slots.Slot(key[0]))
		case choice < 8 && e != nil:
			index.remove(e)
			delete(model, string(key))
		default:
			values := []byte{byte(random.IntN(6)), byte(random.IntN(6))}
			model[string(key)] = values
			index.set(slots.Slot(key[0]), key, func(yield func(_, _ []byte) bool) { _ = yield(nil, values[:1]) && yield(nil, values[1:]) })
		}
		var want, got []string
		for key, values := range model {
			want = append(want, key+string(values[:1]), key+string(values[1:]))
		}
		for _, p := range index.postings {
			for e := range p.members {
				got = append(got, e.Name+p.value)
			}
		}
		slices.Sort(want)
		slices.Sort(got)
		require.Equal(t, slices.Compact(want), got)
	}
	for slot := range slots.Slot(3) {
		clearSlot(slot)
	}
	index.updates = 0
	require.Equal(t, newTable(), index)
}
