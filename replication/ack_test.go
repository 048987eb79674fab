package replication

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCutAck(t *testing.T) {
	for _, fack := range []int64{-1, 0, 1 << 40} {
		ack := AppendAck(nil, 12, fack)
		offset, synced, rest, ok := CutAck(append(ack, "more"...))
		require.Equal(t, []any{int64(12), max(fack, 0), "more", true}, []any{offset, synced, string(rest), ok})
		for i := range ack {
			_, _, _, ok = CutAck(ack[:i])
			require.False(t, ok, "%q is incomplete", ack[:i])
		}
	}
	for _, other := range [][]byte{AppendReceipt(nil, 1, 2), AppendResignation(nil), []byte("\n")} {
		_, _, _, ok := CutAck(other)
		require.False(t, ok, "%q", other)
	}
}

// Whatever CutAck takes is what AppendAck writes.
func FuzzCutAck(f *testing.F) {
	f.Add(AppendAck(nil, 12, -1))
	f.Add(AppendAck(AppendAck(nil, 0, 7), 1, 1))
	f.Fuzz(func(t *testing.T, b []byte) {
		if offset, fack, rest, ok := CutAck(b); ok && fack >= 0 {
			written := []string{string(AppendAck(nil, offset, fack)), string(AppendAck(nil, offset, -1))}
			require.Contains(t, written, string(b[:len(b)-len(rest)]))
		}
	})
}
