package savings

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// alike returns a value that shrinks only with a dictionary from other such values.
func alike(i int) Value {
	value := make([]byte, 120)
	_, _ = rand.NewChaCha8([32]byte{}).Read(value)
	value[0], value[1] = byte(i), byte(i>>8)
	return String("key", value, false)
}

func TestDatabasesShareNoDictionary(t *testing.T) {
	testrun.Tier2(t)
	together, apart := NewEstimator(SampleBytes), NewEstimator(SampleBytes)
	for i := range 500 {
		together.Add(Place{}, alike(i), 1000)
		apart.Add(Place{DB: i}, alike(i), 1000)
	}
	require.Greater(t, together.Shares()[""], 0.4)
	require.Zero(t, apart.Shares()[""])
}

func TestSampleIsBounded(t *testing.T) {
	testrun.Tier2(t)
	const bound = 64 << 10
	e := NewEstimator(bound)
	for i := range 20_000 {
		e.Add(Place{Node: "compressible"}, alike(i), 1)
		e.Add(Place{Node: "short"}, String("key", []byte("too short"), false), 1)
	}
	require.LessOrEqual(t, len(e.sample)*(120+keptOverhead), bound)
	shares := e.Shares()
	require.Greater(t, shares["compressible"], 0.4)
	require.Zero(t, shares["short"])
}
