package chaos

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestJudgeRestore(t *testing.T) {
	at := time.UnixMilli
	a := &account{final: []int{0, 1, 4, 5}, attempts: []attempt{
		{at(0), at(1), done, 1, 0}, {at(10), at(11), done, 2, 1}, {at(20), at(21), unsure, 0, 0},
		{at(30), at(31), refused, 0, 0}, {at(40), at(41), done, 3, 5}, {at(50), at(51), done, 4, 10},
	}}
	of := func(list ...int) balance {
		b := balance{first: list, second: list}
		for _, n := range list {
			b.sum += n
		}
		return b
	}
	require.NoError(t, a.judgeRestore(of(0, 1), at(15), at(45), true))
	require.NoError(t, a.judgeRestore(of(0, 1, 4), at(15), at(45), true))
	require.NoError(t, a.judgeRestore(of(0, 1, 2), at(15), at(45), false))
	require.ErrorContains(t, a.judgeRestore(of(0, 1, 2), at(15), at(45), true), "never committed")
	for want, got := range map[string]balance{
		"0 is missing":         of(),
		"1 is missing":         of(0),
		"too new":              of(0, 1, 4, 5),
		"1 is repeated":        of(0, 1, 1),
		"never executed":       of(0, 1, 3),
		"follows other writes": of(0, 4),
		"the lists differ":     {[]int{0, 1, 4}, []int{0, 1}, 5},
		"the sum is":           {[]int{0, 1}, []int{0, 1}, 5},
	} {
		for _, synchronous := range []bool{false, true} {
			require.ErrorContains(t, a.judgeRestore(got, at(15), at(45), synchronous), want)
		}
	}
}

func TestWindowLeavesOutStalls(t *testing.T) {
	a := &account{}
	for ms := int64(0); ms < 9000; ms += 20 {
		if ms <= 2000 || ms >= 5000 {
			a.attempts = append(a.attempts, attempt{sent: time.UnixMilli(ms)})
		}
	}
	from, to := a.window(time.UnixMilli(5500), time.Second)
	require.EqualValues(t, 1600, from.UnixMilli())
	require.EqualValues(t, 6500, to.UnixMilli())
}
