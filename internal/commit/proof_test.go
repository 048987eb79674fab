package commit

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestProofKeepsTheLatestIncarnations(t *testing.T) {
	var p Proof
	require.False(t, p.Covers(""))
	for i := range 10 {
		p = p.With(strconv.Itoa(i)).With(strconv.Itoa(i))
	}
	for i := range 11 {
		require.Equal(t, i >= 2 && i < 10, p.Covers(strconv.Itoa(i)), i)
	}
	parsed, ok := ParseProof([]byte(p))
	require.True(t, ok)
	require.Equal(t, p, parsed)
	for _, bad := range []Proof{p[1:], p + p[:nameHashBytes]} {
		_, ok := ParseProof([]byte(bad))
		require.False(t, ok)
	}
}
