package store

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/script"
	"clusternode/internal/sys/osproc"
	"clusternode/internal/tenant"
)

const (
	// patience is how long a client waits for a peer. After that, nobody waits for the peer until it answers again.
	patience = time.Second
	// callTimeout ends a call for which no client waits.
	callTimeout = 10 * time.Second
	// checkEvery is the interval at which new peers are noticed and failed offers are repeated.
	checkEvery = 100 * time.Millisecond
)

// Peer is another node's process. Its values must be comparable.
type Peer interface {
	// Call returns the result of the peer's Replicator.Answer.
	Call(ctx context.Context, request []byte) ([]byte, error)
}

// Standby is a Peer in a standby region. It gets the scripts too, but a client waits for it only to fetch a script that no other peer has.
type Standby struct{ Peer }

// Replicator copies the scripts of proxy clients to the caches of all nodes, and flushes them there. It sends nothing
// until a proxy client uses a script. See docs/internals/proxy.md.
type Replicator struct {
	// Constant.
	cache     *script.Cache
	owner     *tenant.Tenant // of the scripts, or nil
	reachable func() []Peer
	ctx       context.Context
	stop      context.CancelFunc
	used      chan struct{} // closed at the first change

	flushed atomic.Int64 // the stamp of the latest flush; written under mu

	mu       sync.Mutex // comes before the lock of the cache
	alone    bool
	clock    int64  // the highest stamp seen
	version  uint64 // counts the changes that peers must acknowledge
	peers    map[Peer]*peerState
	drained  time.Time     // a leaky bucket: when the recent new scripts of EVAL no longer count
	progress chan struct{} // closed and replaced when an offer ends
}

// peerState is what remains to be offered to a peer.
type peerState struct {
	queue   []script.Shared
	all     bool   // it needs all scripts, not just the queue
	acked   uint64 // a version
	sending bool
	late    bool // see patience
	standby bool
}

// awaited reports whether clients wait for the peer.
func (s *peerState) awaited() bool { return !s.late && !s.standby }

// NewReplicator returns a replicator for a cache. reachable lists the current peers.
func NewReplicator(cache *script.Cache, reachable func() []Peer) *Replicator {
	r := &Replicator{cache: cache, reachable: reachable, used: make(chan struct{}), progress: make(chan struct{})}
	r.ctx, r.stop = context.WithCancel(context.Background())
	return r
}

// Run updates new and recovered peers until stopping is closed.
func (r *Replicator) Run(stopping <-chan struct{}) {
	defer r.stop()
	select {
	case <-r.used:
	case <-stopping:
	}
	for timer := time.NewTimer(checkEvery); ; timer.Reset(osproc.Aligned(checkEvery)) {
		select {
		case <-timer.C:
			r.update()
		case <-stopping:
			return
		}
	}
}

// update begins the offers to new and recovered peers.
func (r *Replicator) update() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.version > 0 {
		r.sendLocked()
	}
}

// SetAlone says whether the node is the only member of its cluster. Such a node remembers no flush, which would
// delete the scripts of the cluster that it joins next.
func (r *Replicator) SetAlone(alone bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.alone = alone; alone {
		r.flushed.Store(0)
	}
}

// Cache returns the replicated cache.
func (r *Replicator) Cache() *script.Cache { return r.cache }

// Share begins to copy a cached script to all peers, unless that has been done. keep is set for SCRIPT LOAD.
func (r *Replicator) Share(p *script.Program, keep bool) {
	if p.IsShared() && (!keep || p.Shared().Keep) {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	s := script.Shared{SHA: p.Name, Stamp: r.stampLocked(), Keep: keep}
	r.cache.MarkShared(s)
	if !keep {
		r.drained = time.Now().Add(min(max(time.Until(r.drained), 0)+time.Second/floodRate, 2*time.Second))
	}
	for _, state := range r.peers {
		if len(state.queue) < pageSize {
			state.queue = append(state.queue, s)
		} else {
			state.all = true
		}
	}
	r.changedLocked()
	r.sendLocked()
}

// floodRate is the number of new scripts per second that suggests that clients generate one for each call.
const floodRate = 100

// flooded reports whether EVAL should not wait for the copies. Peers can still fetch a script from this node.
func (r *Replicator) flooded() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return time.Until(r.drained) > time.Second
}

// Flush removes the shared scripts, and begins to remove them on all peers.
func (r *Replicator) Flush() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.flushLocked(r.stampLocked())
	r.sendLocked()
}

func (r *Replicator) flushLocked(stamp int64) {
	if stamp <= r.flushed.Load() {
		return
	}
	if !r.alone {
		r.flushed.Store(stamp)
	}
	r.clock = max(r.clock, stamp)
	r.cache.FlushShared(stamp)
	r.changedLocked()
}

// stampLocked reads a hybrid logical clock. The wall clock orders only events whose nodes have not heard of each other's.
func (r *Replicator) stampLocked() int64 {
	r.clock = max(r.clock+1, time.Now().UnixMicro())
	return r.clock
}

func (r *Replicator) changedLocked() {
	if r.version++; r.version == 1 {
		close(r.used)
	}
}

// Wait returns when the peers have applied all earlier calls of Share and Flush, or are late.
func (r *Replicator) Wait() {
	ctx, cancel := context.WithTimeout(r.ctx, patience)
	defer cancel()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sendLocked()
	version := r.version
	for _, state := range r.peers { // refreshLocked replaces the map, and never changes it
		for state.acked < version && state.awaited() {
			progress := r.progress
			r.mu.Unlock()
			select {
			case <-progress:
			case <-ctx.Done():
			}
			r.mu.Lock()
			if ctx.Err() != nil && state.acked < version {
				state.late = true
			}
		}
	}
}

func (r *Replicator) refreshLocked() {
	peers := make(map[Peer]*peerState, len(r.peers))
	for _, p := range r.reachable() {
		if peers[p] = r.peers[p]; peers[p] == nil {
			_, standby := p.(Standby)
			peers[p] = &peerState{all: true, standby: standby}
		}
	}
	r.peers = peers
}

// sendLocked starts a goroutine for each peer that is behind and has none.
func (r *Replicator) sendLocked() {
	r.refreshLocked()
	for p, state := range r.peers {
		if state.acked < r.version && !state.sending {
			state.sending = true
			go r.send(p, state)
		}
	}
}

// send makes offers to a peer until it is up to date or one fails.
func (r *Replicator) send(p Peer, state *peerState) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for state.sending {
		version, scripts, all := r.version, state.queue, state.all
		state.queue, state.all = nil, false
		r.mu.Unlock()
		if all {
			scripts = r.cache.AllShared()
		}
		failed := r.offer(p, scripts) != nil
		r.mu.Lock()
		if failed {
			state.all = true
		} else {
			state.acked = version
		}
		state.late = failed
		state.sending = !failed && version < r.version && r.peers[p] == state
		close(r.progress)
		r.progress = make(chan struct{})
	}
}

// Fetch copies scripts from any peer that has them. This node may have evicted them, or not have been offered them
// yet. The digests must be in lower case.
func (r *Replicator) Fetch(shas []string) {
	r.fetchFrom(shas, (*peerState).awaited)
	if r.lacksAny(shas) { // a client may have loaded the script on a standby
		r.fetchFrom(shas, func(s *peerState) bool { return s.standby && !s.late })
	}
}

func (r *Replicator) lacksAny(shas []string) bool {
	return slices.ContainsFunc(shas, func(sha string) bool { return r.cache.BySHA([]byte(sha)) == nil })
}

func (r *Replicator) fetchFrom(shas []string, ask func(*peerState) bool) {
	type result struct {
		from  Peer
		found []script.Shared
	}
	r.mu.Lock()
	r.refreshLocked()
	results, asked := make(chan result, len(r.peers)), 0
	for p, state := range r.peers {
		if ask(state) {
			asked++
			go func() { results <- result{p, r.search(p, state, shas)} }()
		}
	}
	r.mu.Unlock()
	for ; asked > 0 && r.lacksAny(shas); asked-- {
		next := <-results
		_ = r.download(next.from, next.found, patience) // another peer may have them too
	}
}

// search returns those of the scripts that a peer has.
func (r *Replicator) search(p Peer, state *peerState, shas []string) (found []script.Shared) {
	for page := range slices.Chunk(shas, pageSize) {
		reply, err := r.call(p, message{Find: page}, patience)
		if err != nil {
			r.mu.Lock()
			state.late = true
			r.changedLocked() // the next offer shows when it has recovered
			r.mu.Unlock()
			return nil
		}
		found = append(found, reply.Scripts...)
	}
	return found
}
