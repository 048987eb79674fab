package rdb

import (
	"bytes"
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/object"
)

type fieldWithTTL struct {
	value    string
	expireAt int64
}

// FuzzPayloadFields checks that Fields agrees with the decoder on every hash that it accepts.
func FuzzPayloadFields(f *testing.F) {
	for _, name := range []string{"redis88", "valkey91"} {
		for _, payload := range payloadsOf(f, sample(f, name)) {
			f.Add(payload)
		}
	}
	sp := newSpace(f)
	f.Fuzz(func(t *testing.T, payload []byte) {
		info, err := InspectPayload(bytes.NewReader(payload), int64(len(payload)))
		if err != nil {
			require.ErrorIs(t, err, ErrPayload)
			return
		}
		got := map[string]fieldWithTTL{}
		fieldsErr := info.Fields(func(field, value []byte, expireAt int64) error {
			got[string(field)] = fieldWithTTL{string(value), expireAt}
			return nil
		})
		if fieldsErr != nil {
			require.ErrorIs(t, fieldsErr, ErrCorrupt)
		}
		r, err := OpenPayload(payload, true)
		if err != nil || !info.HasFieldTTLs() {
			return
		}
		v, err := r.Value(sp, &defaults)
		if err != nil {
			return
		}
		defer v.Free(sp)
		want := map[string]fieldWithTTL{}
		h := object.HashOf(sp, v.Enc, v.Bytes)
		h.Each(func(field, value []byte, expireAt int64) bool {
			want[string(field)] = fieldWithTTL{string(value), expireAt}
			return true
		})
		require.NoError(t, fieldsErr)
		require.Equal(t, want, got)
	})
}

func TestWritePayloadOfFile(t *testing.T) {
	for _, name := range []string{"redis88", "redis88-unsupported", "valkey91"} {
		want := payloadsOf(t, sample(t, name))
		r := newFileReader(bytes.NewReader(sample(t, name)), smallWindow)
		r.PassModules()
		got := map[string][]byte{}
		for it, err := r.Next(); err != io.EOF; it, err = r.Next() {
			require.NoError(t, err)
			if it.Kind == ItemKey {
				key := string(it.Name)
				var payload bytes.Buffer
				require.NoError(t, r.WritePayload(&payload))
				got[key] = payload.Bytes()
			}
		}
		require.Equal(t, want, got, name)
	}
}
