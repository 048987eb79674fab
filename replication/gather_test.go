package replication

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func randomBytes(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b)
	return b
}

// A reader that takes any part of what it is offered gets the stream exactly, beside a writer.
func TestGatherWithShortWrites(t *testing.T) {
	testrun.Tier2(t)
	want := randomBytes(200 * blockSize)
	s := NewStream()
	s.Begin(blockSize)
	c, _ := s.CursorAt(0)
	s.Append(-1, -1, want[:20*blockSize])
	done := make(chan struct{})
	go func() {
		defer close(done)
		r := rand.New(rand.NewPCG(1, 2))
		for rest := want[20*blockSize:]; len(rest) > 0; s.Wake() {
			n := min(1+r.IntN(3*blockSize), len(rest))
			s.Append(-1, -1, rest[:n])
			rest = rest[n:]
		}
	}()
	var vec [GatherBlocks][]byte
	var got []byte
	r, most := rand.New(rand.NewPCG(3, 4)), 0
	for len(got) < len(want) {
		if c.Next() == nil {
			<-c.Ready()
			continue
		}
		var all []byte
		offered, used := c.Gather(&vec, func(parts [][]byte) int {
			all, most = bytes.Join(parts, nil), max(most, len(parts))
			boundary := len(parts[0]) + r.IntN(len(parts))*blockSize
			return min(len(all), []int{0, r.IntN(len(all)), boundary, boundary + 1, len(all)}[r.IntN(5)])
		})
		require.Len(t, all, offered)
		got = append(got, all[:used]...)
		require.EqualValues(t, len(got), c.Offset())
	}
	<-done
	require.True(t, bytes.Equal(want, got))
	require.Equal(t, GatherBlocks, most)
	require.LessOrEqual(t, s.Bytes(), int64(2*blockCost), "blocks that were sent are freed")
	c.Close()
	s.End()
	require.Zero(t, s.Bytes())
}

func TestResetSparesGatheredBlocks(t *testing.T) {
	want := randomBytes(4 * blockSize)
	s := NewStream()
	s.Begin(blockSize)
	c, _ := s.CursorAt(0)
	s.Append(-1, -1, want)
	var vec [GatherBlocks][]byte
	offered, _ := c.Gather(&vec, func(parts [][]byte) int {
		s.Reset(0)
		s.Append(-1, -1, make([]byte, len(want)))
		require.True(t, bytes.Equal(want, bytes.Join(parts, nil)))
		return 2*blockSize + 1
	})
	require.Equal(t, len(want), offered)
	offered, _ = c.Gather(&vec, nil)
	require.Zero(t, offered, "the cursor is lost")
	c.Close()
	s.End()
	require.Zero(t, s.Bytes())
}
