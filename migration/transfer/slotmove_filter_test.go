package transfer

import (
	"math/rand/v2"
	"strings"
	"testing"

	"clusternode/internal/command/core"
	"clusternode/internal/command/families"
	"clusternode/resp"
	"clusternode/slots"

	"github.com/stretchr/testify/require"
)

// TestSlotFilter: out of the stream come the changes of some slots, however it is cut, and
// transactions as single commands.
func TestSlotFilter(t *testing.T) {
	table := core.NewTable(nil, families.All()...)
	var set slots.Set
	set.Add(slots.Of([]byte("in")))
	stream := []struct {
		text  string
		taken bool
	}{
		{"SELECT 0", false}, {"SET in 1", true}, {"SET out 1", false}, {"DEL {in}a {in}b", true}, {"PUBLISH in news", false},
		{"MULTI", false}, {"SET in 2", true}, {"PEXPIREAT in 3", true}, {"EXEC", false},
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
		f := slotFilter{table: table, slots: &set}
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
	f := slotFilter{table: table, slots: &set}
	_, err := f.take(words("FLUSHALL"))
	require.ErrorIs(t, err, errMoveFlushed)
}

func words(list ...string) []byte {
	var w resp.Writer
	w.Strings(list)
	return w.Buf
}

func TestSlotFilterSelectsDatabases(t *testing.T) {
	encode := func(text string) (b []byte) {
		for c := range strings.SplitSeq(text, ",") {
			b = append(b, words(strings.Fields(c)...)...)
		}
		return b
	}
	var set slots.Set
	set.Add(slots.Of([]byte("in")))
	f := slotFilter{table: core.NewTable(nil, families.All()...), slots: &set, db: 2, targetDB: -1}
	got, err := f.take(encode("SET in 1, MULTI, SELECT 1, SET out 1, EXEC, MOVE in 3, SELECT 5, DEL out, MULTI, SELECT 0, DEL in, EXEC"))
	require.NoError(t, err)
	require.Equal(t, string(encode("SELECT 2, SET in 1, SELECT 1, MOVE in 3, SELECT 0, DEL in")), string(got))
}

// Effects have the original names, such as DEL for an expired key.
func TestSlotFilterKnowsRenamedCommands(t *testing.T) {
	f := slotFilter{table: core.NewTable(nil, families.All()...), slots: slots.Full()}
	require.NoError(t, f.table.Rename("del", ""))
	got, err := f.take(words("DEL", "k"))
	require.NoError(t, err)
	require.Equal(t, words("DEL", "k"), got)
}
