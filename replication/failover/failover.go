package failover

import (
	"errors"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	servercmd "clusternode/internal/command/server"
	"clusternode/internal/redislog"
	"clusternode/keyspace"
	"clusternode/replication"
	"clusternode/replication/replstate"
)

// State is how far a failover is.
type State int32

// The states, in the order in which a failover passes through them.
const (
	None State = iota
	WaitingForSync
	InProgress
)

// String is the word of INFO.
func (t State) String() string {
	return [...]string{"no-failover", "waiting-for-sync", "failover-in-progress"}[t]
}

// Host is what a failover needs from its node. All methods but Targets are called under the gate.
type Host interface {
	// Targets lists the node's replicas.
	Targets() []Target
	// PauseWrites holds back writes until ResumeWrites.
	PauseWrites()
	ResumeWrites()
	// Demote makes the node a replica of the target, and Promote makes it a primary again.
	Demote(host string, port int)
	Promote()
}

// Options are the parts of the node that a failover uses.
type Options struct {
	Keyspace *keyspace.Keyspace
	Log      *redislog.Logger
	Repl     *replstate.State
	Tasks    *sync.WaitGroup // runs the goroutine that waits for the target
	Stopping <-chan struct{} // closed when the node shuts down
	Host     Host
}

const (
	checkEvery = 10 * time.Millisecond
	// maxTimeout is the longest time.Duration, in milliseconds.
	maxTimeout = math.MaxInt64 / int64(time.Millisecond)
)

// Failover is the failover under way. It changes under the gate.
type Failover struct {
	node Options // constant

	at atomic.Int32 // a State

	mu sync.Mutex
	// guarded by mu
	host  string // of the replica that shall take over; "": any
	port  int
	until time.Time // zero: no timeout
	force bool
	// postponed means that writes go on, because the replica is building search indexes.
	postponed bool
}

// New returns a Failover in state None.
func New(o Options) *Failover { return &Failover{node: o} }

// State is master_failover_state.
func (o *Failover) State() State { return State(o.at.Load()) }

// Target is a replica that may take over.
type Target struct {
	Host   string // as it says, or where it comes from
	Port   int    // where it listens
	Online bool   // it gets the stream
	Acked  int64  // offset that it has
	// LacksIndexes means that it is still building a search index that this node serves.
	LacksIndexes bool
}

// HandsOver reports whether the node asks the primary at that address to become one.
func (o *Failover) HandsOver(host string, port int) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.State() == InProgress && o.host == host && o.port == port
}

// Refusal is why the failover cannot begin, "" if it can.
func (o *Failover) Refusal(call *servercmd.FailoverCall) string {
	if o.State() != None {
		return "ERR FAILOVER already in progress."
	}
	if o.node.Repl.Replica.Load() {
		return "ERR FAILOVER is not valid when server is a replica."
	}
	targets := o.node.Host.Targets()
	if len(targets) == 0 {
		return "ERR FAILOVER requires connected replicas."
	}
	if text := call.Incomplete(); text != "" {
		return text
	}
	if call.Host == "" {
		return ""
	}
	t := findTarget(targets, call.Host, call.Port)
	switch {
	case t == nil:
		return "ERR FAILOVER target HOST and PORT is not a replica."
	case !t.Online:
		return "ERR FAILOVER target replica is not online."
	}
	return ""
}

func findTarget(targets []Target, host string, port int) *Target {
	for i := range targets {
		if targets[i].Host == host && targets[i].Port == port {
			return &targets[i]
		}
	}
	return nil
}

// Begin holds writes back and waits for the replica. The world is stopped, and has been since Refusal.
func (o *Failover) Begin(call *servercmd.FailoverCall) {
	if call.Host == "" {
		o.node.Log.Notice("FAILOVER requested to any replica.")
	} else {
		o.node.Log.Notice("FAILOVER requested to %s:%d.", call.Host, call.Port)
	}
	o.mu.Lock()
	o.host, o.port, o.force, o.until = call.Host, call.Port, call.Force, time.Time{}
	if call.Timeout > 0 {
		o.until = time.Now().Add(time.Duration(min(call.Timeout, maxTimeout)) * time.Millisecond)
	}
	o.postponed = false
	o.mu.Unlock()
	o.at.Store(int32(WaitingForSync))
	o.updatePause(o.node.Host.Targets())
	o.node.Tasks.Go(o.watch)
}

// awaitsIndexesLocked reports whether every replica that may take over lacks search indexes. FORCE does not wait,
// because its timeout would then lose writes.
func (o *Failover) awaitsIndexesLocked(targets []Target) (waits bool) {
	for _, t := range targets {
		if !o.mayTakeOverLocked(t) {
			continue
		}
		if !t.LacksIndexes {
			return false
		}
		waits = !o.force
	}
	return waits
}

// updatePause holds writes back, unless the failover waits for search indexes. The world is stopped.
func (o *Failover) updatePause(targets []Target) {
	o.mu.Lock()
	was, postponed := o.postponed, o.awaitsIndexesLocked(targets)
	gone := !slices.ContainsFunc(targets, o.mayTakeOverLocked)
	o.postponed = postponed
	o.mu.Unlock()
	switch {
	case postponed:
		o.node.Log.Notice("FAILOVER waits until the replica has built its search indexes. Writes continue meanwhile.")
		o.node.Host.ResumeWrites()
	case was && gone:
		o.Abort("Replica disconnected while it was building its search indexes")
	default:
		o.node.Host.PauseWrites()
	}
}

func (o *Failover) mayTakeOverLocked(t Target) bool {
	return t.Online && (o.host == "" || t.Host == o.host && t.Port == o.port)
}

// watch checks how far the replica is, until the wait for it is over.
func (o *Failover) watch() {
	every := time.NewTicker(checkEvery)
	defer every.Stop()
	for o.State() == WaitingForSync {
		select {
		case <-every.C:
			if o.due() {
				o.node.Keyspace.Gate(o.step)
			}
		case <-o.node.Stopping:
			return
		}
	}
}

// due reports whether the wait may be over.
func (o *Failover) due() bool {
	targets, offset := o.node.Host.Targets(), o.node.Repl.Stream.Offset()
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.lateLocked() || o.postponed != o.awaitsIndexesLocked(targets) || o.caughtUpLocked(targets, offset) != nil
}

// lateLocked reports whether the time is up. The caller has mu.
func (o *Failover) lateLocked() bool { return !o.until.IsZero() && !time.Now().Before(o.until) }

// caughtUpLocked is the replica that may take over now, because it has everything
// up to the offset; nil if there is none. The caller has mu.
func (o *Failover) caughtUpLocked(targets []Target, offset int64) *Target {
	isReady := func(t *Target) bool { return !o.postponed && t.Acked == offset && (!t.LacksIndexes || o.force) }
	if o.host != "" {
		if t := findTarget(targets, o.host, o.port); t != nil && isReady(t) {
			return t
		}
		return nil
	}
	for i := range targets {
		if targets[i].Online && isReady(&targets[i]) {
			return &targets[i]
		}
	}
	return nil
}

// step hands over if the replica has everything, or the time is up. The
// world is stopped.
func (o *Failover) step() {
	if o.State() != WaitingForSync {
		return
	}
	targets, offset := o.node.Host.Targets(), o.node.Repl.Stream.Offset()
	o.updatePause(targets)
	if o.State() == None {
		return
	}
	o.mu.Lock()
	late, force := o.lateLocked(), o.force
	t := o.caughtUpLocked(targets, offset)
	if !late && t != nil {
		o.host, o.port = t.Host, t.Port
	}
	host, port := o.host, o.port
	o.mu.Unlock()
	switch {
	case late && !force:
		o.Abort("Replica never caught up before timeout")
		return
	case late:
		o.node.Log.Notice("FAILOVER to %s:%d time out exceeded, failing over.", host, port)
	case t == nil:
		return
	default:
		o.node.Log.Notice("Failover target %s:%d is synced, failing over.", host, port)
	}
	o.at.Store(int32(InProgress))
	o.node.Host.Demote(host, port)
}

// Abort ends the failover; if the node has become a replica for it, it is
// a primary again. The world is stopped.
func (o *Failover) Abort(why string) {
	o.mu.Lock()
	host, port := o.host, o.port
	o.mu.Unlock()
	if host == "" {
		o.node.Log.Notice("FAILOVER to any replica aborted: %s", why)
	} else {
		o.node.Log.Notice("FAILOVER to %s:%d aborted: %s", host, port, why)
	}
	if o.State() == InProgress {
		o.node.Host.Promote()
	}
	o.end()
}

// end lets the clients go on. The world is stopped.
func (o *Failover) end() {
	o.at.Store(int32(None))
	o.mu.Lock()
	o.host, o.port, o.force, o.until = "", 0, false, time.Time{}
	o.mu.Unlock()
	o.node.Host.ResumeWrites()
}

// Answered is told how the primary at that address has answered PSYNC: if that was the
// one that shall take over, the failover is done, or has failed. Before it has
// answered, the node tries again. gate runs its argument under the gate, unless the node
// no longer replicates that primary.
func (o *Failover) Answered(host string, port int, a replication.Answer, err error, gate func(func()) bool) {
	if !o.HandsOver(host, port) {
		return
	}
	var refused *replication.RefusedError
	switch {
	case err == nil && (a.Kind == replication.AnswerContinue || a.Kind == replication.AnswerFull):
		gate(o.end)
	case err == nil || errors.As(err, &refused):
		gate(func() { o.Abort("Failover target rejected psync request") })
	}
}
