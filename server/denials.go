package server

import (
	"clusternode/internal/command/core"
	"clusternode/resp"
)

// denial is a state of the node in which it refuses some commands whoever sends
// them.
type denial uint32

const (
	denyDisk         denial = 1 << iota // the last snapshot could not be written
	denyAppend                          // the append-only file could not be written
	denyReplicas                        // too few replicas are close enough
	denyWrites                          // a replica that is read only
	denyStale                           // a replica without its primary, whose data may be old
	denyLoading                         // there is no data yet
	denyAsyncLoading                    // new data is being loaded beside the old
	denyRecovering                      // a replica may have newer data, see recovery.go
	denyBusy                            // a script has exceeded busy-reply-threshold
	denyMemberWrites                    // a replica of a synchronous shard, whose data must equal its primary's
	denyInSync                          // fewer replicas than cluster-min-in-sync-replicas respond
	denyStalled                         // a lock or an event loop makes no progress; only PING is refused
	denyTopology                        // nodes.conf could not be written since the start
	denyRemoved                         // the node has been removed from its cluster, see departure.go
	denyStopping                        // a shutdown has paused writes
	denyExited                          // the node has saved and left the cluster bus, and only redirects
	denyLostWrites                      // with denyRecovering: a replica does have newer data
)

// deny switches a denial on or off. Who asks while the state changes may still
// get the answer that was right before, unless the world is stopped.
func (s *Server) deny(d denial, on bool) {
	if on {
		s.denials.Or(uint32(d))
	} else {
		s.denials.And(^uint32(d))
	}
}

// denials returns the denials that apply to a client now.
func (s *scope) denials() denial {
	if s.replays {
		return 0
	}
	return denial(s.denied.Load())
}

// deniesWrites returns the error for a command that changes data, or for PING, or "" if there is none.
func (w *worker) deniesWrites(c *conn, spec *core.Spec, d denial) string {
	write := spec.Is(core.Write) || spec == w.s.specs.exec && c.queuedAny(func(q *core.Spec) bool { return q.Is(core.Write) })
	switch {
	case d&denyStalled != 0 && spec.Name == "ping":
		return errStalled
	case d&denyLostWrites != 0 && (write || spec.Name == "ping" && w.s.yieldsTo(c)):
		return w.s.lostWritesError()
	case d&denyDisk != 0 && (write || spec.Name == "ping"):
		return resp.ErrMisconf
	case d&denyAppend != 0 && (write || spec.Name == "ping" && !w.s.aof.untried.Load()):
		w.s.aof.untried.Store(false)
		return *w.s.aof.refusal.Load()
	case d&denyTopology != 0 && write && !w.s.Replica():
		return "MISCONF The cluster configuration file cannot be written, so write commands are disabled. Check the logs for details."
	case d&denyReplicas != 0 && write:
		return resp.ErrNoReplicas
	case d&(denyWrites|denyMemberWrites) != 0 && write:
		return resp.ErrReadOnly
	}
	return ""
}

// deniesData returns the error for a command that needs data which the node does
// not have, or not all of it, "" if there is none.
func (w *worker) deniesData(c *conn, spec *core.Spec, d denial) string {
	lacks := func(f core.Flags) bool {
		return !spec.Is(f) || spec == w.s.specs.exec && c.queuedAny(func(q *core.Spec) bool { return !q.Is(f) })
	}
	switch {
	case spec.Is(core.AllowBusy) && spec.Cats&core.CatScripting != 0 && w.s.scripting.hasLongScript():
		return "" // loading waits for the script, so SCRIPT KILL has to get through
	case c.Has(core.ClientMigratedSlot) && endsSlotMove(spec) && w.s.busReplica() && d&denyBusy == 0:
		return "" // a source that has become a replica with its last slot needs no data for these
	case d&(denyStale|denyExited) == denyStale && lacks(core.Stale):
		return resp.ErrMasterDown
	case d&denyLoading != 0 && lacks(core.Loading):
		return resp.ErrLoading
	case d&denyRecovering != 0 && w.s.disturbsRecovery(spec, c.memoryAccount() != 0) && w.s.recovering():
		if d&denyLostWrites != 0 {
			return w.s.lostWritesError()
		}
		return resp.ErrLoading
	case d&denyInSync != 0 && w.s.specs.needsCommit(w.s.repl.Commits, &w.cx, c.multi, w.slots):
		return errNoInSyncReplicas
	case d&denyAsyncLoading != 0 && spec.Is(core.NoAsyncLoading):
		return resp.ErrLoading
	case d&denyBusy != 0 && !spec.Is(core.AllowBusy):
		return *w.s.scripting.busyReply.Load()
	}
	return ""
}

// endsSlotMove reports whether redis-cli sends a command to the source of a slot after SETSLOT MIGRATING.
func endsSlotMove(spec *core.Spec) bool {
	return spec.FullName() == "cluster|getkeysinslot" || spec.FullName() == "cluster|setslot"
}

// queuedAny reports whether one of the queued commands is as f says.
func (c *conn) queuedAny(f func(spec *core.Spec) bool) bool {
	for i := range c.multi {
		if f(c.multi[i].spec) {
			return true
		}
	}
	return false
}

// stateRefusal returns the error for a command that maxmemory, the node's state or subscriber
// mode forbids, or "". The order of the checks is that of Redis.
func (w *worker) stateRefusal(c *conn, spec *core.Spec, denied denial) string {
	if w.memory.oom && w.growsMemory(c, spec) {
		return resp.ErrOOM
	}
	if denied != 0 {
		if text := w.deniesWrites(c, spec, denied); text != "" {
			return text
		}
	}
	if c.Has(core.ClientPubSub) && c.Proto == 2 && !c.subscriberMay(spec) {
		return resp.SubscriberMode(spec.FullName())
	}
	if denied != 0 {
		return w.deniesData(c, spec, denied)
	}
	return ""
}
