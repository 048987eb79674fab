package ranges

import (
	"math"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestNumbersAgreeWithStrconv(t *testing.T) {
	testrun.Tier2(t)
	random := rand.New(rand.NewPCG(1, 1))
	for i := range uint64(30_000) {
		n := random.Uint64() >> random.IntN(64)
		for _, n := range []uint64{n, i * 10_001, i * 1e8} {
			require.Equal(t, strconv.FormatUint(n, 10), string(appendUint(nil, n)))
		}
		if v := float64(n) / math.Pow10(random.IntN(9)); v >= 1 && v < 1e15 {
			require.Equal(t, strconv.FormatFloat(v, 'f', -1, 64), string(appendValue(nil, v)))
		}
		if v := math.Float64frombits(random.Uint64()); !math.IsNaN(v) {
			parsed, err := strconv.ParseFloat(string(appendValue(nil, v)), 64)
			require.NoError(t, err)
			require.Equal(t, v, parsed)
		}
	}
}
