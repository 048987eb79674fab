package fanout

import (
	"context"
	"fmt"
	"time"

	"clusternode/internal/access/acl"
	"clusternode/internal/command/core"
	"clusternode/internal/sys/cpus"
	"clusternode/slots"
)

// Handler answers for one shard. It may be repeated, and must not call Run or Call. Its error ends Run unless it wraps
// ErrRetry. From another node it arrives as a ReplyError, so its text should start with an error code.
type Handler func(ctx context.Context, r *Request) ([]byte, error)

// Request is the input of a Handler. It is valid until that returns.
type Request struct {
	// Caller is the client's command on the coordinator. On another node, it has the same user, database, Spec and
	// first argument, and that user may run the command. The handler must check the permissions for keys.
	Caller  *core.Ctx
	DB      int
	Slots   *slots.Set // the handler must ignore keys of other slots, and not change the set
	Payload []byte

	node    *Node
	message *message
}

// MayRead reports whether the client's user may read a key.
func (r *Request) MayRead(key []byte) bool {
	account := r.node.deps.Host.Account(r.Caller).Load()
	if account == nil {
		return true
	}
	u := account.Restricted()
	return u == nil || u.MayRead(r.Caller, key)
}

// HasAllKeys reports whether no other shard has keys of a slot, as it may during a key-by-key migration.
func (r *Request) HasAllKeys(slot slots.Slot) bool {
	return r.node.view() == nil || r.node.topology.coverage().whole.Has(slot)
}

// Paced makes a long query take turns with others, unless it holds the locks of a transaction or script.
func Paced(ctx context.Context, x *core.Ctx) context.Context {
	if holdsLocks(x) {
		return ctx
	}
	return cpus.Pace(ctx)
}

// handle executes a message for this node.
func (n *Node) handle(ctx context.Context, x *core.Ctx, m *message) ([]byte, error) {
	switch m.op {
	case opSurvey, opSurveyAndBrake:
		return n.beginSurvey(ctx, x, m)
	case opAwaitTurn:
		return nil, n.brake.awaitRoundsTurn(ctx)
	case opConfirm:
		return n.confirmSurvey(x, m)
	}
	h := n.services[m.service]
	if h == nil {
		return nil, needsUpgrade(n.id())
	}
	if m.sender != nil {
		select {
		case n.answering <- struct{}{}:
			defer func() { <-n.answering }()
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return n.answer(ctx, x, m, h)
}

func needsUpgrade(id string) error {
	return ReplyError("ERR The command needs node " + id + ", whose version does not support it. Upgrade that node")
}

// answer runs a handler, and rejects its result unless the node has served the slots throughout.
func (n *Node) answer(ctx context.Context, x *core.Ctx, m *message, h Handler) ([]byte, error) {
	request := &Request{Caller: x, DB: x.C.DB, Slots: m.slots, Payload: m.payload, node: n, message: m}
	if n.view() == nil && m.op != opCall && m.op != opWrite && n.diverged() {
		return nil, errDiverged
	}
	if n.view() == nil || m.op == opCall {
		return h(ctx, request)
	}
	w := n.topology.watch()
	defer n.topology.end(w)
	allowOpen := m.token != "" // the end of the survey checks open slots
	if err := w.start.check(m.slots, allowOpen); err != nil {
		return nil, err
	}
	if err := n.checkRole(ctx, m); err != nil {
		return nil, err
	}
	answer, failure := h(ctx, request)
	if err := n.checkRole(ctx, m); err != nil { // first, because a view is published before its lease
		return nil, err
	}
	if err := n.topology.end(w).check(m.slots, allowOpen); err != nil {
		return nil, err
	}
	return answer, failure
}

const errDiverged = ReplyError("ERR This replica has diverged from its primary and needs a full resynchronization. Send the query to the primary")

func (n *Node) diverged() bool { return n.deps.Diverged != nil && n.deps.Diverged() != "" }

func (n *Node) checkRole(ctx context.Context, m *message) error {
	if m.op == opReadReplica {
		return n.awaitPosition(ctx, m.position)
	}
	return n.checkPrimary()
}

func (n *Node) checkPrimary() error {
	switch why := n.deps.Host.Unavailable(); {
	case why != "":
		return nodeDown(n.id(), why)
	case n.deps.Env.Node.Replica():
		return nodeDown(n.id(), "is not a primary")
	case n.view().Table.Down():
		return nodeDown(n.id(), "reports that the cluster is down")
	}
	return nil
}

// maxLag is how long a replica may take to catch up, before the round is repeated on the primaries.
const maxLag = 50 * time.Millisecond

// awaitPosition waits until this replica has applied what its primary had at the start of the round. Its slot table
// alone does not say which keys it has, because that arrives over the cluster bus.
func (n *Node) awaitPosition(ctx context.Context, want position) error {
	for began := time.Now(); ; {
		if why := n.deps.Host.Unavailable(); why != "" {
			return nodeDown(n.id(), why)
		}
		at := n.position()
		if n.diverged() { // after the position, because a command is marked as failed before it enters the stream
			return nodeDown(n.id(), "has diverged from its primary")
		}
		follows := at.replicationID == want.replicationID && n.deps.Repl.Replica.Load() && !n.deps.Repl.Strayed.Load()
		if follows && at.offset >= want.offset {
			return nil
		}
		if !follows || time.Since(began) > maxLag {
			return nodeDown(n.id(), "is behind its primary")
		}
		if err := n.sleep(ctx, 200*time.Microsecond); err != nil {
			return err
		}
	}
}

// Delete deletes a key as DEL would, and propagates that instead of the caller's command. It needs Options.Writes.
// Outside a transaction or script, the handler must hold no lock.
func (r *Request) Delete(ctx context.Context, key []byte) error {
	n, x := r.node, r.Caller
	k := core.Key{Bytes: key, DB: r.DB, Slot: x.Env.Pinning.Of(r.DB, key), Hash: x.KS.Hash(key)}
	if r.message.op != opWrite || !r.Slots.Has(k.Slot) {
		return ReplyError(fmt.Sprintf("ERR This request cannot delete keys of slot %d", k.Slot))
	}
	del := n.commands()["del"]
	for _, account := range []*acl.Account{n.deps.Host.Account(x).Load(), r.message.sender} {
		if err := permit(account, del, [][]byte{[]byte("del"), key}, r.DB); err != nil {
			return err
		}
	}
	if holdsLocks(x) {
		paused, err := n.deleteLocked(x, del, &k)
		if paused {
			return slotUnsettled(k.Slot, "is paused for writes")
		}
		return err
	}
	for {
		var paused bool
		var err error
		n.deps.Host.Locked(x, k.Slot, func() { paused, err = n.deleteLocked(x, del, &k) })
		if !paused {
			return err
		}
		if err := n.sleep(ctx, 5*time.Millisecond); err != nil {
			return err
		}
	}
}

func (n *Node) deleteLocked(x *core.Ctx, del *core.Spec, k *core.Key) (paused bool, err error) {
	// Pauses come first: when that of a failover or a migration ends, the view has changed.
	paused, refusal := n.deps.Host.BeginWrite(x, del, k.Slot)
	if paused {
		return true, nil
	}
	if n.view() != nil {
		if err := n.checkPrimary(); err != nil {
			return false, err
		}
		if c := n.topology.coverage(); !c.staying.Has(k.Slot) && !c.leaving.Has(k.Slot) {
			return false, slotUnsettled(k.Slot, "is moving to another node")
		}
	}
	if refusal != "" {
		return false, ReplyError(refusal)
	}
	k.Part = x.KS.Part(k.DB, k.Slot)
	x.PropagateNothing()
	x.Env.ImportWatches.NoteDeletion(x.C, k.DB)
	x.RemoveMigrated(k)
	return false, nil
}
