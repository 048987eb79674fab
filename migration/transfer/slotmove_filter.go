package transfer

import (
	"math"
	"strconv"

	"clusternode/internal/command/core"
	"clusternode/internal/netx"
	"clusternode/internal/sys/bufpool"
	"clusternode/replication"
	"clusternode/resp"
	"clusternode/slots"
)

// streamLimits accept every command that is already in the replication stream.
var streamLimits = resp.AuthenticatedLimits(math.MaxInt)

// slotFilter picks the commands that change some slots out of the replication stream. It drops MULTI and EXEC,
// so that neither node buffers a transaction. No client sees the slots on the target before all their changes have run.
type slotFilter struct {
	table  *core.Table
	slots  *slots.Set
	pinned slots.Pinning
	parser resp.Parser
	in     []byte // the beginning of a command
	out    []byte
	args   [][]byte
	keys   []core.KeyPos

	db       int // selected in the stream
	targetDB int // selected on the target; -1: unknown
}

// take returns the commands that are complete with b. They are valid until the next call.
func (f *slotFilter) take(b []byte) ([]byte, error) {
	f.out = f.out[:0]
	f.in = bufpool.Append(f.in, b)
	used := 0
	for used < len(f.in) {
		args, n, err := f.parser.Next(f.in[used:], f.args[:0], &streamLimits)
		f.args = args[:0]
		if err != nil {
			return nil, err
		}
		if n == 0 {
			break
		}
		if err := f.command(args, f.in[used:used+n]); err != nil {
			return nil, err
		}
		used += n
	}
	f.in = f.in[:copy(f.in, f.in[used:])]
	return f.out, nil
}

// command takes one command, of which raw are the bytes.
func (f *slotFilter) command(args [][]byte, raw []byte) error {
	if len(args) == 0 {
		return nil
	}
	spec, _ := f.table.Resolve(args)
	if spec == nil { // the stream has the original names of renamed commands
		spec = f.table.LookupReplicated(&core.Client{Flags: core.ClientPrimary}, args)
	}
	switch {
	case spec == nil:
		return nil
	case spec.Name == "select" && len(args) == 2:
		db, err := strconv.Atoi(string(args[1]))
		f.db = db
		return err
	case spec.Name == "flushdb" && slots.TenantOf(f.db) != 0:
		if t := slots.TenantOf(f.db); !t.Pinned() || f.slots.Has(t.Slot()) {
			f.forward(f.slotFlush())
		}
		return nil
	case spec.Name == "flushdb" && f.pinned.Pins(f.db):
		if f.slots.Has(slots.OfDatabase(f.db)) {
			f.forward(raw)
		}
		return nil
	case spec.Name == "flushall" || spec.Name == "flushdb":
		return errMoveFlushed
	case !spec.Is(core.Write):
		return nil
	}
	f.keys, _ = spec.KeyPositions(args, f.keys[:0])
	for _, k := range f.keys {
		if k.Flags&core.KeyNotKey == 0 && f.slots.Has(f.pinned.Of(f.db, args[k.Arg])) {
			f.forward(raw)
			return nil
		}
	}
	return nil
}

// slotFlush returns the command that empties only the migrating slots of a tenant's database.
func (f *slotFilter) slotFlush() []byte {
	words := []string{"FLUSHDB", "SLOTS"}
	for r := range f.slots.Ranges() {
		words = append(words, strconv.Itoa(int(r.First)), strconv.Itoa(int(r.Last)))
	}
	return netx.AppendCommand(nil, words...)
}

// forward passes a command on, in the database that the stream has selected.
func (f *slotFilter) forward(raw []byte) {
	if f.targetDB != f.db {
		f.out, f.targetDB = replication.AppendSelect(f.out, f.db), f.db
	}
	f.out = append(f.out, raw...)
}
