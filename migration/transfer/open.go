package transfer

import (
	"context"
	"encoding/json"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/cluster"
	"clusternode/gossip"
	"clusternode/internal/command/core"
	"clusternode/internal/redislog"
	planning "clusternode/migration"
	"clusternode/slots"
)

// OpenHost is what OpenSlots needs from the node.
type OpenHost interface {
	// Freeze makes writes to some migrating slots wait, in place of those of the last call. set may be nil. It does not
	// wait for writes in progress.
	Freeze(set *slots.Set)
	// Serves reports whether the node is a primary that has loaded its data and knows that it is current.
	Serves() bool
	// LastConnection returns the highest client ID so far.
	LastConnection() int64
	// WithSlot calls f with a slot locked, and propagates its effects. writable is false while the node must not write.
	WithSlot(slot slots.Slot, f func(x *core.Ctx, writable bool))
	// AwaitSlotCommit waits until the last write to a slot is committed, and reports whether that happened in time.
	AwaitSlotCommit(slot slots.Slot, end time.Time) bool
	// AwaitCommit is that of SlotHost.
	AwaitCommit(end time.Time) bool
}

// OpenOptions are the dependencies of OpenSlots. All are required.
type OpenOptions struct {
	Log      *redislog.Logger
	Node     *gossip.Node
	Host     OpenHost
	Keys     *Keys
	Brake    Brake
	Files    importFiles
	Tasks    *sync.WaitGroup
	Stopping <-chan struct{}
}

// OpenSlots keeps the guarantee of synchronous replication while slots migrate key by key, as source and as target.
// SetView and Answer may be called before Init.
type OpenSlots struct {
	OpenOptions             // constant once ready is set
	ready       atomic.Bool // set under mu
	fence       planning.Fence
	view        atomic.Pointer[cluster.View]
	overdue     atomic.Bool // the unsettled slots have waited for settlePatience

	mu       sync.Mutex
	guarded  map[slots.Slot]chan struct{} // each channel is closed when its guard ends
	settling bool                         // the goroutine of settleAll is running
}

// Init prepares o and o.Keys for commands.
func (o *OpenSlots) Init(options OpenOptions) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.OpenOptions, o.guarded = options, map[slots.Slot]chan struct{}{}
	o.view.CompareAndSwap(nil, o.Node.View())
	o.Keys.open = o
	o.ready.Store(true)
	o.update()
}

// SetView takes each view of the cluster, before its slot table takes effect. It does not wait.
func (o *OpenSlots) SetView(v *cluster.View) {
	o.mu.Lock()
	defer o.mu.Unlock()
	was := o.view.Swap(v)
	if !o.ready.Load() {
		return
	}
	if v.Promotions != was.Promotions && v.CommitRule().Synchronous {
		o.fence.RaiseAll(o.Host.LastConnection())
	}
	if v.Unsettled != nil || was.Unsettled != nil {
		o.update()
	}
}

// update freezes the guarded and the unsettled slots, and starts to settle the latter. The caller holds mu.
func (o *OpenSlots) update() {
	var frozen slots.Set
	for slot := range o.guarded {
		frozen.Add(slot)
	}
	if unsettled := o.view.Load().Unsettled; unsettled != nil {
		frozen.Union(unsettled)
		if o.overdue.Load() { // their writes are refused instead
			frozen.Subtract(unsettled)
		}
		if !o.settling {
			o.settling = true
			o.Tasks.Go(o.settleAll)
		}
	}
	if frozen.Empty() {
		o.Host.Freeze(nil)
	} else {
		o.Host.Freeze(&frozen)
	}
}

// Unsettled reports whether a slot takes no writes, because the target may have copies of its keys.
func (o *OpenSlots) Unsettled(slot slots.Slot) bool {
	v := o.view.Load()
	return v != nil && v.IsUnsettled(slot)
}

// Overdue reports whether writes to unsettled slots are refused with ErrUnsettled, instead of waiting.
func (o *OpenSlots) Overdue() bool { return o.overdue.Load() }

// Fenced reports whether a connection's RESTORE-ASKING must not run, because it may be from before the slot was
// settled.
func (o *OpenSlots) Fenced(slot slots.Slot, connection int64) bool {
	return o.fence.Refuses(slot, connection)
}

// guard freezes a slot until release, and excludes its other guards. It fails if giveUp receives first.
func (o *OpenSlots) guard(slot slots.Slot, giveUp <-chan time.Time) (release func(), ok bool) {
	for {
		ended := o.tryGuard(slot)
		if ended == nil {
			return func() { o.endGuard(slot) }, true
		}
		select {
		case <-ended:
		case <-giveUp:
			return nil, false
		case <-o.Stopping:
			return nil, false
		}
	}
}

// tryGuard returns nil after it has guarded the slot, and otherwise the channel of the present guard.
func (o *OpenSlots) tryGuard(slot slots.Slot) <-chan struct{} {
	o.mu.Lock()
	defer o.mu.Unlock()
	if ended := o.guarded[slot]; ended != nil {
		return ended
	}
	o.guarded[slot] = make(chan struct{})
	o.update()
	return nil
}

func (o *OpenSlots) endGuard(slot slots.Slot) {
	o.mu.Lock()
	defer o.mu.Unlock()
	close(o.guarded[slot])
	delete(o.guarded, slot)
	o.update()
}

// maySend reports whether this node is still the primary that began some work on a slot. See migration.Fence.
func (o *OpenSlots) maySend(slot slots.Slot, promotions uint64) bool {
	o.Node.AwaitLease()
	return o.Node.Leased() > 0 && o.Node.View().MaySendKeys(slot, promotions)
}

// openCall is the first byte of a call on the cluster bus. An openRequest in JSON follows.
const openCall = 'o'

type openStep string

// openRequest asks one side of a migration for a step. Each step may be repeated.
type openRequest struct {
	Step   openStep
	Slot   slots.Slot
	Peer   string    `json:",omitempty"` // the other side
	Ticket uint64    `json:",omitempty"`
	Keys   []keyCopy `json:",omitempty"`
}

type openReply struct {
	Error  cluster.Error `json:",omitempty"`
	Ticket uint64        `json:",omitempty"`
}

const (
	errNoAnswer = cluster.Error("TRYAGAIN A side of the migration does not respond. Check CLUSTER NODES, and repeat " +
		"the command when it is back or has failed over. If it is gone for good, first run CLUSTER FORGET for it")
	errBadCall = cluster.Error("ERR The other side of the migration does not understand the request")
)

// ask has a member, which may be this node, take a step.
func (o *OpenSlots) ask(id string, r openRequest, limit time.Duration) (ticket uint64, err error) {
	reply := openReply{Error: errNoAnswer}
	if id == o.view.Load().MyID() {
		reply = o.step(r)
	}
	for _, peer := range o.Node.Peers(cluster.CapSyncKeyByKey) {
		if peer.ID() == id {
			reply = o.call(peer, r, limit)
		}
	}
	if reply.Error != "" {
		return 0, reply.Error
	}
	return reply.Ticket, nil
}

func (o *OpenSlots) call(peer gossip.Peer, r openRequest, limit time.Duration) (reply openReply) {
	running, stop := o.Keys.untilStopping()
	defer stop()
	ctx, cancel := context.WithTimeout(running, limit)
	defer cancel()
	request, _ := json.Marshal(r) // it has only numbers, strings and bytes
	answer, err := peer.Call(ctx, append([]byte{openCall}, request...))
	if err != nil {
		return openReply{Error: errNoAnswer}
	}
	if json.Unmarshal(answer, &reply) != nil {
		return openReply{Error: errBadCall}
	}
	return reply
}

// Answer returns a gossip.Config.Answer that passes the calls of other features to other.
func (o *OpenSlots) Answer(other func(gossip.Peer, []byte) []byte) func(gossip.Peer, []byte) []byte {
	return func(from gossip.Peer, request []byte) []byte {
		if len(request) == 0 || request[0] != openCall {
			return other(from, request)
		}
		var r openRequest
		reply := openReply{Error: errNoAnswer}
		if json.Unmarshal(request[1:], &r) != nil || r.Slot >= slots.Count {
			reply.Error = errBadCall
		} else if o.ready.Load() {
			reply = o.step(r)
		}
		answer, _ := json.Marshal(reply) // as in call
		return answer
	}
}

func (o *OpenSlots) step(r openRequest) (reply openReply) {
	err := error(errBadCall)
	switch r.Step {
	case stepFence:
		reply.Ticket, err = o.raiseFence(r.Slot), nil
	case stepPurge:
		err = o.purge(r)
	case stepCheck:
		err = o.checkEmpty(r.Slot, r.Peer)
	case stepImport:
		err = o.prepareImport(r.Slot, r.Peer)
	case stepOffer:
		err = o.offer(r.Slot, r.Peer)
	case stepTake:
		err = o.take(r.Slot)
	}
	if err != nil {
		reply.Error = cluster.Error(err.Error())
	}
	return reply
}
