package server

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/resp"
	"clusternode/slots"
)

// TestSlotFilter: out of the stream come the changes of some slots, however it is cut, and
// transactions as a whole.
func TestSlotFilter(t *testing.T) {
	n := startNode(t, false)
	var set slots.Set
	set.Add(slots.Of([]byte("in")))
	stream := []struct {
		text  string
		taken bool
	}{
		{"SELECT 0", false}, {"SET in 1", true}, {"SET out 1", false}, {"DEL {in}a {in}b", true}, {"PUBLISH in news", false},
		{"MULTI", true}, {"SET in 2", true}, {"PEXPIREAT in 3", true}, {"EXEC", true},
		{"MULTI", false}, {"SET out 2", false}, {"EXEC", false},
		{"PING", false}, {"XGROUP CREATE in group $ MKSTREAM", true}, {"SPUBLISH in news", false}, {"BITOP NOT {in}c in", true},
	}
	var all, want []byte
	for _, c := range stream {
		one := words(strings.Fields(c.text)...)
		all = append(all, one...)
		if c.taken {
			want = append(want, one...)
		}
	}
	for seed := range uint64(50) {
		r := rand.New(rand.NewPCG(seed, 1))
		f := slotFilter{table: n.s.env.Table, slots: &set}
		var got []byte
		for rest := all; len(rest) > 0; {
			cut := min(1+r.IntN(60), len(rest))
			out, err := f.take(rest[:cut])
			require.NoError(t, err)
			got = append(got, out...)
			rest = rest[cut:]
		}
		require.Equal(t, string(want), string(got), "seed %d", seed)
	}
	f := slotFilter{table: n.s.env.Table, slots: &set}
	_, err := f.take(words("FLUSHALL"))
	require.ErrorIs(t, err, errMoveFlushed)
}

func words(list ...string) []byte {
	var w resp.Writer
	w.Strings(list)
	return w.Buf
}

// TestHolds: what waits for slots that change their owner, and what does not.
func TestHolds(t *testing.T) {
	n := startNode(t, false)
	var set slots.Set
	set.Add(slots.Of([]byte("held")))
	release := n.s.slotMoves.holds.hold(&set)
	c := n.dial()
	require.Equal(t, "+OK", c.do("SET", "free", "1"))
	require.Equal(t, "(null $)", c.do("GET", "held"))
	late := n.dial()
	late.send("SET", "held", "1")
	transaction := n.dial()
	for _, text := range []string{"MULTI", "GET held", "EXEC"} { // it only reads
		transaction.do(strings.Fields(text)...)
	}
	flush := n.dial()
	flush.send("FLUSHALL")
	require.Eventually(t, func() bool { return n.s.slotMoves.holds.lot.blocked.Load() == 2 }, waitLong, waitStep)
	require.Equal(t, `$"1"`, c.do("GET", "free"))
	release()
	require.Equal(t, "+OK", late.read())
	require.Equal(t, "+OK", flush.read())

	n.s.slotMoves.holds.between(nil, &set)
	late.send("GET", "held")
	require.Eventually(t, func() bool { return n.s.slotMoves.holds.lot.blocked.Load() == 1 }, waitLong, waitStep)
	n.s.slotMoves.holds.between(nil, nil)
	require.Equal(t, "(null $)", late.read())
}
