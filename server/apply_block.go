package server

import (
	"clusternode/command"
	"clusternode/replication/replica"
	"clusternode/resp"
	"clusternode/slots"
)

// A primary sends each transaction, script and command with several effects between MULTI and EXEC. If all of such a
// block has arrived, the applier runs it from its buffer. Otherwise the commands are copied and queued like a client's.

// block is the applier's scratch memory for one block.
type block struct {
	cmds  []blockCommand
	args  [][]byte
	parse resp.Parser
}

type blockCommand struct {
	spec *command.Spec
	args [][]byte
}

// readBlock parses the block whose MULTI ends at offset from, and returns the offset after its EXEC. It returns 0 if
// the block is incomplete, or if a command is invalid or needs more than the locks of its keys.
func (a *applier) readBlock(from int) (end int) {
	w, b := a.worker, &a.block
	b.cmds, b.args = b.cmds[:0], b.args[:0]
	b.parse.Reset()
	for at := from; ; {
		if at >= len(a.Buf) || a.Buf[at] != '*' {
			return 0
		}
		used := len(b.args)
		all, n, err := b.parse.Next(a.Buf[at:], b.args, &primaryLimits)
		if err != nil || n == 0 || len(all) == used {
			return 0
		}
		at += n
		args := all[used:]
		b.args = all
		spec, found := resolve(w.s.env.Table, &a.k.Client, args)
		switch {
		case found != resolved || !a.Mark(args[0]):
			return 0
		case spec == w.s.specs.exec:
			return at
		case !needsOnlyKeys(spec) || runsScript(spec) || spec.LockFor(w.cx.Env, args) != command.LockKeys || spec.LocksLinks(w.cx.Env, args):
			return 0
		}
		b.cmds = append(b.cmds, blockCommand{spec, args})
	}
}

// runBlock runs the block that was read, which ends at end.
func (a *applier) runBlock(multi *command.Spec, end int) error {
	w, c := a.worker, &a.k.conn
	cmds := a.block.cmds
	w.makeRoom(0)
	w.cx.C, w.cx.Now = &c.Client, w.unixMillis()
	a.lockBlock(cmds)
	if a.halted() {
		w.unlock()
		return replica.ErrHalted
	}
	began := w.tick()
	w.enterExec(&c.Client)
	for i := range cmds {
		bind(&w.cx, cmds[i].spec, cmds[i].args, c.DB)
		a.runBound(cmds[i].spec, cmds[i].args)
	}
	c.Flags &^= command.ClientInExec
	w.serveReady()
	a.accountBlock(multi, w.tick()-began)
	a.Parsed, a.Ran = end, end
	w.unlock()
	w.serveDeferred(c)
	return nil
}

// lockBlock locks the slots of all keys of the commands.
func (a *applier) lockBlock(cmds []blockCommand) {
	w := a.worker
	w.slots = w.slots[:0]
	for i, db := 0, a.k.DB; i < len(cmds); i++ {
		db = w.cx.Env.DBAfter(&a.k.Client, cmds[i].spec, cmds[i].args, db)
		w.cx.Bind(cmds[i].spec, cmds[i].args, db)
		for j := range w.cx.Keys {
			w.slots = append(w.slots, w.cx.Keys[j].Slot)
		}
	}
	w.slots = slots.Sorted(w.slots)
	w.x.LockSlots(w.slots)
}

// accountBlock counts MULTI and EXEC, and divides the block's duration evenly among its commands.
func (a *applier) accountBlock(multi *command.Spec, nanos int64) {
	w, c := a.worker, &a.k.conn
	w.meter.countCall(c, multi)
	w.meter.countCall(c, w.s.specs.exec)
	for _, cmd := range a.block.cmds {
		w.recordTime(c, cmd.spec, cmd.args, nanos/int64(len(a.block.cmds)))
	}
	c.lastCmd = w.s.specs.exec
	if cap(a.block.args) > keptArgs {
		a.block = block{}
	}
}
