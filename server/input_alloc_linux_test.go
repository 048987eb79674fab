//go:build !race

package server

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSmallQueryBuffersDoNotAllocate(t *testing.T) {
	w, c := &worker{l: new(loop)}, new(conn)
	w.s = startNode(t, true).s
	piece := make([]byte, smallInput/4)
	require.Zero(t, testing.AllocsPerRun(1000, func() {
		for range 4 {
			w.keep(c, piece)
		}
		w.moveInput(c, nil, 0)
	}))
}
