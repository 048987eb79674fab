package aof

import (
	"bytes"
	"testing"

	"clusternode/rdb"

	"github.com/stretchr/testify/require"
)

func TestUnknownTypeFailsTheRewrite(t *testing.T) {
	for _, v := range []rdb.Value{{Type: 7, Bytes: []byte("x")}, {Type: 6, Bytes: []byte{255}}, {Type: 6}} {
		var out bytes.Buffer
		w := NewCommandWriter(&out)
		require.ErrorIs(t, w.SlotKey(0, rdb.Entry{Key: []byte("k"), Value: v, ExpireAt: 1}), rdb.ErrUnknownType)
		require.ErrorContains(t, w.Close(), `key "k"`)
		require.Zero(t, out.Len())
	}
}
