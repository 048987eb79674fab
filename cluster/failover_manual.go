package cluster

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
	"time"

	"clusternode/internal/control/successor"
)

// A manual failover is a failover without a failure: CLUSTER FAILOVER, or a primary that is about
// to stop. The primary holds its writes back and says where its stream ends; the replica
// applies everything up to there, takes its place, and nothing is lost. Votes take round trips
// and disk syncs, so the replica gets them while the primary still serves.
//
//	replica                         primary
//	   |         <--- take ---          |  about to stop
//	   |  ask ... vote                  |
//	   | --- pause --->                 |  holds writes back
//	   |         <--- paused(end) ----- |
//	   |  has everything up to end      |
//	   | --- claim --->                 |  follows
//	   | --- resume --->                |  or: gave up
//
// Source: Redis' documentation of CLUSTER FAILOVER.

// manualFailoverStep is what one side tells the other.
type manualFailoverStep byte

const (
	stepTake          manualFailoverStep = iota + 1 // take my place
	stepPause                                       // hold your writes back
	stepPaused                                      // they are
	stepResume                                      // go on, I gave up
	stepFinalSave                                   // the sender shuts down and saves, see copies_saved.go
	stepPausedAsAsked                               // stepPaused, for the timeout that the request has named
)

// takeOnShutdown marks the stepTake of a primary that shuts down, which cluster-replica-no-failover declines. The request of
// a restarted primary cannot be declined, because the replica would lose its newer data.
const takeOnShutdown = 1

// takeWhileLoading marks the stepTake of a restarted primary that has not loaded its data. It can arrive moments after
// the crash, so the replica ignores it until it has read the old stream to its end. The primary repeats it at each tick.
const takeWhileLoading = 2

// takeAnyway marks the stepTake of a restarted primary that knows the replica to be unfit. An unfit replica ignores any
// other request of a restarted primary, whose facts are outdated then.
const takeAnyway = 3

type manualFailoverMessage struct {
	step    manualFailoverStep
	attempt uint64   // of the replica: writes go on between two attempts. With stepTake it is one of the marks, or 0
	end     Position // with stepPaused: what the replica has to have. With stepPause, see timeout
}

// timeout returns how long the sender of a stepPause tries. The offset has the milliseconds, or 0 for the default.
func (h *manualFailoverMessage) timeout() time.Duration {
	return cmp.Or(time.Duration(min(h.end.Offset, math.MaxInt32))*time.Millisecond, manualFailoverTimeout)
}

func (h *manualFailoverMessage) append(b []byte) []byte {
	b = append(b, byte(kindManualFailover), byte(h.step))
	b = binary.BigEndian.AppendUint64(b, h.attempt)
	b = binary.BigEndian.AppendUint32(b, h.end.History)
	return binary.BigEndian.AppendUint64(b, uint64(h.end.Offset))
}

// overlooksImpairment reports whether a stepTake from the primary p, whose process is linked, takes self for fit.
func (h *manualFailoverMessage) overlooksImpairment(p, self *node, linked Boot) bool {
	willLearn := p.rec.Capabilities.Has(capFitness) || p.rec.Version.Boot != linked
	return h.attempt != takeOnShutdown && h.attempt != takeAnyway && willLearn && self.impairment() != successor.Fit
}

func parseManualFailover(body []byte) (h manualFailoverMessage, err error) {
	r := reader{b: body}
	h.step, h.attempt, h.end = manualFailoverStep(r.byte()), r.u64(), Position{r.u32(), int64(r.u64())}
	if h.end.Offset < 0 {
		return h, ErrWire
	}
	return h, r.end()
}

// manual is a manual failover on the replica's side. The zero value is none.
type manualFailover struct {
	stage   manualStage
	until   time.Duration // when the replica gives up
	timeout time.Duration // from its beginning to until
	paused  bool          // the primary holds its writes back
	end     Position      // of its stream then
	cause   string        // for the event
}

// yielding is manual failovers on the primary's side. More than one replica may have been told to take over; writes are held back
// until all of them have given up, or one has won.
type yielding struct {
	to      map[string]*Pause // by replica; For is 0 while writes are not held back for it yet
	until   time.Duration     // when writes go on by themselves; 0: they were not held back
	decided time.Duration     // when no replica can win any more
}

type manualStage byte

const (
	manualNone    manualStage = iota
	manualVoting              // it asks for votes before it bothers the primary
	manualWaiting             // for the primary, and for its data
	manualForced              // it has what it needs, and takes over with the votes that it has or gets
)

// elects reports whether votes are asked for though the primary has not failed.
func (h *manualFailover) elects() bool { return h.stage == manualVoting || h.stage == manualForced }

// shorten limits the timeout of the attempt.
func (h *manualFailover) shorten(most time.Duration) {
	if excess := h.timeout - most; excess > 0 {
		h.until -= excess
		h.timeout = most
	}
}

// FailoverMode is the option of CLUSTER FAILOVER.
type FailoverMode byte

const (
	FailoverAgreed FailoverMode = iota
	FailoverForce
	FailoverTakeover
)

// manualFailoverTimeout is how long a replica tries by default.
const manualFailoverTimeout = 5 * time.Second

// pauseFor is how long a primary pauses writes if its replica never reports the end of an attempt. The replica can win
// until its timeout. The rest is for the primary to hear of that, or to renew its lease, and need not grow with it.
func pauseFor(timeout time.Duration) time.Duration {
	return min(2*timeout, outlast(timeout)+manualFailoverTimeout)
}

// newManualFailover begins an attempt. Only CLUSTER FAILOVER has the configured timeout, because restart recovery and
// region switches on other nodes count on the default.
func newManualFailover(now time.Duration, c *Config, stage manualStage, cause string) manualFailover {
	timeout := manualFailoverTimeout
	if cause == causeManual || cause == causeForce {
		timeout = cmp.Or(c.ManualFailoverTimeout, timeout)
	}
	return manualFailover{stage: stage, until: now + timeout, timeout: timeout, cause: cause}
}

// Failover is CLUSTER FAILOVER.
func (m *Machine) Failover(now time.Duration, mode FailoverMode) error {
	m.at(now)
	p := m.nodes[m.self.rec.Primary]
	switch {
	case m.self.primary():
		return errFailoverPrimary
	case p == nil:
		return errFailoverUnknown
	case m.doc.superseded(p):
		return errFailoverSuperseded
	case mode == FailoverAgreed && m.doc.standby(m.self):
		return errFailoverStandby
	case mode == FailoverAgreed && (p.fail || !p.link):
		return errFailoverDown
	case mode == FailoverAgreed && m.data.Diverged:
		return errFailoverDiverged
	case mode != FailoverTakeover && m.self.rolledBack():
		return errRolledBack
	case mode == FailoverForce && !m.sync.electable(p):
		return errNotInSync
	}
	m.endManualFailover()
	wasPostponed := m.failover.postponedFor != ""
	m.failover.postponedFor = ""
	if awaited := m.failoverAwaits(p); mode == FailoverAgreed && awaited != "" {
		m.postponeFailover(p)
		if !wasPostponed {
			m.logf(LogNotice, "Manual failover user request accepted. It will start when %s.", awaited)
		}
		return nil
	}
	switch mode {
	case FailoverTakeover:
		m.logf(LogNotice, "Taking over the master (user request).")
		if m.self.rolledBack() {
			m.endRollback(rollbackNone)
		}
		m.lease.electedAt, m.lease.votesLast = m.now, m.cfg.lease() // the command stands in for the votes
		m.emitPromotion(m.self, p, min(m.epochs.current+1, maxEpoch), m.rankAbout(m.self), causeTakeover)
		m.takeOver(p, min(m.epochs.current+1, maxEpoch), true)
		m.sync.abandonSet(m.self.epoch(), "CLUSTER FAILOVER TAKEOVER")
		m.files.lineage.doubt(m.self)
		m.logf(LogNotice, "New configEpoch set to %d", m.self.epoch())
	case FailoverForce:
		m.logf(LogNotice, "Forced failover user request accepted.")
		m.failover.manual = newManualFailover(m.now, &m.cfg, manualForced, causeForce)
		m.tickElection()
	default:
		m.logf(LogNotice, "Manual failover user request accepted.")
		m.beginManualFailover(p, causeManual)
	}
	return nil
}

// catchUp is how many bytes a replica may lack to ask for votes first: it has them long before
// the votes are void. A voter gives the primary no lease any more.
const catchUp = 16 << 20

func (m *Machine) beginManualFailover(p *node, cause string) {
	m.failover.attempt = max(m.failover.attempt, m.own.boot.Counter<<32) + 1
	m.failover.manual, m.election = newManualFailover(m.now, &m.cfg, manualVoting, cause), election{}
	if d := &m.data; d.Synced && d.History == p.history && p.pulse.offset.Load()-d.Offset < catchUp {
		m.tickElection()
	} else {
		m.askPause(p)
	}
}

func (m *Machine) askPause(p *node) {
	m.failover.manual.stage = manualWaiting
	request := manualFailoverMessage{step: stepPause, attempt: m.failover.attempt}
	if timeout := m.failover.manual.timeout; timeout != manualFailoverTimeout {
		request.end.Offset = timeout.Milliseconds()
	}
	m.tellManualFailover(p, request)
}

// HandOver asks the best replica to take this primary's place, and reports whether there
// is one that can. Right after a promotion, that includes a node that is about to replicate this one. It also
// includes a replica that is about to join the in-sync set.
func (m *Machine) HandOver(now time.Duration) bool {
	m.at(now)
	if !m.self.owner() || m.size < 2 && m.doc.primariesVote() {
		return false
	}
	best, _ := m.nextPrimary()
	if best == nil {
		m.failover.successor = ""
		return slices.ContainsFunc(m.order, func(n *node) bool {
			soon := n.rec.Primary != m.self.id && m.mayFollow(n) || m.sync.joinsSoon(n)
			return soon && !n.fail && !n.rec.NoFailover
		})
	}
	m.logf(LogNotice, "Asking replica %s to take over", best.label())
	m.failover.successor = best.id
	m.tellManualFailover(best, manualFailoverMessage{step: stepTake, attempt: takeOnShutdown})
	return true
}

// ContinueHandOver asks another replica if the one that HandOver picked has set cluster-replica-no-failover, or has
// become unfit. It reports whether a replica has taken over or still may.
func (m *Machine) ContinueHandOver(now time.Duration) bool {
	asked := m.nodes[m.failover.successor]
	if !m.self.primary() {
		return true
	}
	if asked != nil && !asked.rec.NoFailover {
		if next, _ := m.nextPrimary(); next == nil || next.impairment() >= asked.impairment() {
			return true
		}
	}
	return m.HandOver(now)
}

func (m *Machine) tellManualFailover(to *node, h manualFailoverMessage) {
	m.send(to.id, kindManualFailover, h.append(nil))
}

// stepManualFailover takes what the other side says.
func (m *Machine) stepManualFailover(from *node, h manualFailoverMessage) {
	mine, its := from.id == m.self.rec.Primary, from.rec.Primary == m.self.id
	paused := h.step == stepPaused || h.step == stepPausedAsAsked
	switch held := m.failover.yielding.to[from.id]; {
	case h.step == stepFinalSave:
		m.copies().noteFinalSave(from, h.end.Offset)
	case its && held != nil && h.attempt < held.attempt: // it was overtaken
	case h.step == stepPause && held != nil && h.attempt == held.attempt: // or repeated
	case h.step == stepTake && mine && h.attempt == takeOnShutdown && m.cfg.ReplicaNoFailover:
		m.logf(LogNotice, "Ignoring the failover request of the master that is shutting down: cluster-replica-no-failover is set.")
		m.dirty.tellAll = true // the primary has an outdated record of this node
	case h.step == stepTake && mine && h.attempt == takeWhileLoading && m.data.Receiving:
	case h.step == stepTake && mine && h.overlooksImpairment(from, m.self, m.ends[from.id].boot):
		m.ping(from)
	case h.step == stepTake && mine:
		if requestCause(from, h) == causeRestart {
			m.files.wait.invitedUntil = m.now + m.cfg.NodeTimeout/2 // the primary repeats its request
			// An earlier attempt may be waiting for writes that it will never get.
			if m.failover.manual.end != (Position{}) {
				m.endManualFailover()
			}
		}
		if m.failover.manual.stage == manualNone && !from.fail && !m.data.Diverged && m.sync.electable(from) {
			m.logf(LogNotice, "Manual failover requested by the master.")
			m.beginManualFailover(from, requestCause(from, h))
		}
	case h.step == stepPause && its && m.self.primary():
		m.tickYielding()
		m.logf(LogNotice, "Manual failover requested by replica %s.", from.label())
		if m.failover.yielding.to == nil {
			m.failover.yielding.to = make(map[string]*Pause)
		}
		m.failover.yielding.to[from.id] = &Pause{Replica: from.id, attempt: h.attempt, timeout: h.timeout()}
		m.tickYielding()
	case paused && mine && m.failover.manual.stage == manualWaiting && h.attempt == m.failover.attempt:
		m.logf(LogNotice, "Received replication offset for paused master manual failover: %d", h.end.Offset)
		m.failover.manual.paused, m.failover.manual.end = true, h.end
		m.out.Await = &h.end
		if h.step == stepPaused { // releases up to 0.5.0 ignore the timeout in the request
			m.failover.manual.shorten(manualFailoverTimeout)
		}
	case paused && mine && m.failover.manual.stage == manualNone: // it has missed the end of the attempt
		m.tellManualFailover(from, manualFailoverMessage{step: stepResume, attempt: h.attempt})
	case h.step == stepResume && its:
		m.tickYielding()
		delete(m.failover.yielding.to, from.id)
		if len(m.failover.yielding.to) == 0 {
			m.out.Pause, m.out.Resume, m.failover.yielding = nil, true, yielding{}
		}
	}
}

// Paused is called when this primary holds its writes back, as Ready.Pause asked for: end is that of its stream.
func (m *Machine) Paused(now time.Duration, p *Pause, end Position) {
	m.at(now)
	if p.Replica == m.recovery.successor { // it has newer data, and gets none from here
		end = Position{}
	}
	if n := m.nodes[p.Replica]; n != nil && m.failover.yielding.to[p.Replica] == p { // else it has given up meanwhile
		m.lease.expectLateRenewal(m.now, &m.cfg) // not earlier: a command that waits for the lease would delay the pause
		m.dirty.state = true
		step := stepPaused
		if p.timeout != manualFailoverTimeout {
			step = stepPausedAsAsked
		}
		m.tellManualFailover(n, manualFailoverMessage{step, p.attempt, end})
	}
}

// Reached is called, after SetData, when this replica has everything up to a Ready.Await. That may be the one of an attempt
// that is over, and the primary has taken writes since.
func (m *Machine) Reached(now time.Duration) {
	m.at(now)
	if h := &m.failover.manual; h.stage != manualWaiting || !h.paused || m.now >= h.until || !m.data.Has(h.end) || m.dataset.foreign {
		return
	}
	if m.postponesFailover() {
		return
	}
	m.logf(LogNotice, "All master replication stream processed, manual failover can start.")
	m.failover.manual.stage = manualForced
	if m.hasVotes() {
		m.win()
		return
	}
	m.election = election{}
	m.tickElection()
}

// tickYielding holds writes back for the replicas that asked for it, one after the other, once nobody before this primary may
// serve: the one that wins will serve at once.
func (m *Machine) tickYielding() {
	y := &m.failover.yielding
	if y.until != 0 && m.now >= y.until { // nobody who asked for it can win any more, but one may have won
		m.lease.voidBefore, m.failover.yielding = y.decided, yielding{}
	}
	for _, p := range sortedValues(y.to) {
		if p.For == 0 && m.now >= m.lease.notBefore && m.out.Pause == nil {
			y.decided = max(y.decided, m.now+outlast(p.timeout))
			y.until = max(y.until, m.now+pauseFor(p.timeout)) // another replica may have a longer timeout
			p.For = y.until - m.now
			m.out.Pause = p
		}
	}
}

// tickManualFailover gives up in time. Until then it repeats a request without an answer: the primary may not have known its replica yet.
func (m *Machine) tickManualFailover() {
	m.tickYielding()
	m.tickPostponedFailover()
	if m.failover.manual.cause == causeRegion && m.doc.standby(m.self) { // it began under an outdated document
		m.endManualFailover()
	}
	if m.failover.manual.cause == causeRestart && m.diskUnusable() { // it would only keep writes paused
		m.endManualFailover()
	}
	if m.failover.manual.stage != manualNone && m.now >= m.failover.manual.until {
		m.logf(LogWarning, "Manual failover timed out.")
		m.emitFailoverTimeout()
		m.endManualFailover()
	}
	if p := m.nodes[m.self.rec.Primary]; p != nil && m.failover.manual.stage == manualWaiting && !m.failover.manual.paused {
		m.askPause(p)
	}
}

// endManualFailover gives up a manual failover, if there is one.
func (m *Machine) endManualFailover() {
	if p := m.nodes[m.self.rec.Primary]; p != nil && m.failover.manual.stage != manualNone {
		m.tellManualFailover(p, manualFailoverMessage{step: stepResume, attempt: m.failover.attempt})
		m.election = election{}
	}
	m.failover.manual = manualFailover{}
}

// failingOver reports whether this replica is in a manual failover.
func (m *Machine) failingOver() bool { return m.failover.manual.stage != manualNone }
