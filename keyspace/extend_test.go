package keyspace

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
)

// Extending a block may move it, so it must not happen to a block that a snapshot needs.
func TestGrowingAMappingDuringASnapshot(t *testing.T) {
	for _, whileRead := range []bool{false, true} {
		ks := newTest(t, Options{Databases: 1})
		value := bytes.Repeat([]byte("value"), 500_000)
		ks.putBytes(t, 0, "k", value)
		grow := func() {
			ks.writer(0, "k", func(p *Part, hash uint64, k []byte) {
				for _, size := range []int{4 << 20, 6 << 20} { // the snapshot does not need the second block
					e, err := p.Grow(hash, k, TypeString, EncRaw, 0, size)
					require.NoError(t, err)
					require.True(t, bytes.HasPrefix(e.Value(), value))
					require.Equal(t, size-len(value), bytes.Count(e.Value(), []byte{0}))
				}
			})
		}
		s, seen := ks.mustSnapshot(t, SnapshotOptions{Dir: t.TempDir()}), 0
		if !whileRead {
			grow()
		}
		require.NoError(t, s.Each(func(r *Record) error {
			if seen++; whileRead {
				grow()
			}
			require.True(t, bytes.Equal(value, r.Value))
			return nil
		}))
		require.Equal(t, 1, seen)
		s.Close()
		<-s.Done()
		ks.requireEmpty(t)
	}
}
