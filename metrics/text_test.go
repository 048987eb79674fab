package metrics

import (
	"math"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAppendInt(t *testing.T) {
	numbers := []int64{math.MinInt64, math.MaxInt64}
	for shift := range 63 {
		numbers = append(numbers, 1<<shift-1, 1<<shift, -1<<shift)
	}
	for _, power := range powersOfTen {
		numbers = append(numbers, int64(power)-1, int64(power), int64(power)+1)
	}
	for _, n := range numbers {
		require.Equal(t, "x"+strconv.FormatInt(n, 10), string(appendInt([]byte("x"), n)))
	}
}

func TestNamesOfAnyLength(t *testing.T) {
	for size := range 2 * shortText {
		name := strings.Repeat("n", size)
		l := layout[int64]{items: []Item[int64]{Gauge(name, func(n int64) int64 { return n })}}
		for _, room := range []int{0, shortText, 200} {
			require.Equal(t, "x"+name+":42\r\n", string(l.append(append(make([]byte, 0, room), 'x'), 42)))
		}
	}
}
