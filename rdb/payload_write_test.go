package rdb

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/object"
)

// busyStream is a stream with many nodes, and groups whose consumers have much to do.
func busyStream(t testing.TB, sp *object.Space) Value {
	h := newShell(sp, object.TypeStream, object.EncStream, object.ExtendedStreamSize)
	object.InitStream(h.b)
	s := object.OpenStream(&h)
	const n = 5000
	for i := range uint64(n) {
		require.NoError(t, s.Append(object.StreamID{MS: i + 1}, [][]byte{[]byte("field"), []byte(strings.Repeat("v", 50))}, object.StreamLimits{Entries: 100}))
	}
	for _, name := range []string{"early", "late"} {
		_, err := s.CreateGroup([]byte(name), object.StreamID{MS: n}, n)
		require.NoError(t, err)
		g, _, err := s.OpenGroup([]byte(name))
		require.NoError(t, err)
		for c := range 3 {
			who, _, err := g.OpenConsumer(fmt.Append(nil, "consumer", c), 1)
			require.NoError(t, err)
			for i := uint64(c); i < n; i += 3 {
				require.NoError(t, g.Assign(&who, object.StreamPending{ID: object.StreamID{MS: i + 1}, Time: 5, Count: 1}))
			}
		}
	}
	return h.value()
}

// TestWritePayload: what is written in pieces is the same payload. When the value is gone in one
// of the rests, nothing of it is read any more.
func TestWritePayload(t *testing.T) {
	testrun.Tier2(t)
	sp := newSpace(t)
	values := bigValues(t, sp)
	busy := busyStream(t, sp)
	defer busy.Free(sp)
	values["busy"] = busy
	for name, v := range values {
		for _, old := range []bool{false, true} {
			want := AppendPayload(nil, sp, v, Options{Old: old})
			var got bytes.Buffer
			rests, last := 0, 0
			require.NoError(t, WritePayload(&got, sp, v, Options{Compress: true, Old: old}, func() error {
				rests++
				require.Less(t, got.Len()-last, 2*flushSize+10_000, name)
				last = got.Len()
				return nil
			}))
			require.True(t, bytes.Equal(want, got.Bytes()), name)
			size, err := PayloadSize(sp, v, Options{Compress: true, Old: old}, func() error { return nil })
			require.NoError(t, err)
			require.Equal(t, len(want), size, name)
			require.Equal(t, len(want) > 2*flushSize, rests > 0, name)

			errGone := errors.New("gone")
			for end := range rests {
				mine, err := object.Copy(sp, sp, v.Type, v.Enc, v.Bytes)
				require.NoError(t, err)
				gone := Value{Type: v.Type, Enc: v.Enc, Bytes: mine}
				require.Equal(t, errGone, WritePayload(&got, sp, gone, Options{Old: old}, func() error {
					if end--; end >= 0 {
						return nil
					}
					gone.Free(sp)
					return errGone
				}), name)
			}
		}
	}
}
