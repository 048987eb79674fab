package geo

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/testing/commandtest"
)

// TestGeoSearchCount: COUNT returns the start of the sorted result, and members at the same
// distance keep the order of the unsorted one.
func TestGeoSearchCount(t *testing.T) {
	n := commandtest.NewNode(t)
	r := rand.New(rand.NewPCG(1, 2))
	for i := range 400 {
		member := strings.TrimPrefix(strconv.Itoa(i), "0") // one is empty
		n.Raw("GEOADD", "g", fmt.Sprint(13+float64(r.IntN(9))/100), fmt.Sprint(52+float64(r.IntN(9))/100), member)
	}
	type result struct {
		member string
		meters float64
	}
	for _, shape := range []string{"BYRADIUS 4000 m", "BYBOX 5000 7000 m"} {
		search := func(options string) (out []result) {
			for _, v := range n.Do(strings.Fields("GEOSEARCH g FROMLONLAT 13.043 52.031 WITHDIST " + shape + " " + options)...).Elems {
				meters, err := strconv.ParseFloat(v.Elems[1].Str, 64)
				require.NoError(t, err)
				out = append(out, result{v.Elems[0].Str, meters})
			}
			return out
		}
		all := search("")
		require.Greater(t, len(all), 100)
		for order, sign := range map[string]int{"ASC": 1, "DESC": -1} {
			sorted := func(list []result) []result {
				return slices.SortedStableFunc(slices.Values(list), func(a, b result) int { return sign * cmp.Compare(a.meters, b.meters) })
			}
			require.Equal(t, sorted(all), search(order))
			for _, count := range []int{1, 2, 7, 50, len(all), 1<<63 - 1} {
				kept := min(count, len(all))
				require.Equal(t, sorted(all)[:kept], search(fmt.Sprint(order, " COUNT ", count)))
				require.Equal(t, sorted(all[:kept]), search(fmt.Sprint(order, " COUNT ", count, " ANY")))
			}
		}
	}
}

// TestGeoSearchCost: a small area of a large index is cheap, and the estimate replies nothing.
func TestGeoSearchCost(t *testing.T) {
	n := commandtest.NewNode(t)
	for i := range 10_000 {
		n.Raw("GEOADD", "g", fmt.Sprint(float64(i%100)/10), fmt.Sprint(float64(i/100)/10), strconv.Itoa(i))
	}
	for line, long := range map[string]bool{
		"GEOSEARCH g FROMLONLAT 5 5 BYRADIUS 20 km":            false,
		"GEOSEARCH g FROMLONLAT 5 5 BYRADIUS 2000 km":          true,
		"GEOSEARCH g FROMMEMBER 5050 BYBOX 20 20 km":           false,
		"GEOSEARCH g BYPOLYGON 3 0 0 0 20 20 0":                true,
		"GEOSEARCHSTORE {g}to g FROMMEMBER 77 BYRADIUS 1 km":   false,
		"GEOSEARCHSTORE {g}to g FROMMEMBER 77 BYRADIUS 9e3 km": true,
		"GEORADIUS g 5 5 20 km STORE {g}to":                    false,
		"GEORADIUSBYMEMBER_RO g 5050 2000 km":                  true,
		"GEORADIUSBYMEMBER g missing 2000 km":                  false,
		"GEORADIUS g 5 5 2000 parsecs":                         false,
		"GEORADIUS missing 5 5 2000 km":                        false,
	} {
		var args [][]byte
		for word := range strings.FieldsSeq(line) {
			args = append(args, []byte(word))
		}
		s, _ := n.Ctx.Env.Table.Resolve(args)
		require.True(t, n.Ctx.Bind(s, args, 0))
		n.Ctx.BindParts()
		before := *n.Ctx.W
		require.Equal(t, long, s.Cost(n.Ctx) > core.LongCost, line)
		require.Equal(t, before, *n.Ctx.W, line)
	}
}
