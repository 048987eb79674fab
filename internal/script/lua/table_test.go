package lua

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// countingHost counts polls, which measure work without a clock.
type countingHost struct{ polls int }

func (h *countingHost) Poll() error { h.polls++; return nil }

func withState(t *testing.T, f func(L *State)) (polls int) {
	h := &countingHost{}
	rt := Runtime{Host: h, Memory: &Memory{Limit: 1 << 30}}
	require.Nil(t, rt.Run(f))
	return h.polls
}

func TestTableAgreesWithAMap(t *testing.T) {
	testrun.Tier2(t)
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		withState(t, func(L *State) {
			table, model := L.NewTable(random.IntN(6), random.IntN(6)), map[string]int{}
			var names []string // in the order of insertion; only these are never removed
			spread, removals := 2+random.IntN(200), random.IntN(6)
			for step := range 600 {
				n := random.IntN(spread)
				key := [...]Value{Int(n), Int(n), Int(table.Len(L) + 1), Number(float64(n) / 2), String(fmt.Sprint("k", n)), Bool(n == 0), String(fmt.Sprint("name", n))}[random.IntN(7)]
				name := key.String()
				if kept := name[0] == 'n'; !kept && random.IntN(8) < removals {
					table.Set(L, key, Nil)
					delete(model, name)
					require.True(t, table.Get(key).IsNil())
					continue
				} else if kept && !slices.Contains(names, name) {
					names = append(names, name)
				}
				table.Set(L, key, Int(step))
				model[name] = step
				border := table.Len(L)
				require.True(t, table.GetInt(border+1).IsNil() && (border == 0 || !table.GetInt(border).IsNil()), "seed %d", seed)
			}
			found := map[string]int{}
			var order []string
			for key, value := table.Next(L, Nil); !key.IsNil(); key, value = table.Next(L, key) {
				require.NotContains(t, found, key.String())
				require.True(t, RawEqual(value, table.Get(key)))
				if found[key.String()] = int(value.float()); key.String()[0] == 'n' {
					order = append(order, key.String())
				}
				table.Set(L, key, Nil)
			}
			require.Equal(t, model, found, "seed %d", seed)
			require.Equal(t, names, order, "seed %d", seed)
		})
	}
}

// A number can have the same 64 bits as any other value.
func TestNumbersAreNeverTakenForOtherValues(t *testing.T) {
	withState(t, func(L *State) {
		for _, v := range []Value{Nil, False, True, Null, Key("text"), L.NewTable(0, 0).Value(), Builtin(nil)} {
			twin := Number(math.Float64frombits(v.n))
			require.Equal(t, TypeNumber, twin.Type())
			require.True(t, twin.IsTrue() && twin.Table() == nil && twin.Function() == nil && !RawEqual(twin, v) && !RawEqual(v, twin))
			table := L.NewTable(0, 0)
			table.Set(L, twin, True)
			require.True(t, table.Get(v).IsNil(), v)
		}
	})
}

func TestSlowLengthCountsAsWork(t *testing.T) {
	const elements = 1 << 16
	withState(t, func(L *State) {
		table := L.NewTable(elements, 32)
		for i := range elements {
			table.SetInt(L, i+1, True)
		}
		for i := elements + 1; i < 1<<40; i *= 2 {
			table.SetInt(L, i, True)
		}
		host := L.Host().(*countingHost)
		host.polls = 0
		require.Equal(t, elements+1, table.Len(L))
		require.NotZero(t, host.polls)
	})
}

func TestChurnTakesConstantWorkAndSpace(t *testing.T) {
	testrun.Tier2(t)
	const steps = 100_000
	for _, elements := range []int{0, 50_000} {
		for _, window := range []int{1, 7, 15, 16, 1023, 1024} {
			for name, key := range map[string]func(int) Value{
				"queue":  func(i int) Value { return Int(elements + i + 1) },
				"fields": func(i int) Value { return Int(-i) },
			} {
				polls := withState(t, func(L *State) {
					table := L.NewTable(0, 0)
					for i := range elements {
						table.SetInt(L, i+1, True)
					}
					for i := range steps {
						if table.Set(L, key(i), True); i >= window {
							table.Set(L, key(i-window), Nil)
						}
					}
					require.LessOrEqual(t, cap(table.nodes), 8*window+64, name)
				})
				require.Less(t, polls*pollInterval, 40*steps, "%s of %d beside %d elements", name, window, elements)
			}
		}
	}
}
