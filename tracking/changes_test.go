package tracking

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestRepeatedChangesTakeBoundedMemory(t *testing.T) {
	testrun.Tier2(t)
	var prefixes Prefixes
	var changes Changes
	prefixes.Add("", 1)
	prefixes.Add("b", 2)
	a, b := strings.Repeat("a", 1000), strings.Repeat("b", 1000)
	changes.Add(&prefixes, 0, []byte("once"), 3)
	for i := range Client(10_000) {
		changes.Add(&prefixes, 0, []byte(a), i)
		changes.Add(&prefixes, 0, []byte(b), i+1)
	}
	require.Less(t, len(changes.log), compactFrom+10_000)
	got := map[string]Client{}
	changes.Take(func(p *Prefix, keys []Key) {
		for _, k := range keys {
			got[p.text+":"+string(k.Name)] += k.By
		}
	})
	require.Equal(t, map[string]Client{":once": 3, ":" + a: 9999, ":" + b: 10_000, "b:" + b: 10_000}, got)
}
