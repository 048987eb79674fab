package hub

import (
	"iter"
	"sync"

	"clusternode/internal/netx/outlimit"
	"clusternode/internal/netx/sendq"
	"clusternode/pubsub"
)

// Queue holds the messages for the subscribers of one owner, in the order of their arrival.
//
// Do not shorten the types of package pubsub with generic aliases. They refer back to Queue, and the compiler of
// Go 1.26 deadlocks when it imports such a cycle.
type Queue[C, O comparable] struct {
	// These fields are constant.
	hub    *Hub[C, O]
	owner  O
	isLoop bool                 // if not, the queue serves one connection and closes with it
	pushes iter.Seq2[C, []byte] // what is posted to the owner; it delivers the queue

	mu      sync.Mutex // guards the following fields
	entries []entry[C, O]
	buf     []byte                             // the messages of the entries, in RESP2
	excess  outlimit.Excess[*Subscriber[C, O]] // the bytes of buf beyond MaxBacklog, by subscriber
	closed  bool

	// Only the owner uses these buffers.
	spareEntries []entry[C, O]
	spareBuf     []byte
	resp3        []byte              // the current run in RESP3
	runs         []messageRun[C, O]  // collected for sendRuns
	recipients   []*Subscriber[C, O] // of those runs
}

// entry is an element of a queue. One of its first three fields is set.
type entry[C, O comparable] struct {
	to          *pubsub.Crowd[*Subscriber[C, O], *Queue[C, O]]   // the recipients of a message
	unsubscribe *pubsub.Leaving[*Subscriber[C, O], *Queue[C, O]] // a shard subscription that ends
	other       iter.Seq2[C, []byte]                             // pushes that must not overtake the messages

	except exclusion[C, O]
	offset int // of the message in Queue.buf; it ends where the next entry begins
}

// messageRun is consecutive messages for the same subscribers.
type messageRun[C, O comparable] struct {
	entries     []entry[C, O]
	data        []byte
	first, last int // the range of its subscribers in Queue.recipients
}

// Buffers up to these capacities are kept for reuse.
const (
	keptEntries = 4096
	keptBytes   = 1 << 20
)

func newQueue[C, O comparable](h *Hub[C, O], owner O, isLoop bool) *Queue[C, O] {
	q := &Queue[C, O]{hub: h, owner: owner, isLoop: isLoop}
	q.pushes = func(yield func(C, []byte) bool) { q.deliver(yield, isLoop) }
	return q
}

// put adds a message, and reports whether the caller must post the queue to its owner.
func (q *Queue[C, O]) put(to *pubsub.Crowd[*Subscriber[C, O], *Queue[C, O]], channel, text []byte,
	except exclusion[C, O]) (mustPost bool) {
	costly := len(text) > sendq.MaxChunk || q.hub.Congested()
	if costly && !q.admits(to, except, len(to.Name)+len(channel)+len(text)) {
		return false
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed {
		return false
	}
	offset := len(q.buf)
	q.entries = append(q.entries, entry[C, O]{to: to, offset: offset, except: except})
	q.buf = AppendMessage(q.buf, 2, to.Kind, to.Name, channel, text)
	q.hub.backlog.Add(int64(len(q.buf) - offset))
	return len(q.entries) == 1
}

// admits reports whether any client of a crowd is left to get a message of n bytes. One PUBLISH may have thousands of
// crowds, whose clients are closed while it runs. Beyond MaxBacklog, it also counts the message against their limits.
func (q *Queue[C, O]) admits(to *pubsub.Crowd[*Subscriber[C, O], *Queue[C, O]], except exclusion[C, O], n int) bool {
	h := q.hub
	if !h.Congested() {
		return !to.All(func(s *Subscriber[C, O]) bool { return h.host.Overflowed(s.conn) })
	}
	subscribers, some := to.Clients(nil), false
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, s := range subscribers {
		if !h.excludes(except, s) && h.host.Fits(s.conn, q.excess.Add(s, n)) {
			some = true
		}
	}
	return some
}

// putUnsubscribe is put for the end of a shard subscription.
func (q *Queue[C, O]) putUnsubscribe(l *pubsub.Leaving[*Subscriber[C, O], *Queue[C, O]]) (mustPost bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed {
		return false
	}
	q.entries = append(q.entries, entry[C, O]{unsubscribe: l, offset: len(q.buf)})
	return len(q.entries) == 1
}

// putBehind adds other pushes behind the waiting messages. It reports false if none wait, and the caller must then
// post the pushes itself.
func (q *Queue[C, O]) putBehind(pushes iter.Seq2[C, []byte]) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed || len(q.entries) == 0 {
		return false
	}
	q.entries = append(q.entries, entry[C, O]{other: pushes, offset: len(q.buf)})
	return true
}

// close drops the waiting entries and all later ones.
func (q *Queue[C, O]) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.hub.backlog.Add(-int64(len(q.buf)))
	q.closed = true
	q.entries = nil
	q.buf = nil
}

func (q *Queue[C, O]) empty() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.entries) == 0
}

// take empties the queue, which continues with the spare buffers.
func (q *Queue[C, O]) take() (entries []entry[C, O], buf []byte) {
	q.mu.Lock()
	defer q.mu.Unlock()
	entries, buf = q.entries, q.buf
	q.entries, q.buf = q.spareEntries[:0], q.spareBuf[:0]
	q.spareEntries, q.spareBuf = nil, nil
	q.excess = nil
	return entries, buf
}

// deliver passes the waiting entries to their clients through yield, which copies up to sendq.MaxChunk bytes. With
// direct, the last run of each client goes to Host.SendNow instead. Only the owner may call it.
func (q *Queue[C, O]) deliver(yield func(C, []byte) bool, direct bool) {
	h := q.hub
	entries, buf := q.take()
	backlog := h.backlog.Add(-int64(len(buf)))
	if h.HeldPublishers() > 0 && backlog <= resumeBacklog {
		defer h.resumePublishers()
	}
	q.runs = q.runs[:0]
	q.recipients = q.recipients[:0]
	for i := 0; i < len(entries); {
		n := 1
		switch e := &entries[i]; {
		case e.unsubscribe != nil:
			q.sendRuns(yield, direct)
			h.endShardSubscription(e.unsubscribe, yield)
		case e.other != nil:
			q.sendRuns(yield, direct)
			e.other(yield)
		default:
			n = runLength(entries[i:])
			end := len(buf)
			if i+n < len(entries) {
				end = entries[i+n].offset
			}
			first := len(q.recipients)
			q.recipients = e.to.Clients(q.recipients)
			r := messageRun[C, O]{entries[i : i+n], buf[e.offset:end], first, len(q.recipients)}
			q.runs = append(q.runs, r)
		}
		i += n
	}
	q.sendRuns(yield, direct)
	q.recycle(entries, buf)
}

// recycle keeps delivered buffers as spares, unless they are too large.
func (q *Queue[C, O]) recycle(entries []entry[C, O], buf []byte) {
	clear(entries)
	if cap(entries) <= keptEntries {
		q.spareEntries = entries[:0]
	}
	if cap(buf) <= keptBytes && len(buf) <= sendq.MaxChunk { // a client may have kept a longer one
		q.spareBuf = buf[:0]
	}
	if cap(q.resp3) > keptBytes {
		q.resp3 = nil
	}
}

// runLength counts the entries that have the same recipients as the first one, which is a message.
func runLength[C, O comparable](entries []entry[C, O]) int {
	n := 1
	for n < len(entries) && entries[n].to == entries[0].to && entries[n].except == entries[0].except {
		n++
	}
	return n
}

// sendRuns gives the collected runs to their subscribers, in order.
func (q *Queue[C, O]) sendRuns(yield func(C, []byte) bool, direct bool) {
	h := q.hub
	for _, s := range q.recipients {
		s.pendingRuns++
	}
	for i := range q.runs {
		r := &q.runs[i]
		head := &r.entries[0]
		var resp3 []byte
		for _, s := range q.recipients[r.first:r.last] {
			s.pendingRuns--
			version, overflowed := h.host.Protocol(s.conn)
			if overflowed || h.excludes(head.except, s) || head.except.logged != 0 && h.replayed(head, s) {
				continue
			}
			data := r.data
			if version > 2 {
				if resp3 == nil {
					resp3 = q.toRESP3(r)
				}
				data = resp3
			}
			if direct && s.pendingRuns == 0 {
				h.host.SendNow(s.conn, data)
			} else {
				yield(s.conn, data)
			}
		}
	}
	clear(q.recipients)
	clear(q.runs)
	q.runs = q.runs[:0]
	q.recipients = q.recipients[:0]
}

// replayed reports whether a proxy's subscriber that has moved here gets the message from the replay log instead.
func (h *Hub[C, O]) replayed(e *entry[C, O], s *Subscriber[C, O]) bool {
	mover := h.host.Mover(s.conn)
	return mover != nil && mover.Replays(e.to.Kind, e.to.Name, e.except.logged)
}

// toRESP3 returns the messages of a run as RESP3 pushes.
func (q *Queue[C, O]) toRESP3(r *messageRun[C, O]) []byte {
	if len(q.resp3) > sendq.MaxChunk { // a client may have kept it
		q.resp3 = nil
	}
	q.resp3 = append(q.resp3[:0], r.data...)
	for i := range r.entries {
		q.resp3[r.entries[i].offset-r.entries[0].offset] = pushMarker
	}
	return q.resp3
}
