package proxy

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/slots"
)

func TestMirrorFor(t *testing.T) {
	everywhere := &mirror{explicit: true}
	in := func(slot slots.Slot) *mirror { return &mirror{explicit: true, oneSlot: true, slot: slot} }
	for which, want := range map[topic]*mirror{
		{"news.*", true}:              nil,
		{"*", false}:                  nil,
		{"__key", true}:               nil,
		{"__keyboard@*", true}:        nil,
		{"*", true}:                   {},
		{`\__key*`, true}:             {},
		{"__key*@*__:*", true}:        everywhere,
		{"__keyspace@1*", true}:       everywhere,
		{"__keyspace@0__:k*", true}:   everywhere,
		{"__keyevent@0__:set", false}: everywhere,
		{"__keyspace@0__:k*", false}:  in(slots.Of([]byte("k*"))),
		{"__keyevent@2__:*", true}:    in(slots.OfDatabase(2)),
	} {
		require.Equal(t, want, mirrorFor(which, 1), "%v", which)
	}
}
