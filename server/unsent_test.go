package server

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/sys/bufpool"
)

// TestUnsent compares the chunks with one growing slice.
func TestUnsent(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(1, 1))
	for range repeats(5, 50) {
		var u unsent
		var want []byte
		var spare [][]byte
		m := &memory{keep: true}
		for range 200 {
			if r.IntN(3) > 0 {
				n := r.IntN(3000)
				if r.IntN(20) == 0 {
					n = maxChunk + r.IntN(1000)
				}
				b := bytes.Repeat([]byte{byte(r.Uint32())}, n)
				want = append(want, b...)
				if u.size == 0 && spare != nil {
					u.start(spare)
					spare = nil
				}
				if !u.add(b) {
					clear(b)
				}
			} else {
				m.limit = r.IntN(50_000)
				last, err := u.sendTo(m)
				require.NoError(t, err)
				if last != nil {
					spare = last
				}
			}
			require.Equal(t, len(want)-len(m.sent), u.size)
		}
		m.limit = 1 << 30
		_, err := u.sendTo(m)
		require.NoError(t, err)
		require.Zero(t, u.size)
		require.Nil(t, u.chunks)
		require.True(t, bytes.Equal(want, m.sent))
	}
}

// A buffer goes back to the pool only when it was sent, and never if other clients share it.
func TestUnsentReusesOnlyItsSentBuffers(t *testing.T) {
	const size = maxChunk + 1
	r := rand.New(rand.NewPCG(2, 2))
	shared := append(bufpool.Get(size), bytes.Repeat([]byte{'s'}, size)...)
	var u unsent
	var want []byte
	m := &memory{keep: true}
	for i := 0; i < 40 || u.size > 0; i++ {
		var part unsent
		reply := append(bufpool.Get(size), bytes.Repeat([]byte{byte(i)}, size)...)
		switch {
		case i >= 40:
		case i%3 == 0:
			part.add(shared)
			want = append(want, bytes.Repeat([]byte{'s'}, size)...)
		case i%3 == 1:
			require.True(t, part.add(reply))
			part.own(reply)
			want = append(want, reply...)
		default:
			part.addCopy(reply)
			want = append(want, reply...)
		}
		u.join(part)
		m.limit = r.IntN(2 * size)
		_, err := u.sendTo(m)
		require.NoError(t, err)
	}
	require.True(t, bytes.Equal(want, m.sent))
}
