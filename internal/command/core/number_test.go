package core

import (
	"fmt"
	"math/big"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNumberAppendRoundsAsBigFloat(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	numbers := []Number{{}}
	for _, text := range []string{"9.999999999999999999", "99999999999999999.5", "99999999999999998.5", "1e17", "10000000000000000.5", "10000000000000001.5"} {
		x, _ := ParseNumber([]byte(text))
		numbers = append(numbers, x)
	}
	for range 20000 {
		numbers = append(numbers, exactNumber(r.Uint64()>>r.IntN(64), 4-r.IntN(70), false))
	}
	for _, x := range numbers {
		f := new(big.Float).SetUint64(x.v.Mant)
		require.Equal(t, f.SetMantExp(f, x.v.Exp).Text('g', 17), string(x.Append(nil)))
	}
}

func TestNumberOfDecimal(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for range 1000 {
		digits, decimals := 1+r.Uint64N(1e15), 1+r.IntN(27)
		want, _ := ParseNumber(fmt.Appendf(nil, "-%de-%d", digits, decimals))
		require.Equal(t, want, NumberOfDecimal(digits, decimals, true))
	}
}
