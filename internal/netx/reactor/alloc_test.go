//go:build !race

package reactor

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBufferDoesNotAllocate(t *testing.T) {
	var q Buffer
	piece := make([]byte, 300)
	require.Zero(t, testing.AllocsPerRun(20, func() {
		for q.Len() < Window {
			q.Add(piece)
		}
		q.Drop(q.Len())
	}))
	require.Zero(t, q)
}
