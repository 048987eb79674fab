package keyspace

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/object"
)

// TestGuest: a value that was made beside its key becomes its value, whatever happened to the
// database meanwhile, and nothing is left of what was flushed.
func TestGuest(t *testing.T) {
	for _, flushed := range []bool{false, true} {
		ks, err := New(Options{Poison: true})
		require.NoError(t, err)
		x := ks.NewExecutor("test")
		x.Enter()
		g := ks.Invite(0, 5)
		h := object.NewHashBuilder(g.Space(), nil, true)
		set := func(from, to int) {
			for i := from; i < to; i++ {
				_, err := h.Hash.Set(fmt.Append(nil, i), []byte("value"), 0, object.HashLimits{})
				require.NoError(t, err)
			}
		}
		set(0, 500)
		if flushed {
			_, err := ks.Part(0, 5).Put(2, []byte("other"), TypeString, EncRaw, nil, 0, false, 0)
			require.NoError(t, err)
			x.Exclusive(func() { ks.FlushAll(true) })
		}
		set(500, 1000)
		enc, value := h.Value()
		p := ks.Part(0, 5)
		require.Equal(t, !flushed, p.Space() == g.Space())
		if flushed {
			require.NotZero(t, ks.pool.Stats().Used, "it is in use")
			g.Discard(TypeHash, enc, value)
		} else {
			_, err := p.Put(1, []byte("key"), TypeHash, enc, value, 0, false, 0)
			require.NoError(t, err)
			e := object.HashOf(p.Space(), enc, p.Find(1, []byte("key")).Value())
			require.Equal(t, 1000, e.Len())
			require.True(t, p.Remove(1, []byte("key")))
		}
		g.Go()
		x.Leave()
		x.Close()
		ks.Collect()
		require.Zero(t, ks.pool.Stats().Used)
		ks.Close()
	}
}
