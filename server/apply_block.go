package server

import (
	"slices"

	"clusternode/internal/command/core"
	"clusternode/replication/replica"
	"clusternode/resp"
	"clusternode/slots"
)

// A primary sends each transaction, script and command with several effects between MULTI and EXEC. The applier leaves
// such a block in its input until it is complete, and runs it from there, so that it needs no memory per command.
// Unusual blocks are copied and queued like a client's transaction.

const (
	// largeBlock is the size, in bytes, above which locking every slot costs less than queuing the commands.
	largeBlock = 1 << 20
	// manyCommands is the number of commands above which a block counts as a long command.
	manyCommands = 64
)

// block describes the part of a block that has been scanned.
type block struct {
	size     int // in bytes, from the start of MULTI; 0 between blocks
	commands int // without MULTI and EXEC
	db       int // selected after them
	slots    []slots.Slot
	allSlots bool // a command needs more than the locks of its keys
	tenant   bool // a command runs in a tenant's database

	args  [][]byte
	parse resp.Parser
}

// blockState is the result of a scan.
type blockState uint8

const (
	blockIncomplete blockState = iota
	blockComplete
	blockMustQueue
)

// reset prepares for the next block.
func (b *block) reset() {
	if cap(b.args) > keptArgs || b.size > largeBlock { // the arguments keep the input buffer alive
		b.args = nil
	}
	*b = block{slots: b.slots[:0], args: b.args}
}

// scan continues to parse the block that begins at in.Parsed, and whose MULTI ends at offset body.
func (b *block) scan(in *replica.Input, body int, env *core.Env, c *core.Client) blockState {
	if b.size == 0 {
		b.size = body - in.Parsed
		b.db = c.DB
	}
	for {
		rest := in.Buf[in.Parsed+b.size:]
		if len(rest) > 0 && rest[0] != '*' {
			return blockMustQueue
		}
		n, err := b.next(rest)
		switch {
		case err != nil, n > 0 && len(b.args) == 0:
			return blockMustQueue
		case n == 0, !in.Mark(b.args[0]):
			return blockIncomplete
		}
		b.size += n
		spec, found := resolve(env.Table, c, b.args)
		switch {
		case found != resolved:
			return blockMustQueue
		case spec.Name == "exec":
			if b.allSlots && !b.tenant && b.size <= largeBlock {
				return blockMustQueue
			}
			return blockComplete
		case spec.Is(core.Protected | core.NoMulti | core.Immediate | core.Admin), runsScript(spec), callsBus(spec):
			return blockMustQueue
		}
		b.add(spec.Variant(env, c, b.db), env, c)
	}
}

// next parses one command into b.args, and returns its length, or 0 if it is incomplete.
func (b *block) next(input []byte) (n int, err error) {
	b.args, n, err = b.parse.Next(input, b.args[:0], &primaryLimits)
	return n, err
}

// add records the locks that the command in b.args needs.
func (b *block) add(spec *core.Spec, env *core.Env, c *core.Client) {
	b.commands++
	if spec.Blocks || spec.LockFor(env, b.args) != core.LockKeys || spec.LocksLinks(env, b.args) {
		b.allSlots = true
	}
	b.slots = spec.AppendSlots(b.slots, env, c, b.args, b.db)
	if len(b.slots) > 2*slots.Count {
		b.slots = slots.Sorted(b.slots)
	}
	b.db = env.DBAfter(c, spec, b.args, b.db)
	b.tenant = b.tenant || slots.TenantOf(b.db) != 0
}

// locks returns the sorted slots that the block must lock, in the memory of set.
func (b *block) locks(set []slots.Slot) []slots.Slot {
	if b.allSlots {
		return slices.AppendSeq(set[:0], slots.Full().All())
	}
	return append(set[:0], slots.Sorted(b.slots)...)
}

// runBlock runs the complete block, whose first command begins at offset at. Like a script, it takes the global lock
// only for the single commands that need it.
func (a *applier) runBlock(multi *core.Spec, multiArgs [][]byte, at int) error {
	w, c, b := a.worker, &a.k.conn, &a.block
	defer b.reset()
	if a.diskFailed(w.s.specs.exec) {
		return replica.ErrHalted
	}
	w.makeRoom(0)
	w.slots = b.locks(w.slots)
	w.x.LockSlots(w.slots)
	if a.halted() {
		w.unlock()
		return replica.ErrHalted
	}
	if b.allSlots || b.commands > manyCommands {
		w.x.Pin()
	}
	w.tick()
	w.cx.C, w.cx.Now = &c.Client, w.unixMillis()
	w.scripts.unit.allSlots = b.allSlots
	if usage := w.s.env.Usage.Load(); usage != nil && len(b.slots) > 0 {
		w.chargeExec(usage, b.slots[0], b.commands)
	}
	a.recordBracket(multi, multiArgs)
	w.enterExec(&c.Client)
	for range b.commands {
		n, _ := b.next(a.Buf[at:]) // scan has checked the commands
		at += n
		spec, _ := resolve(w.s.env.Table, &c.Client, b.args)
		spec = spec.Variant(&w.s.env, &c.Client, c.DB)
		bind(&w.cx, spec, b.args, c.DB)
		w.w.Buf, w.mark = w.w.Buf[:0], 0
		a.pinIfLong(spec)
		w.callInUnit(c, spec)
	}
	c.Flags &^= core.ClientInExec
	_, _ = b.next(a.Buf[at:])
	a.recordBracket(w.s.specs.exec, b.args)
	w.serveReady()
	a.Parsed += b.size
	a.Ran = a.Parsed
	if w.scripts.unit.usedGate {
		w.stopWorldInUnit(w.saveIfFlushed)
	}
	w.scripts.unit = scriptUnit{}
	w.unlock()
	w.serveDeferred(c)
	return nil
}

// recordBracket counts a block's MULTI or EXEC, and shows it to monitors.
func (a *applier) recordBracket(spec *core.Spec, args [][]byte) {
	w, c := a.worker, &a.k.conn
	c.lastCmd = spec
	w.meter.countCall(c, spec)
	if w.s.obs.monitors.any() {
		w.feedMonitors(c, spec, args)
	}
}
