package rdb

import (
	"testing"

	"github.com/stretchr/testify/require"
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
