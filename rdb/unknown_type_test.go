package rdb

import (
	"bytes"
	"io"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUnknownTypeIsNotWritten(t *testing.T) {
	for _, v := range []Value{{Type: 7, Bytes: []byte("x")}, {Type: 6, Bytes: []byte{255}}, {Type: 6}} {
		var w Writer
		w.Value(nil, v)
		require.ErrorIs(t, w.Err(), ErrUnknownType)

		require.ErrorIs(t, WritePayload(io.Discard, nil, v, Options{}, nil), ErrUnknownType)

		payload := AppendPayload(nil, nil, v, Options{})
		require.True(t, IsNoValue(payload))
		r, err := OpenPayload(payload, false)
		require.NoError(t, err)
		_, err = r.Value(nil, &DefaultLimits)
		require.ErrorIs(t, err, ErrCorrupt)

		var out bytes.Buffer
		file := NewFileWriter(&out, FileOptions{})
		require.NoError(t, file.Header(nil))
		require.ErrorContains(t, file.Key(Entry{Key: []byte("k"), Value: v}), `unknown type: "k"`)
		require.ErrorIs(t, file.Close(), ErrUnknownType)
		require.Zero(t, out.Len())
	}
}
