package command

import (
	"bytes"

	"clusternode/cluster"
	"clusternode/resp"
	"clusternode/slots"
)

// clusterMoveSpecs are the commands of moves of slots in one step, as Valkey 9 has them. Their
// handlers are the server's: the nodes talk with each other.
var clusterMoveSpecs = []*Spec{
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
		if !equalFold(bytes.TrimSuffix(rest[0], []byte{0}), "slotsrange") {
			return nil, resp.ErrSyntax
		}
		set, n, problem := ParseSlotRanges(rest[1:])
		if problem != "" {
			return nil, problem
		}
		if rest = rest[1+n:]; len(rest) < 2 || !equalFold(rest[0], "node") {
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

// ParseSlotRanges reads pairs of slots up to the first word that is no number, and says how
// many words they are.
func ParseSlotRanges(args [][]byte) (set slots.Set, n int, problem string) {
	var ranges []slots.Range
	for ; n < len(args); n += 2 {
		first, ok := resp.ParseInt(args[n])
		if !ok {
			break
		}
		if n+1 == len(args) {
			return set, 0, "ERR No end slot for final slot range"
		}
		last, ok := resp.ParseInt(args[n+1])
		if !ok || min(first, last) < 0 || max(first, last) >= slots.Count {
			return set, 0, errSlot
		}
		if first > last {
			return set, 0, "ERR Start slot number " + decimal(first) + " is greater than end slot number " + decimal(last)
		}
		r := slots.Range{First: slots.Slot(first), Last: slots.Slot(last)}
		for _, o := range ranges {
			if r.First <= o.Last && o.First <= r.Last {
				return set, 0, "ERR Slot range " + decimal(first) + "-" + decimal(last) + " overlaps with previous range " +
					decimal(int64(o.First)) + "-" + decimal(int64(o.Last))
			}
		}
		ranges = append(ranges, r)
		set.AddRange(r)
	}
	if n == 0 {
		return set, 0, "ERR No slot ranges specified"
	}
	return set, n, ""
}
