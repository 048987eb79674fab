package chaos

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestJudgeProxyJournal(t *testing.T) {
	writes := []proxyWrite{{done, 1, 1}, {refused, 1, 0}, {unsure, 1, 0}, {unsure, 1, 0}, {done, 2, 2}}
	for list, want := range map[string][]string{
		"0 4":     nil,
		"0 4 2 3": nil,
		"0 4 3 2": {"2 is reordered"},
		"0 4 2 2": {"2 is repeated"},
		"0 4 1":   {"1 was refused, but executed"},
		"0 4 5":   {"5 was never sent"},
		"0":       {"4 is lost from position 2"},
		"4 0":     {"0 is reordered", "0 is lost from position 1", "4 is lost from position 2"},
	} {
		require.Equal(t, want, judgeJournal(writes, strings.Fields(list)), list)
	}
	require.Empty(t, judgePops(writes, []string{"4"}, 1))
	require.Equal(t, []string{"[0] are lost, and 0 pops got no reply"}, judgePops(writes, []string{"4"}, 0))
	require.Equal(t, []string{"0 is reordered"}, judgePops(writes, []string{"4", "0"}, 0))
}

func TestJudgeProxyCounter(t *testing.T) {
	judge := func(second, final int64) string {
		return strings.Join(judgeCounter([]proxyWrite{{done, 1, 1}, {refused, 1, 0}, {unsure, 1, 0}, {done, 2, second}}, final), ";")
	}
	require.Empty(t, judge(2, 2)+judge(2, 3)+judge(3, 3))
	require.Contains(t, judge(1, 1), "lost")
	require.Contains(t, judge(3, 2), "lost")
	require.Contains(t, judge(4, 4), "repeated")
	require.Contains(t, judge(3, 4), "repeated")
}
