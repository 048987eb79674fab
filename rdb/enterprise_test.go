package rdb

import (
	"bytes"
	"io"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEnterpriseOpcodesAreSkipped(t *testing.T) {
	for _, version := range []int{9, 12, 14, versionNewest} {
		h := newHand(version).op(opEnterpriseSlot, 4095).op(opExpireMS).raw(7, 0, 0, 0, 0, 0, 0, 0).op(opEnterpriseLRU, 1<<40)
		h.key("k", 0).text("v").op(opEnterpriseLRU, 5)
		r := NewFileReader(bytes.NewReader(h.end(version)))
		it, err := r.Next()
		require.NoError(t, err)
		require.Equal(t, "k", string(it.Name))
		require.EqualValues(t, 7, it.ExpireAt, "an opcode between a TTL and its key")
		payload, err := r.Payload(nil, 100)
		require.NoError(t, err)
		require.Equal(t, "\x00\x01v", string(payload[:len(payload)-payloadTail]))
		_, err = r.Next()
		require.Equal(t, io.EOF, err)
		require.True(t, r.Summed())
	}
}

func TestUnreadableEnterpriseExportsAreNotCalledCorrupt(t *testing.T) {
	for want, file := range map[string][]byte{
		"opcode 101 of Redis Enterprise": newHand(9).op(opEnterpriseCAS, 1).end(9),
		"opcode 102 of Redis Enterprise": newHand(9).op(opEnterpriseFlags, 1).end(9),
		"gunzip":                         []byte("\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\x03"),
	} {
		err := readValues(nil, file)
		require.ErrorContains(t, err, want)
		require.NotContains(t, err.Error(), "corrupt")
		require.True(t, IsUnsupported(err))
	}
	require.ErrorIs(t, readValues(nil, newHand(9).op(opEnterpriseLRU).Buf), io.ErrUnexpectedEOF)
}
