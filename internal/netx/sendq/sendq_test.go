package sendq

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/sys/bufpool"
	"clusternode/internal/testing/testrun"
)

func TestShortHeldRepliesShareChunks(t *testing.T) {
	var out Queue
	for range 1000 {
		var held Queue
		held.Add([]byte("+OK\r\n"))
		out.Join(held)
	}
	require.Equal(t, 2, out.Chunks())
	m := &memory{limit: 1 << 30}
	require.NoError(t, out.SendTo(m.send, nil))
	require.Equal(t, bytes.Repeat([]byte("+OK\r\n"), 1000), m.sent)
}

// TestQueue compares the chunks with one growing slice.
func TestQueue(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(1, 1))
	for range 5 {
		var u Queue
		var want []byte
		var spares Spares
		m := &memory{}
		for range 200 {
			if r.IntN(3) > 0 {
				n := r.IntN(100 << r.IntN(9))
				if r.IntN(20) == 0 {
					n = MaxChunk + r.IntN(1000)
				}
				b := bytes.Repeat([]byte{byte(r.Uint32())}, n)
				want = append(want, b...)
				spares.Lend(&u, n)
				if !u.Add(b) {
					clear(b)
				}
			} else {
				m.limit = r.IntN(50_000)
				require.NoError(t, u.SendTo(m.send, &spares))
			}
			require.Equal(t, len(want)-len(m.sent), u.size)
		}
		m.limit = 1 << 30
		require.NoError(t, u.SendTo(m.send, nil))
		require.Zero(t, u)
		require.True(t, bytes.Equal(want, m.sent))
	}
}

// A buffer goes back to the pool only when it was sent, and never if other clients share it.
func TestQueueReusesOnlyItsSentBuffers(t *testing.T) {
	testrun.Tier2(t)
	const size = MaxChunk + 1
	r := rand.New(rand.NewPCG(2, 2))
	shared := append(bufpool.Get(size), bytes.Repeat([]byte{'s'}, size)...)
	var u Queue
	var want []byte
	m := &memory{}
	for i := 0; i < 40 || u.size > 0; i++ {
		var part Queue
		reply := append(bufpool.Get(size), bytes.Repeat([]byte{byte(i)}, size)...)
		switch {
		case i >= 40:
		case i%3 == 0:
			part.Add(shared)
			want = append(want, bytes.Repeat([]byte{'s'}, size)...)
		case i%3 == 1:
			require.True(t, part.Add(reply))
			part.Own(reply)
			want = append(want, reply...)
		default:
			part.AddCopy(reply)
			want = append(want, reply...)
		}
		u.Join(part)
		m.limit = r.IntN(2 * size)
		require.NoError(t, u.SendTo(m.send, nil))
	}
	require.True(t, bytes.Equal(want, m.sent))
}

// memory is a transport that takes up to limit bytes at a time.
type memory struct {
	sent  []byte
	limit int
}

func (m *memory) send(b []byte) (int, error) {
	n := min(len(b), m.limit)
	m.sent = append(m.sent, b[:n]...)
	return n, nil
}
