package cluster

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestParseMigrateSlots: groups of ranges, and the errors of Valkey 9.
func TestParseMigrateSlots(t *testing.T) {
	a, b := strings.Repeat("a", 40), strings.Repeat("b", 40)
	parse := func(text string) ([]SlotMove, string) {
		args := [][]byte{[]byte("CLUSTER"), []byte("MIGRATESLOTS")}
		for _, word := range strings.Fields(text) {
			args = append(args, []byte(word))
		}
		return ParseMigrateSlots(args)
	}
	moves, problem := parse("slotsrange 0 9 20 29 node " + a + " SLOTSRANGE\x00 10 19 NODE " + b)
	require.Empty(t, problem)
	require.Len(t, moves, 2)
	require.Equal(t, []string{"0-9 20-29", a, "10-19", b}, []string{moves[0].Slots.String(), moves[0].To, moves[1].Slots.String(), moves[1].To})

	for text, want := range map[string]string{
		"INVALID 0 1":              "ERR syntax error",
		"SLOTSRANGE 0":             "ERR No end slot for final slot range",
		"SLOTSRANGE 16385 16388":   "ERR Invalid or out of range slot",
		"SLOTSRANGE 16380 16388":   "ERR Invalid or out of range slot",
		"SLOTSRANGE -1 2":          "ERR Invalid or out of range slot",
		"SLOTSRANGE a 0":           "ERR No slot ranges specified",
		"SLOTSRANGE 0 a":           "ERR Invalid or out of range slot",
		"SLOTSRANGE 1 0":           "ERR Start slot number 1 is greater than end slot number 0",
		"SLOTSRANGE 0 5 3 6":       "ERR Slot range 3-6 overlaps with previous range 0-5",
		"SLOTSRANGE 3 6 0 5":       "ERR Slot range 0-5 overlaps with previous range 3-6",
		"SLOTSRANGE 0 0":           "ERR syntax error",
		"SLOTSRANGE 0 0 NODE":      "ERR syntax error",
		"SLOTSRANGE 0 0 NODE blah": "ERR Invalid node name",
		"SLOTSRANGE 1 1 NODE " + a + " SLOTSRANGE 0 2 NODE " + b: "ERR Slot ranges in migrations overlap",
	} {
		_, problem := parse(text)
		require.Equal(t, want, problem, text)
	}
}
