package reactor

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBuffersDoNotShareMemory(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	var got [4]Buffer
	var want [4]bytes.Buffer
	for step := range 3000 {
		i := r.IntN(len(got))
		b := bytes.Repeat([]byte{byte(step)}, r.IntN(100<<r.IntN(10)))
		if r.IntN(5) < 2 {
			got[i].Add(b)
			want[i].Write(b)
		} else {
			require.True(t, bytes.Equal(want[i].Next(len(b)), b[:got[i].Take(b)]))
		}
		require.Equal(t, want[i].Len(), got[i].Len())
	}
}

func TestBufferThatNeverEmptiesStaysSmall(t *testing.T) {
	var q Buffer
	piece := make([]byte, 1000)
	q.Add(piece)
	for range 1000 {
		q.Add(piece)
		q.Drop(len(piece))
	}
	require.Less(t, cap(q.buf), 4*len(piece))
}
