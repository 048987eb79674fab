package migration

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFence(t *testing.T) {
	var f Fence
	require.False(t, f.Refuses(1, 1))
	require.False(t, f.Accepts(1, 0), "no ticket was issued")

	f.Raise(1, 10, 77)
	require.True(t, f.Refuses(1, 10) && f.Accepts(1, 77))
	require.False(t, f.Refuses(1, 11) || f.Refuses(2, 10) || f.Accepts(2, 77))

	f.Raise(1, 9, 78)
	require.True(t, f.Refuses(1, 10) && f.Accepts(1, 78))
	require.False(t, f.Accepts(1, 77))

	f.RaiseAll(20)
	require.True(t, f.Refuses(2, 20))
	require.False(t, f.Refuses(1, 21) || f.Accepts(1, 78))
}
