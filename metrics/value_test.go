package metrics

import (
	"math"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAppendFixedRoundsAsStrconv(t *testing.T) {
	values := []float64{math.NaN(), math.Inf(1), math.Copysign(0, -1), -1.5, 1e300, 9.999999e9, 1.005, 0.9999999}
	for i := range 5000 {
		values = append(values, float64(i)/1000, float64(i)/1024, float64(i)*1234.567)
	}
	for _, f := range values {
		for decimals := range 8 {
			if want, got := strconv.FormatFloat(f, 'f', decimals, 64), string(appendFixed(nil, f, decimals)); got != want {
				require.Equal(t, want, got, "%v with %d decimals", f, decimals)
			}
		}
	}
}
