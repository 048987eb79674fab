package rdb

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"

	"clusternode/internal/encoding/crc64"
	"clusternode/internal/testing/testrun"
	"clusternode/object"
)

// TestReadPayload: a payload that is read as it comes gives the same value, or the same kind of
// error, as one that lies in memory, and exactly its bytes are taken.
func TestReadPayload(t *testing.T) {
	testrun.Tier2(t)
	sp := newSpace(t)
	valkey := binary.LittleEndian.AppendUint16(valkeyHash(), versionValkey)
	payloads := [][]byte{binary.LittleEndian.AppendUint64(valkey, crc64.Update(0, valkey))}
	for _, g := range append(readGolden(t, "golden.txt"), readGolden(t, "old.txt")...) {
		payloads = append(payloads, g.payload)
	}
	for _, v := range bigValues(t, sp) {
		payloads = append(payloads, AppendPayload(nil, sp, v, written))
	}
	junk := append([]byte{byte(kindString), 3}, "abc"+strings.Repeat("junk", windowSize)...)
	junk = binary.LittleEndian.AppendUint16(junk, Version)
	payloads = append(payloads, binary.LittleEndian.AppendUint64(junk, crc64.Update(0, junk)))
	for _, good := range payloads {
		checkReadPayload(t, sp, good)
		size := int64(len(good))
		_, err := ReadPayload(io.LimitReader(bytes.NewReader(good), size/2), size, sp, &defaults, false)
		require.ErrorIs(t, err, ErrPayloadEnds)
		for _, at := range []int{0, len(good) / 3, len(good) - payloadTail, len(good) - 1} {
			bad := bytes.Clone(good)
			bad[at] ^= 0x55
			checkReadPayload(t, sp, bad)
		}
	}
}

func checkReadPayload(t *testing.T, sp *object.Space, payload []byte) {
	for _, anySum := range []bool{false, true} {
		in := bytes.NewReader(append(bytes.Clone(payload), "next"...))
		got, err := ReadPayload(iotest.HalfReader(in), int64(len(payload)), sp, &defaults, anySum)
		require.Equal(t, 4, in.Len())
		r, wantErr := OpenPayload(payload, anySum)
		var want Value
		if wantErr == nil {
			want, wantErr = r.Value(sp, &defaults)
		}
		for _, kind := range []error{ErrPayload, ErrCorrupt} {
			require.Equal(t, errors.Is(wantErr, kind), errors.Is(err, kind), "%v, want %v", err, wantErr)
		}
		if wantErr == nil {
			require.Equal(t, AppendPayload(nil, sp, want, written), AppendPayload(nil, sp, got, written))
		}
		want.Free(sp)
		got.Free(sp)
	}
}
