package server

import (
	"slices"

	"clusternode/command"
	"clusternode/replication/replica"
	"clusternode/resp"
)

// Primaries send what takes effect at once between MULTI and EXEC: every
// transaction, script, and command with more than one effect. A block that has
// come whole is run as it lies in the buffer; others go the way of a client's
// transaction, which copies what it queues.

// block is the applier's scratch memory for it.
type block struct {
	cmds  []blockCommand
	args  [][]byte
	parse resp.Parser
}

type blockCommand struct {
	spec *command.Spec
	args [][]byte
}

// readBlock reads the block whose MULTI ends at from. It returns where its EXEC
// ends, 0 if the block is not whole, or has a command that needs more than the slots
// of its keys.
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
		spec, _ := w.s.env.Table.Resolve(args)
		switch {
		case spec == nil || !a.Mark(args[0]):
			return 0
		case spec == w.s.specs.exec:
			return at
		case !spec.ArityOK(len(args)) || spec.Blocks || runsScript(spec) || spec.Is(command.Protected|command.NoMulti|command.Immediate) ||
			spec.LockFor(w.cx.Env, args) != command.LockKeys || spec.LocksLinks(w.cx.Env, args):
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
	if a.Over() { // since it slept for the slots
		a.Ran = a.Done
		w.unlock()
		return replica.ErrHalted
	}
	began := w.tick()
	w.enterExec(&c.Client)
	for i := range cmds {
		w.w.Buf, w.mark = w.w.Buf[:0], 0
		c.lastCmd = cmds[i].spec
		if !w.cx.Bind(cmds[i].spec, cmds[i].args, c.DB) {
			w.cx.Keys = w.cx.Keys[:0]
		}
		w.invoke(c, cmds[i].spec, cmds[i].args)
	}
	c.Flags &^= command.ClientInExec
	if len(w.cx.Ready) > 0 {
		w.serveReady()
	}
	a.accountBlock(multi, w.tick()-began)
	a.Parsed, a.Ran = end, end
	w.unlock()
	if len(w.blocked.deferred) > 0 {
		w.serveDeferred(c)
	}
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
	slices.Sort(w.slots)
	w.slots = slices.Compact(w.slots)
	w.lock(&a.k.conn)
}

// accountBlock gives each command of the block the average of what it took, and
// counts MULTI and EXEC.
func (a *applier) accountBlock(multi *command.Spec, nanos int64) {
	w, c := a.worker, &a.k.conn
	for _, frame := range [...]*command.Spec{multi, w.s.specs.exec} {
		w.meter.perCmd[frame.ID()].calls++
		w.meter.stats.commands++
		c.commands++
	}
	if n := int64(len(a.block.cmds)); n > 0 {
		for i := range a.block.cmds {
			o := &a.block.cmds[i]
			w.meter.perCmd[o.spec.ID()].nanos += nanos / n
			w.meter.stats.commandNanos += nanos / n
			w.observe(c, o.spec, o.args, nanos/n)
		}
	}
	c.lastCmd = w.s.specs.exec
	if cap(a.block.args) > keptArgs {
		a.block = block{}
	}
}
