package proxy

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/cluster"
	"clusternode/pubsub"
	"clusternode/slots"
)

const (
	// replayWindow is how long a node records the messages of a slot after it has become the owner.
	replayWindow = 10 * time.Second
	// maxRecording limits the bytes for one gain and one tenant, and maxRecorded those of the node.
	maxRecording = 8 << 20
	maxRecorded  = 32 << 20
	entryBytes   = 80
)

// ReplayLog records the messages of slots that this node has just gained, for the subscribers that are still moving
// here. The zero value is ready for use.
type ReplayLog struct {
	recording atomic.Bool
	relocated atomic.Bool

	mu       sync.Mutex
	view     *cluster.View
	assigned *slots.Table        // the last table in which every slot had an owner
	served   slots.Set           // the slots that the node owns or imports
	shard    string              // the last shard in which it served any
	gains    []*gain             // the oldest first
	bySlot   *[slots.Count]*gain // nil while there are no gains
	complete bool                // gains covers the whole time since the node last served no slot
	last     uint64              // the sequence number of the last message
	bytes    int
	byTenant map[slots.Tenant]int // each tenant's part of bytes
}

// gain is the slots that have come from one node with one view.
type gain struct {
	from       string
	promoted   bool // in a failover, as opposed to a migration
	failed     bool // that node had failed, which disconnects its subscribers
	slots      []slots.Slot
	owned      time.Time // zero while a slot is still being imported
	recordings map[slots.Tenant]*recording
}

type recording struct {
	entries    []logEntry
	bytes      int
	overflowed bool
}

type logEntry struct {
	sequence      uint64
	kind          pubsub.Kind
	channel, text []byte
}

// SetView takes each view before its slot table or role takes effect.
func (l *ReplayLog) SetView(v *cluster.View) {
	l.mu.Lock()
	defer l.mu.Unlock()
	before := l.view
	l.view = v
	var importing slots.Set
	if !v.IsReplica() {
		importing, _ = v.OpenSlots()
	}
	served, assigned := importing, 0
	for owned, owner := range v.Table.Owned() {
		assigned += int(owned.Last-owned.First) + 1
		if owner == v.Table.Myself() {
			served.AddRange(owned)
		}
	}
	if served.Empty() {
		l.dropGains(func(*gain) bool { return true })
		l.complete = true
	} else {
		l.shard = v.MyShardID()
	}
	l.relocated.Store(v.IsReplica() && l.shard != v.MyShardID())
	if before != nil {
		l.addGains(before, &served)
	}
	l.served = served
	if assigned == slots.Count {
		l.assigned = v.Table
	}
	for _, g := range l.gains {
		if g.owned.IsZero() && !slices.ContainsFunc(g.slots, importing.Has) {
			g.owned = time.Now()
			time.AfterFunc(replayWindow, l.expire)
		}
	}
}

func (l *ReplayLog) addGains(before *cluster.View, served *slots.Set) {
	var g *gain
	for slot := range served.Without(&l.served) {
		from := cmp.Or(ownerIn(before.Table, slot), ownerIn(l.assigned, slot))
		if from == "" {
			l.complete = false
			continue
		}
		if g == nil || g.from != from {
			promoted := before.IsReplica() && before.MyPrimaryID() == from
			g = &gain{from: from, promoted: promoted, failed: before.Down(from), recordings: map[slots.Tenant]*recording{}}
			l.gains = append(l.gains, g)
		}
		if l.bySlot == nil {
			l.bySlot = new([slots.Count]*gain)
			l.byTenant = map[slots.Tenant]int{}
			l.recording.Store(true)
		}
		g.slots = append(g.slots, slot)
		l.bySlot[slot] = g
	}
}

// ownerIn returns the ID of a slot's owner, or "". t may be nil.
func ownerIn(t *slots.Table, slot slots.Slot) string {
	if t == nil || t.Owner(slot) == slots.NoNode {
		return ""
	}
	return t.Node(t.Owner(slot)).ID
}

func (g *gain) olderThan(age time.Duration) bool {
	return !g.owned.IsZero() && time.Since(g.owned) >= age
}

func (l *ReplayLog) expire() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.dropGains(func(g *gain) bool { return g.olderThan(replayWindow) })
}

func (l *ReplayLog) dropGains(drops func(*gain) bool) {
	l.gains = slices.DeleteFunc(l.gains, func(g *gain) bool {
		if !drops(g) {
			return false
		}
		for _, slot := range g.slots {
			if l.bySlot[slot] == g {
				l.bySlot[slot] = nil
			}
		}
		for tenant, r := range g.recordings {
			l.discard(tenant, r)
		}
		l.complete = false
		return true
	})
	if len(l.gains) == 0 {
		l.bySlot = nil
		l.byTenant = nil
		l.recording.Store(false)
	}
}

// Recording reports whether Record must be called.
func (l *ReplayLog) Recording() bool { return l.recording.Load() }

// formerOwner returns the node from which a slot has just come, if that may still have subscribers. Otherwise it returns "".
func (l *ReplayLog) formerOwner(slot slots.Slot) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.bySlot == nil || l.bySlot[slot] == nil || l.bySlot[slot].failed || l.bySlot[slot].from == l.view.MyID() {
		return ""
	}
	return l.bySlot[slot].from
}

// Relocated reports whether the node is a replica in another shard than the one in which it last had slots. Its proxied
// subscribers get the messages of this shard from the primary's log, and must not get them here too.
func (l *ReplayLog) Relocated() bool { return l.relocated.Load() }

// Record returns the sequence number of a message, or 0 if the message is not recorded. Call it before looking for the
// subscribers. kind is Channel, Shard, or EventChannel for a keyspace notification.
func (l *ReplayLog) Record(tenant slots.Tenant, slot slots.Slot, kind pubsub.Kind, channel, text []byte) uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.bySlot == nil || l.bySlot[slot] == nil {
		return 0
	}
	g := l.bySlot[slot]
	if overBus(tenant, kind, g.promoted) {
		return 0
	}
	r := g.recordings[tenant]
	if r == nil {
		r = new(recording)
		g.recordings[tenant] = r
	}
	if r.overflowed {
		return 0
	}
	size := entryBytes + len(channel) + len(text)
	if r.bytes+size > maxRecording {
		l.discard(tenant, r)
		return 0
	}
	r.bytes += size
	l.bytes += size
	l.byTenant[tenant] += size
	for l.bytes > maxRecorded {
		l.shrinkLargestTenant()
	}
	if r.overflowed {
		return 0
	}
	l.last++
	both := slices.Concat(channel, text)
	r.entries = append(r.entries, logEntry{l.last, kind, both[:len(channel)], both[len(channel):]})
	return l.last
}

// shrinkLargestTenant discards the oldest recording of the tenant that has the most bytes. The subscribers of an old
// recording have probably arrived.
func (l *ReplayLog) shrinkLargestTenant() {
	var largest slots.Tenant
	most := 0
	for tenant, bytes := range l.byTenant {
		if bytes > most {
			largest = tenant
			most = bytes
		}
	}
	for _, g := range l.gains {
		r := g.recordings[largest]
		if r != nil && r.bytes > 0 {
			l.discard(largest, r)
			return
		}
	}
}

// discard frees a recording. Subscribers that still need it are disconnected.
func (l *ReplayLog) discard(tenant slots.Tenant, r *recording) {
	l.bytes -= r.bytes
	l.byTenant[tenant] -= r.bytes
	*r = recording{overflowed: true}
}

// overBus reports whether the former owner of a slot also gets the messages for a kind of subscription, over the cluster bus.
func overBus(tenant slots.Tenant, kind pubsub.Kind, promoted bool) bool {
	published := kind == pubsub.Channel || kind == pubsub.Pattern
	return !tenant.Pinned() && (published || kind == pubsub.Shard && promoted)
}

// history is a snapshot of a tenant's messages in some gains.
type history struct {
	parts    [][]logEntry
	last     uint64
	promoted bool
}

// entries returns the messages in their order. The caller must not modify them.
func (h history) entries() []logEntry {
	if len(h.parts) == 1 { // the usual case needs no copy for each subscriber
		return h.parts[0]
	}
	entries := slices.Concat(h.parts...)
	slices.SortFunc(entries, func(a, b logEntry) int { return cmp.Compare(a.sequence, b.sequence) })
	return entries
}

// read returns the history of some slots, or of all if the set is empty. It reports false if that is incomplete, or if a
// slot has not come directly from one of the given nodes.
func (l *ReplayLog) read(tenant slots.Tenant, set *slots.Set, from []string) (h history, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.bySlot == nil || set.Empty() && !l.complete {
		return h, false
	}
	gains := map[*gain]bool{}
	for slot := range set.All() {
		gains[l.bySlot[slot]] = true
	}
	if set.Empty() {
		for _, g := range l.gains {
			gains[g] = true
		}
	}
	for g := range gains {
		if g == nil || !slices.Contains(from, g.from) {
			return h, false
		}
		h.promoted = h.promoted || g.promoted
		if r := g.recordings[tenant]; r != nil {
			if r.overflowed {
				return h, false
			}
			h.parts = append(h.parts, r.entries)
		}
	}
	h.last = l.last
	return h, true
}
