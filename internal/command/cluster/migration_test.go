package cluster

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/slots"
)

func FuzzClusterArguments(f *testing.F) {
	for _, seed := range []string{"import 1 2 5 9", "status id x", "cancel all", "0 slot 5 match {b}*", "x-{b}-77 count 3 type set"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		args := append([][]byte{[]byte("cluster"), []byte("migration")}, bytes.Split(text, []byte(" "))...)
		if len(args) >= 4 {
			if r, problem := ParseMigration(args); problem == "" {
				require.Equal(t, r.Action == MigrationImport, !r.Slots.Empty())
			}
		}
		if o, problem := parseClusterScan(args[1:]); problem == "" {
			require.True(t, o.Count > 0 && o.last < slots.Count)
			require.True(t, o.initial || o.slot == slots.Of(args[2]))
		}
	})
}

func TestClusterCursorNamesItsSlot(t *testing.T) {
	for s := range slots.Full().All() {
		o, problem := parseClusterScan([][]byte{nil, []byte(clusterCursor("f", s, 7))})
		require.True(t, problem == "" && o.slot == s && o.Cursor == 7 && string(o.fingerprint) == "f", "slot %d", s)
	}
}
