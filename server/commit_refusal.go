package server

import (
	"slices"

	"clusternode/internal/command/core"
	"clusternode/internal/commit"
	"clusternode/slots"
)

// A primary with fewer in-sync replicas than cluster-min-in-sync-replicas commits nothing. It refuses writes, and the
// reads whose replies would wait for a commit. Other reads pass the lease and the reply barrier as always. They stay
// possible because the node neither expires nor evicts keys meanwhile.

const errNoInSyncReplicas = "NOREPLICAS Not enough in-sync replicas. INFO replication shows what this node waits for."

// needsCommit reports whether the bound command must be refused under denyInSync. For EXEC, multi has the
// transaction, and locked has its slots.
func (k *knownSpecs) needsCommit(t *commit.Tracker, x *core.Ctx, multi []queued, locked []slots.Slot) bool {
	spec := x.Spec
	switch {
	case !k.concernsData(spec):
		return false
	case spec == k.exec && len(locked) == 0 && !slices.ContainsFunc(multi, k.queuedConcernsData):
		return false
	case writesData(spec) || !t.Synchronous():
		return true
	case spec == k.exec:
		return k.transactionNeedsCommit(t, x.Env, multi, locked)
	case runsScript(spec): // each of its calls is checked too
		return !t.Readable(max(t.LastWriteToAll(), lastWriteTo(t, x.Keys)))
	case len(x.Keys) > 0 && staysInSlots(x.Env, spec):
		return !t.Readable(lastWriteTo(t, x.Keys))
	}
	return !allReadable(t)
}

func (k *knownSpecs) queuedConcernsData(q queued) bool { return k.concernsData(q.spec) }

func (k *knownSpecs) transactionNeedsCommit(t *commit.Tracker, env *core.Env, multi []queued,
	locked []slots.Slot) bool {
	for _, q := range multi {
		if runsScript(q.spec) && !writesData(q.spec) || !k.concernsData(q.spec) {
			continue
		}
		keyed := len(q.spec.Keys) > 0 && staysInSlots(env, q.spec)
		if writesData(q.spec) || !keyed && !allReadable(t) {
			return true
		}
	}
	// Scripts also lock numbers above the slots.
	uncommitted := func(slot slots.Slot) bool { return slot < slots.Count && !t.Readable(t.LastWrite(uint16(slot))) }
	return !t.Readable(t.LastWriteToAll()) || slices.ContainsFunc(locked, uncommitted)
}

// writesData includes PFCOUNT, which stores its result. A script without flags is judged by its calls.
func writesData(spec *core.Spec) bool {
	return spec.Is(core.Write) || spec.Is(core.MayReplicate) && !runsScript(spec)
}

// allReadable reports whether a node under denyInSync has no uncommitted write.
func allReadable(t *commit.Tracker) bool { return t.Synchronous() && t.Readable(t.LastWriteToAny()) }

// hidesSlots reports whether these denials keep a command from reading all slots of the node.
func (d denial) hidesSlots(t *commit.Tracker) bool { return d&denyInSync != 0 && !allReadable(t) }
