package keyspace

import (
	"math"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// An announcement sizes the table, and does no harm if it is wrong.
func TestExpectKeys(t *testing.T) {
	for _, c := range []struct {
		expected      uint32
		keys, buckets int // buckets after the first key
	}{{0, 100, 1}, {1000, 1000, 100}, {30, 5000, 3}, {20000, 20000, maxBuckets}, {math.MaxUint32, 5000, maxBuckets}} {
		ks := newTest(t, Options{Databases: 2})
		ks.ExpectKeys(7, c.expected)
		key := func(i int) (uint64, []byte) { k := []byte(strconv.Itoa(i)); return ks.Hash(k), k }
		put := func(p *Part, i int) {
			hash, k := key(i)
			_, err := p.Put(hash, k, TypeString, EncRaw, k, 0, false, 0)
			require.NoError(t, err)
		}
		p := ks.Part(0, 7)
		for other, want := range map[*Part]int{p: c.buckets, ks.Part(0, 8): 1, ks.Part(1, 7): 1} {
			put(other, 0)
			require.Equal(t, want, int(other.seg.buckets))
		}
		for i := range c.keys {
			put(p, i)
		}
		require.Equal(t, c.keys, p.Len())
		for i := range c.keys {
			require.True(t, p.Remove(key(i)))
		}
		ks.ExpectKeys(7, 0)
		require.Zero(t, p.expectedBuckets(0))
	}
}
