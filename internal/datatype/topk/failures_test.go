package topk

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFailuresAreGeometric(t *testing.T) {
	for _, chance := range []float64{1, 0.9, 0.01, 1e-4, 1e-12} {
		for uniform := 0.013; uniform < 1; uniform += 0.05 {
			want := min(math.Floor(math.Log(uniform)/math.Log1p(-chance)), 20_000)
			require.EqualValues(t, want, failures(chance, 20_000, uniform), "%v %v", chance, uniform)
		}
	}
}
