package server

import (
	"clusternode/internal/access/fanout"
	"clusternode/internal/command/core"
)

// A read on an in-sync replica sees every write that was acknowledged before the read was sent. A busy replica has some
// of those writes in its queue, so a read waits for the receipts that were sent before it arrived. It does not wait
// for later ones, because the queue may never be empty.

// readFence tracks which of a connection's input has already waited for the queue, so that a pipeline waits only once.
type readFence struct {
	queued bool // the replica had unapplied receipts when this pass over the input began
	passed int  // the bytes at the start of the input that arrived before the last wait
}

// begin returns the fence for one pass over the input. It resets f, because a pass that is handed off does not call end.
func (f *readFence) begin(repl *replicationState) readFence {
	pass := readFence{queued: repl.Replica.Load() && repl.link.Promised() != 0, passed: f.passed}
	f.passed = 0
	return pass
}

// end records a pass that has consumed some bytes.
func (f *readFence) end(pass readFence, consumed int) { f.passed = max(pass.passed-consumed, 0) }

// readsReplica reports whether a replica would answer a client's command from its own data. spec is nil
// unless args are in the command table.
func (k *knownSpecs) readsReplica(c *core.Client, spec *core.Spec, args [][]byte) bool {
	if fanout.IsRequest(args) {
		return true
	}
	if spec == nil || spec.Is(core.Write) || queues(c, spec) || !k.concernsData(spec) {
		return false
	}
	keyless := len(spec.Keys) == 0 && spec.Is(core.ReadOnly) && !spec.QueriesDB // such as SCAN; a query goes to the primaries
	return c.Has(core.ClientReadOnly) || keyless
}
