package cluster

import (
	"clusternode/internal/command/core"
	"clusternode/resp"
	"clusternode/slots"
)

// MigrationAction is a subcommand of CLUSTER MIGRATION.
type MigrationAction uint8

// The subcommands of CLUSTER MIGRATION.
const (
	MigrationImport MigrationAction = iota
	MigrationCancel
	MigrationStatus
)

// MigrationRequest holds the arguments of CLUSTER MIGRATION.
type MigrationRequest struct {
	Action MigrationAction
	Slots  slots.Set // of IMPORT
	All    bool      // CANCEL or STATUS applies to all tasks, not to ID
	ID     string
}

// Selects reports whether CANCEL or STATUS applies to a task.
func (r *MigrationRequest) Selects(id string) bool { return r.All || r.ID == id }

// ParseMigration reads CLUSTER MIGRATION IMPORT start end [start end ...], or CANCEL or STATUS followed by ID id or ALL.
// args has at least four elements. problem is the error's text.
func ParseMigration(args [][]byte) (r MigrationRequest, problem string) {
	const unknown = "ERR unknown argument"
	arity := resp.WrongArity("cluster|migration")
	switch {
	case core.EqualFold(args[2], "import"):
		if len(args)%2 == 0 {
			return r, arity
		}
		r.Slots, problem = parseSlotPairs(args[3:])
		return r, problem
	case core.EqualFold(args[2], "cancel"):
		r.Action = MigrationCancel
	case core.EqualFold(args[2], "status"):
		r.Action = MigrationStatus
	default:
		return r, unknown
	}
	switch r.All = core.EqualFold(args[3], "all"); {
	case !r.All && !core.EqualFold(args[3], "id"):
		return r, unknown
	case r.All && len(args) != 4, !r.All && len(args) != 5:
		return r, arity
	case !r.All:
		r.ID = string(args[4])
	}
	return r, ""
}

// parseSlotPairs reads the first and last slots of ranges, with the error texts of Redis 8. The number of arguments is even.
func parseSlotPairs(args [][]byte) (set slots.Set, problem string) {
	for ; len(args) > 0; args = args[2:] {
		first, firstOK := resp.ParseInt(args[0])
		last, lastOK := resp.ParseInt(args[1])
		if !firstOK || !lastOK || min(first, last) < 0 || max(first, last) >= slots.Count {
			return set, core.ErrSlot
		}
		if first > last {
			return set, "ERR start slot number " + core.Decimal(first) + " is greater than end slot number " + core.Decimal(last)
		}
		for s := first; s <= last; s++ {
			if set.Has(slots.Slot(s)) {
				return set, "ERR Slot " + core.Decimal(s) + " specified multiple times"
			}
			set.Add(slots.Slot(s))
		}
	}
	return set, ""
}
