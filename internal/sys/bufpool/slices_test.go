package bufpool

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSlicesReuseOnlyWhatFits(t *testing.T) {
	s, reused := append(make([]int, 0, 4), 1, 2), false
	for range 50 { // a sync.Pool may drop what it gets
		for _, c := range []struct {
			offered, more int
			fits          bool
		}{{100, 98, true}, {100, 99, false}, {100, 2, false}, {maxElements + 1, 10, false}} {
			var p Slices[int]
			p.Put(make([]int, 7, c.offered))
			got := p.Spare(s, c.more)
			require.Equal(t, s, got)
			if &got[0] != &s[0] {
				reused = true
				require.True(t, c.fits && cap(got) == c.offered, "%+v", c)
				require.Nil(t, p.Spare(nil, 1), "a slice has one user")
			}
		}
	}
	require.True(t, reused)
}
