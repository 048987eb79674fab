package commit

import (
	"maps"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// Unknown is the commit offset before anything is committed, and what a reply needs that waits for nothing.
	Unknown = -1
	// All is the commit offset while writes need no replica.
	All = math.MaxInt64

	// KeepAlive is how often a replica in a synchronous shard repeats its acknowledgement, even while it is busy.
	KeepAlive = 200 * time.Millisecond

	// nearLag is the most bytes by which a replica can be behind and still count as nearly current.
	nearLag = 4 << 20
	// trendPeriod is the shortest time over which the lag is compared.
	trendPeriod = 150 * time.Millisecond
)

// Rule says what a write needs to be committed. The zero value is that of a replica.
type Rule struct {
	Primary bool
	// Synchronous means that replies wait for the commit offset.
	Synchronous bool
	// Unconfirmed means that the voters have yet to confirm this primary. It commits nothing and feeds no replica.
	Unconfirmed bool
	// Refuses means that writes get NOREPLICAS, and so do reads unless Tracker.Readable allows them.
	Refuses bool
	// Replicas must acknowledge a write. A name identifies one incarnation of a node.
	Replicas []string
}

// Equal reports whether two rules are the same.
func (r Rule) Equal(o Rule) bool {
	return r.Primary == o.Primary && r.Synchronous == o.Synchronous && r.Unconfirmed == o.Unconfirmed && r.Refuses == o.Refuses &&
		slices.Equal(r.Replicas, o.Replicas)
}

// Progress describes a replica that is connected or required.
type Progress struct {
	Name string
	// Online means that it is connected and has acknowledged an offset.
	Online bool
	// CaughtUp means that it is required, and has everything that was written before that. Its offset is then
	// above 0, which restart recovery takes for no data.
	CaughtUp bool
	// Stalled is for how long it has left a byte unacknowledged, or has not been online.
	Stalled time.Duration
	// Silent is for how long it has been online without even repeating an acknowledgement.
	Silent time.Duration
	// CatchingUp means that it is far behind, and may close the gap by itself. Writes that waited for it would stop.
	// A replica that does not gain on the stream is not CatchingUp, because only slower writes let it become current.
	CatchingUp bool
	// Backlog is how long a replica that is far behind and does not gain would need for its lag, at its recent rate.
	Backlog time.Duration
}

// Tracker computes the commit offset. Its methods may be called from any goroutine.
type Tracker struct {
	end func() int64 // the stream's offset; constant

	synchronous atomic.Bool
	confirmed   atomic.Bool // the rule is synchronous, and not Unconfirmed
	offset      atomic.Int64
	losses      atomic.Uint32
	queuing     atomic.Bool
	writes

	mu        sync.Mutex
	rule      Rule
	committed int64 // the commit offset, unless the rule is open
	applied   int64 // like committed, but without receipts
	final     int64 // the result of Committed at the last demotion
	replicas  map[string]*replica

	queueStart int64            // the lowest applied offset of the replicas with a queue, or All
	accounts   map[int]*account // see queue.go
}

type replica struct {
	link     *Link // nil: not connected
	acked    int64 // on that link, including receipts
	applied  int64 // on that link
	required bool
	resigned bool  // see Link.Resign
	joinedAt int64 // the stream's offset when it became required, or connected after that

	awaited int64         // Progress waits for this offset
	since   time.Duration // from this time on; 0: Progress has not seen it yet
	trend   lagTrend
	silence silence
}

// silence measures the time since a replica's last acknowledgement.
type silence struct {
	heard    bool          // since the last call of observe
	observed time.Duration // the time of that call
	lasts    time.Duration
}

// observe counts at most KeepAlive for a late call, because the acknowledgements may be waiting for this node.
func (s *silence) observe(now time.Duration, audible bool) time.Duration {
	s.lasts += min(now-s.observed, KeepAlive)
	if s.heard || !audible {
		s.lasts = 0
	}
	s.heard, s.observed = false, now
	return s.lasts
}

// lagTrend tells whether a replica that is far behind gains on the stream.
type lagTrend struct {
	acked int64 // at the last call of observe

	start time.Duration // of the period
	from  int64         // acked at that time
	lag   int64         // at that time

	losing  bool          // the lag did not shrink in the previous period
	backlog time.Duration // see Progress; 0 unless losing
}

// observe ends a period only after a new acknowledgement, because the lag always grows between two of them.
func (t *lagTrend) observe(now time.Duration, acked, lag int64) {
	if acked == t.acked {
		return
	}
	t.acked = acked
	if wasFar := t.lag > nearLag; !wasFar || lag <= nearLag || now-t.start >= trendPeriod {
		t.losing = wasFar && lag >= t.lag
		t.backlog = 0
		if t.losing {
			t.backlog = time.Duration(min(float64(now-t.start)*float64(lag)/float64(acked-t.from), float64(24*time.Hour)))
		}
		t.start, t.from, t.lag = now, acked, lag
	}
}

// NewTracker returns the tracker of a node without synchronous replication. end returns the offset of its stream.
func NewTracker(end func() int64) *Tracker {
	t := &Tracker{end: end, committed: Unknown, applied: Unknown, final: All, queueStart: All}
	t.replicas = map[string]*replica{}
	t.accounts = map[int]*account{}
	t.offset.Store(All)
	return t
}

// Synchronous reports whether replies wait for Offset.
func (t *Tracker) Synchronous() bool { return t.synchronous.Load() }

// Offset is the commit offset. Read it after the stream offset that is compared with it, and before Losses.
func (t *Tracker) Offset() int64 { return t.offset.Load() }

// Readable reports whether a read can be answered while writes are refused. lastWrite is the offset that it must wait
// for. The reply still passes the barrier, so this only replaces a wait that cannot end by an error.
func (t *Tracker) Readable(lastWrite int64) bool {
	return t.confirmed.Load() && lastWrite <= t.Offset()
}

// Committed is the part of Offset that the replicas have also applied. Unlike a receipt, it is never inside a
// transaction. After a demotion, it stays where the node's time as a primary ended.
func (t *Tracker) Committed() int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.rule.Primary {
		return t.appliedOffset()
	}
	return t.final
}

// open reports whether every write is committed at once. The caller holds mu.
func (t *Tracker) open() bool {
	awaited := func(name string) bool { return t.replicas[name] == nil || !t.replicas[name].resigned }
	return !t.rule.Synchronous || !t.rule.Unconfirmed && !slices.ContainsFunc(t.rule.Replicas, awaited)
}

// appliedOffset is Offset without receipts. The caller holds mu.
func (t *Tracker) appliedOffset() int64 {
	if t.open() {
		return All
	}
	return t.applied
}

// Losses counts the demotions that may have discarded writes. A reply that needs a commit must be dropped if the
// count has changed since its command began.
func (t *Tracker) Losses() uint32 { return t.losses.Load() }

// Rule returns the current rule.
func (t *Tracker) Rule() Rule {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.rule
}

// Apply puts a rule into effect, and reports whether it is new. paused says that no write is running or can begin.
func (t *Tracker) Apply(r Rule, paused bool) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	was, wasOpen := t.rule, t.open()
	if r.Equal(was) {
		return false
	}
	if r.Primary != was.Primary {
		if was.Synchronous && !(paused && t.Offset() >= t.end()) {
			t.losses.Add(1)
		}
		t.final = t.appliedOffset()
		if paused && t.Offset() >= t.end() { // the successor has applied it all, but may not have said so
			t.final = t.Offset()
		}
		t.committed, t.applied = Unknown, Unknown
		clear(t.replicas)
	}
	t.rule = r
	if !t.open() {
		t.offset.Store(t.committed) // before the stream's offset is read: no later write passes as committed
	}
	if r.Synchronous && !was.Synchronous {
		t.writes.begin(&t.synchronous, t.end)
	}
	t.synchronous.Store(r.Synchronous)
	t.confirmed.Store(r.Synchronous && !r.Unconfirmed)
	if r.Refuses != was.Refuses {
		t.trackLatest(r.Refuses)
	}
	end := t.end()
	if was.Primary && wasOpen {
		t.committed, t.applied = end, end
	}
	t.require(end)
	t.advance()
	return true
}

// require marks the replicas of the rule, and forgets others that are not connected.
func (t *Tracker) require(end int64) {
	for name, p := range t.replicas {
		if p.required = p.required && slices.Contains(t.rule.Replicas, name); !p.required && p.link == nil {
			delete(t.replicas, name)
		}
	}
	for _, name := range t.rule.Replicas {
		if p := t.replica(name); !p.required {
			p.required, p.joinedAt = true, end
		}
	}
}

func (t *Tracker) replica(name string) *replica {
	if t.replicas[name] == nil {
		t.replicas[name] = &replica{acked: Unknown, applied: Unknown}
	}
	return t.replicas[name]
}

// advance publishes the commit offset, and reports whether it has changed.
func (t *Tracker) advance() bool {
	t.settleAccounts()
	offset, applied := int64(All), int64(All)
	if !t.open() {
		for _, name := range t.rule.Replicas {
			if p := t.replicas[name]; !p.resigned {
				offset = min(offset, p.acked)
				applied = min(applied, p.applied)
			}
		}
		if !t.rule.Unconfirmed {
			t.committed = max(t.committed, offset)
			t.applied = max(t.applied, applied)
		}
		offset = t.committed
	}
	return t.offset.Swap(offset) != offset
}

// Link is one connection of a replica. A nil Link is that of a replica that cannot count.
type Link struct {
	t      *Tracker
	name   string
	unread atomic.Bool
}

// SetUnread says that the primary does not read the connection, as under the global lock. That is no silence.
func (l *Link) SetUnread(on bool) {
	if l != nil {
		l.unread.Store(on)
	}
}

// Connect registers a replica's connection in place of its previous one. It returns nil on a replica, or for an empty name.
func (t *Tracker) Connect(name string) *Link {
	t.mu.Lock()
	defer t.mu.Unlock()
	if name == "" || !t.rule.Primary {
		return nil
	}
	p := t.replica(name)
	p.link, p.acked, p.joinedAt = &Link{t: t, name: name}, Unknown, t.end()
	p.applied = Unknown
	p.trend = lagTrend{acked: Unknown}
	t.settleAccounts()
	return p.link
}

// Acknowledge records that the replica has applied the stream up to offset. It reports whether the commit offset has advanced.
func (l *Link) Acknowledge(offset int64) bool { return l.Receipt(offset, offset) }

// Receipt is Acknowledge for a replica that has queued the stream from applied up to offset, and will apply it.
func (l *Link) Receipt(applied, offset int64) bool {
	if l == nil {
		return false
	}
	l.t.mu.Lock()
	defer l.t.mu.Unlock()
	p := l.t.replicas[l.name]
	if p == nil || p.link != l || offset > l.t.end() {
		return false
	}
	p.silence.heard = true
	p.acked = max(p.acked, offset)
	p.applied = max(p.applied, min(applied, offset))
	return p.required && l.t.advance()
}

// Resign records that the replica's incarnation has ended. It can never be elected, so writes stop waiting for it
// before the voters have confirmed its removal. Resign reports whether the commit offset has advanced.
func (l *Link) Resign() bool {
	if l == nil {
		return false
	}
	l.t.mu.Lock()
	defer l.t.mu.Unlock()
	p := l.t.replicas[l.name]
	if p == nil || p.link != l {
		return false
	}
	p.resigned = true
	return l.t.advance()
}

// Close records that the connection has ended.
func (l *Link) Close() {
	if l == nil {
		return
	}
	l.t.mu.Lock()
	defer l.t.mu.Unlock()
	switch p := l.t.replicas[l.name]; {
	case p == nil || p.link != l:
	case p.required:
		p.link = nil
		l.t.settleAccounts()
	default:
		delete(l.t.replicas, l.name)
	}
}

// Progress describes the replicas, by name. Stalls are measured between its calls, so call it at regular times, which
// must be positive.
func (t *Tracker) Progress(now time.Duration) []Progress {
	t.mu.Lock()
	defer t.mu.Unlock()
	var out []Progress
	for _, name := range slices.Sorted(maps.Keys(t.replicas)) {
		p := t.replicas[name]
		online := p.link != nil && p.acked != Unknown
		end, lag := t.end(), int64(0)
		if online {
			lag = end - p.acked
			p.trend.observe(now, p.acked, lag)
		}
		if p.since == 0 || online && p.acked >= p.awaited {
			p.awaited, p.since = end, now
		}
		out = append(out, Progress{
			Name: name, Online: online, CaughtUp: online && p.required && p.acked >= max(p.joinedAt, 1),
			Stalled: now - p.since, Silent: p.silence.observe(now, online && !p.link.unread.Load()),
			CatchingUp: lag > nearLag && !p.trend.losing, Backlog: p.trend.backlog,
		})
	}
	return out
}
