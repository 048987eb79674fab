package cluster

import (
	"bytes"

	"clusternode/cluster"
	"clusternode/internal/command/core"
	"clusternode/resp"
	"clusternode/slots"
)

// clusterMoveSpecs are the commands of moves of slots in one step, as Valkey 9 has them. Their
// handlers are the server's: the nodes talk with each other.
var clusterMoveSpecs = []*core.Spec{
	{Name: "cancelslotmigrations", Arity: 2, Flags: clusterAdmin, Blocks: true},
	{Name: "getslotmigrations", Arity: 2, Flags: clusterAdmin},
	{Name: "migrateslots", Arity: -4, Flags: clusterAdmin, Blocks: true},
	{Name: "migration", Arity: -4, Flags: clusterAdmin}, // as in Redis 8.4
	{Name: "syncslots", Arity: -3, Flags: clusterAdmin, Blocks: true},
}

// SlotMove is one group of CLUSTER MIGRATESLOTS.
type SlotMove struct {
	Slots slots.Set
	To    string // node id
}

// ParseMigrateSlots reads the arguments of CLUSTER MIGRATESLOTS SLOTSRANGE start end [start
// end ...] NODE id [SLOTSRANGE ...]. problem is the error's text.
func ParseMigrateSlots(args [][]byte) (moves []SlotMove, problem string) {
	var all slots.Set
	for rest := args[2:]; len(rest) > 0; {
		// valkey-cli 9.1 sends this word with its terminating NUL byte.
		if !core.EqualFold(bytes.TrimSuffix(rest[0], []byte{0}), "slotsrange") {
			return nil, resp.ErrSyntax
		}
		set, n, problem := core.ParseSlotRanges(rest[1:])
		if problem != "" {
			return nil, problem
		}
		if rest = rest[1+n:]; len(rest) < 2 || !core.EqualFold(rest[0], "node") {
			return nil, resp.ErrSyntax
		}
		if len(rest[1]) != cluster.IDLen {
			return nil, "ERR Invalid node name"
		}
		for s := range set.All() {
			if all.Has(s) {
				return nil, "ERR Slot ranges in migrations overlap"
			}
		}
		all.Union(&set)
		moves = append(moves, SlotMove{set, string(rest[1])})
		rest = rest[2:]
	}
	return moves, ""
}
