//go:build !race

package sendq

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestHeldRepliesDoNotAllocate(t *testing.T) {
	var out Queue
	var spares Spares
	reply := make([]byte, MaxChunk)
	send := func(b []byte) (int, error) { return len(b), nil }
	require.Zero(t, testing.AllocsPerRun(20, func() {
		for n := 5; n < MaxChunk; n *= 3 {
			var held Queue
			spares.Lend(&held, n)
			held.Add(reply[:n])
			held.Add(reply[:n])
			out.Join(held)
		}
		require.NoError(t, out.SendTo(send, &spares))
	}))
	require.Zero(t, out)
}
