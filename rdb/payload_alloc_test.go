package rdb

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestPayloadDoesNotAllocatePerElement(t *testing.T) {
	sp := newSpace(t)
	for name, v := range bigValues(t, sp) {
		for _, o := range []Options{{}, {Valkey: true}} {
			buf := AppendPayload(nil, sp, v, o)
			require.Less(t, testing.AllocsPerRun(2, func() { AppendPayload(buf[:0], sp, v, o) }), 50.0, name)
		}
	}
}

// TestTransientValue: reused buffers give the same values, and the payload is not changed.
func TestTransientValue(t *testing.T) {
	testrun.Tier2(t)
	sp := newSpace(t)
	values := bigValues(t, sp)
	values["short"] = Value{Bytes: bytes.Repeat([]byte("abc"), 100)}
	values["number"] = Value{Bytes: []byte("12345")}
	var buf Buffers
	for name, v := range values {
		for _, o := range []Options{{}, {Compress: true}} {
			payload := AppendPayload(nil, sp, v, o)
			for range 2 {
				input := bytes.Clone(payload)
				r, err := OpenPayload(input, false)
				require.NoError(t, err)
				got, err := r.TransientValue(sp, &DefaultLimits, &buf)
				require.NoError(t, err)
				r, _ = OpenPayload(payload, false)
				want, err := r.Value(sp, &DefaultLimits)
				require.NoError(t, err)
				require.True(t, bytes.Equal(payload, input), name)
				require.True(t, bytes.Equal(AppendPayload(nil, sp, want, o), AppendPayload(nil, sp, got, o)), name)
				got.Free(sp)
				want.Free(sp)
			}
		}
	}
}
