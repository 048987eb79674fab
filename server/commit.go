package server

import (
	"time"

	"clusternode/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/commit"
	"clusternode/replication"
	"clusternode/slots"
)

// With cluster-durability sync, the reply barrier also holds output until the in-sync replicas have received the
// writes that it may reveal. By default that is everything in the stream. A worker lowers that for the commands
// that it has seen run: a read needs only its own slot, and a command without data needs nothing.

// maxUncommitted is how many bytes of a client's replies may wait for a commit before its commands stop.
const maxUncommitted = 16 << 20

// commitNeeds is a worker's record of what its effects and replies concern.
type commitNeeds struct {
	wrote     []slots.Slot // of the effects that are not in the stream yet
	wroteAll  bool
	cost      commit.Cost // of those effects, measured only while a replica has a queue
	costUntil int64       // the time up to which cost is measured

	exactFor *conn // the replies in the buffer need only offset; nil: they need everything
	offset   int64
}

// slowWrite is the duration from which a write's time counts toward its cost. The size limits the number of faster ones.
const slowWrite = 100 * time.Microsecond

// measure records a write, after which the effects have a size. began may be the start of its batch or script.
func (n *commitNeeds) measure(size int, began, now int64) {
	if took := time.Duration(now - max(began, n.costUntil)); took >= slowWrite {
		n.cost.Time += took
	}
	n.cost.Bytes = int64(size)
	n.costUntil = now
}

// applyCommitRule puts the cluster's rule into effect. The driver of the bus calls it.
func (b *bus) applyCommitRule(v *cluster.View) {
	rule, m := v.CommitRule(), b.started.Load()
	b.s.setSynchronousReplica(v.IsReplica() && !v.Durability().Async()) // before a demotion ends the rule
	b.s.aof.SetMember(memberName(v.Durability()))
	b.s.aof.SetLastCopy(v.Durability().LastCopy) // before the rule commits without a replica
	if b.s.repl.Commits.Apply(rule, m != nil && m.WritesDrained()) {
		if refused := denial(b.s.denials.Load())&denyInSync != 0; refused != rule.Refuses {
			b.s.freeze(denyInSync, rule.Refuses)
		}
		b.s.barrier.advanced()
	}
}

// memberName is the node's name in an in-sync set, or "" if its shard is asynchronous.
func memberName(d *cluster.Durability) string {
	if d.Async() {
		return ""
	}
	return d.Name
}

// concernsData reports whether a command's reply may depend on the data set.
func (k *knownSpecs) concernsData(spec *core.Spec) bool {
	return accessesKeys(spec) || spec == k.exec || spec.Cats&core.CatScripting != 0 && !spec.Is(core.AllowBusy) ||
		spec.Name == "getkeysinslot" || spec.Name == "countkeysinslot"
}

// beginReplies starts to follow what the replies to a client's commands need. The buffer is empty.
func (w *worker) beginReplies(c *conn) {
	c.losses = w.s.repl.Commits.Losses()
	if w.repl.needs.exactFor, w.repl.needs.offset = nil, commit.Unknown; len(w.w.Buf) == 0 {
		w.repl.needs.exactFor = c
	}
}

// noteCommand records a command that has just run, with its slots still locked. wrote says that it had effects.
func (w *worker) noteCommand(spec *core.Spec, wrote bool) {
	n, t := &w.repl.needs, w.s.repl.Commits
	if !t.Synchronous() {
		n.wroteAll = n.wroteAll || wrote // the mode may begin before the effects are appended
		if n.exactFor != nil && (wrote || w.s.specs.concernsData(spec)) {
			n.exactFor = nil
		}
		return
	}
	// The commands of a transaction or a script are noted one by one.
	wraps := spec == w.s.specs.exec || runsScript(spec)
	if wrote && !wraps && t.Queuing() {
		n.measure(w.cx.Effects.Size(), w.last, w.s.sinceStart())
	}
	keyed := !wraps && len(w.cx.Keys) > 0 && staysInSlots(w.cx.Env, spec)
	switch {
	case wrote && keyed:
		n.exactFor = nil
		for i := range w.cx.Keys {
			n.wrote = append(n.wrote, w.cx.Keys[i].Slot)
		}
	case wrote:
		n.exactFor, n.wroteAll = nil, n.wroteAll || !wraps
	case !w.s.specs.concernsData(spec), spec == w.s.specs.exec:
	case keyed:
		n.offset = max(n.offset, lastWriteTo(t, w.cx.Keys))
	case wraps:
		n.offset = max(n.offset, t.LastWriteToAll()) // such as FUNCTION LOAD
	default:
		n.exactFor = nil
	}
}

// noteWatched records that EXEC reveals a write to one of these keys.
func (n *commitNeeds) noteWatched(t *commit.Tracker, keys []watchedKey) {
	if !t.Synchronous() {
		n.exactFor = nil
		return
	}
	for i := range keys {
		n.offset = max(n.offset, t.LastWrite(uint16(keys[i].slot)))
	}
}

// staysInSlots reports whether a command with keys uses only their slots, and only while it holds their locks.
func staysInSlots(env *core.Env, spec *core.Spec) bool {
	locksKeys := !spec.Blocks && spec.Lock != core.LockScan && spec.Lock != core.LockGate
	return locksKeys && spec.Roams == nil && (spec.Links == nil || env.Cluster != nil)
}

// lastWriteTo is the offset that a read of these keys must wait for.
func lastWriteTo(t *commit.Tracker, keys []core.Key) int64 {
	last := int64(commit.Unknown)
	for i := range keys {
		last = max(last, t.LastWrite(uint16(keys[i].Slot)))
	}
	return last
}

// knownOffset is what the reply of an offloaded command needs. It is not known if the reply may reveal any write.
type knownOffset struct {
	offset int64
	known  bool
}

// noteAppended records the offset of the worker's effects for readers of their slots, which are still locked.
// It also slows the client down if its tenant fills the queue of a replica.
func (w *worker) noteAppended(offset int64) {
	n, t := &w.repl.needs, w.s.repl.Commits
	if t.Synchronous() {
		for _, slot := range n.wrote {
			t.Wrote(uint16(slot), offset)
		}
		if n.wroteAll || len(n.wrote) == 0 {
			t.WroteAll(offset)
		}
	}
	if n.cost.Bytes > 0 && w.current != nil {
		account, limit := int(slots.TenantOf(w.current.DB)), commit.QueueLimit(w.s.lim.maxMemory.Load())
		if resume := t.Charge(account, n.cost, offset, limit); resume != nil {
			w.cx.Backlog = resume
		}
	}
	n.cost = commit.Cost{}
	if n.wrote, n.wroteAll, n.exactFor = n.wrote[:0], false, nil; cap(n.wrote) > keptArgs {
		n.wrote = nil
	}
}

// noteAlone is noteAppended for effects that belong to no command. key is nil unless they concern just that key.
func (s *Server) noteAlone(db int, key []byte, offset int64) {
	switch t := s.repl.Commits; {
	case !t.Synchronous():
	case key == nil:
		t.WroteAll(offset)
	default:
		t.Wrote(uint16(s.env.Pinning.Of(db, key)), offset)
	}
}

// commitNeeded is the offset that must be committed before the client's output in the worker's buffer leaves.
// c is nil for other output.
func (w *worker) commitNeeded(c *conn) int64 {
	switch {
	case !w.s.repl.Commits.Synchronous():
		return commit.Unknown
	case c != nil && w.repl.needs.exactFor == c:
		return min(w.repl.needs.offset, w.s.repl.Stream.Offset())
	}
	return min(w.s.repl.Commits.LastWriteToAny(), w.s.repl.Stream.Offset())
}

// closeIfUncommitted closes a client whose oldest held reply has waited two node timeouts, and at least two seconds,
// for a commit, and reports whether it did.
func (w *worker) closeIfUncommitted(c *conn) bool {
	p := &c.held.parts[0]
	if c.held.n == 0 || p.until.committed <= w.s.repl.Commits.Offset() || w.last-p.since <= 2*int64(cluster.Patience(time.Duration(w.s.cfg.Int("cluster-node-timeout"))*time.Millisecond)) {
		return false
	}
	w.s.log.Verbose("Closing a client whose writes were not committed in time")
	w.hangUp(c)
	return true
}

// watchCommit has a connection without a loop look at its held replies in a second. A loop's cron does that for the others.
func (w *worker) watchCommit(c *conn) {
	if c.held.parts[0].until.committed != commit.Unknown && !c.commitTimer.Swap(true) {
		time.AfterFunc(time.Second, func() {
			c.commitTimer.Store(false)
			w.s.barrier.advanced()
		})
	}
}

// awaitCommit waits until everything in the stream is committed, and applied by the in-sync replicas. It reports
// whether that happened in time.
func (s *Server) awaitCommit(end time.Time) bool {
	t := s.repl.Commits
	losses, offset := t.Losses(), s.repl.Stream.Offset()
	for s.repl.Stream.Wake(); t.Offset() != commit.All && t.Committed() < offset; time.Sleep(200 * time.Microsecond) {
		if time.Now().After(end) || s.ending() {
			return false
		}
	}
	return t.Losses() == losses
}

// refuseMember is why a replica that named itself cannot replicate this node now, or "". In a synchronous shard it may
// have the only copy of committed writes, so only a confirmed primary may replace its data.
func (s *Server) refuseMember(about *replication.Replconf) string {
	if s.bus == nil || about == nil || about.Member == "" {
		return ""
	}
	v, rule := s.bus.latest.Load(), s.repl.Commits.Rule()
	switch {
	case about.PrimaryID != v.MyID():
		return "NOMASTERLINK Can't SYNC: this is node " + v.MyID()
	case !v.Durability().Async() && (!rule.Primary || rule.Unconfirmed || s.repl.Replica.Load()):
		return errtext.Unconfirmed
	}
	return ""
}
