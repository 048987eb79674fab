package osproc

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestParseCPUs(t *testing.T) {
	for list, want := range map[string][]int{
		"0":         {0},
		"1,3":       {1, 3},
		"2-4":       {2, 3, 4},
		"0-7:2,9":   {0, 2, 4, 6, 9},
		"1023":      {1023},
		"5,5,4-5:9": {4, 5},
	} {
		set, ok := ParseCPUs(list)
		require.True(t, ok, list)
		require.Equal(t, len(want), set.Count(), list)
		for _, cpu := range want {
			require.True(t, set.IsSet(cpu), list)
		}
	}
	for _, list := range []string{"", "x", "-1", "1-", "3-1", "1024", "0-1024", "1,", "1:2", "0-4:0", "0-4:x", "1 2"} {
		_, ok := ParseCPUs(list)
		require.False(t, ok, "%q", list)
	}
}
