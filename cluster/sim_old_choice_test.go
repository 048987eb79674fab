package cluster

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"clusternode/internal/datasafety/recency"
)

// newer reports whether a's data is preferred to b's. Any node is preferred to nil.
func (c shardCopies) newer(a, b *node) bool {
	return b == nil || recency.CompareOrByOffset(c.of(a), c.of(b)) == recency.Newer
}

// rankFor counts the replicas that are better candidates to replace p. It is 0 in a manual failover.
func (m *Machine) oldRankFor(p *node) (rank int) {
	if m.failover.manual.elects() {
		return 0
	}
	for _, n := range m.order {
		if n.rec.Primary == p.id && n != m.self && n.stands() && m.sync.mayReplace(n.incarnation(), p) && m.better(n) {
			rank++
		}
	}
	return rank
}

// better reports whether another replica of this shard has newer data, or the same data and wins the tie.
func (m *Machine) better(n *node) bool {
	if m.diskUnusable() || m.saving.hang.refusesWrites() { // the others do not wait for this replica, see stands
		return true
	}
	order := m.copies().rank(n)
	if order == recency.Same && n.copy.fromFiles == m.copies().running() { // the one with files may not stand
		return !n.copy.fromFiles
	}
	return order == recency.Newer || order == recency.Same && m.winsTie(n)
}

// winsTie prefers the replica that has its search indexes, then the one whose zone has fewer working primaries, and
// then the smaller id.
func (m *Machine) winsTie(n *node) bool {
	if n.rec.indexes != m.self.rec.indexes {
		return n.rec.indexes < m.self.rec.indexes
	}
	more := 0
	for _, o := range m.order {
		switch {
		case !o.owner() || !o.reachable() || n.rec.Zone == m.self.rec.Zone || o.rec.Zone == "":
		case o.rec.Zone == n.rec.Zone:
			more++
		case o.rec.Zone == m.self.rec.Zone:
			more--
		}
	}
	return more < 0 || more == 0 && n.id < m.self.id
}

// betterHeir reports whether n, rather than best, should replace this restarted primary. best may be nil.
func (m *Machine) betterHeir(n, best *node) bool {
	switch {
	case best == nil:
		return true
	case n.rec.Diverged != best.rec.Diverged:
		return best.rec.Diverged
	case m.doc.standby(best) && !m.doc.standby(n):
		return !m.copies().newer(best, n)
	}
	return m.copies().newer(n, best)
}

// betterSuccessor reports whether a primary that shuts down should ask n rather than best, which may be nil.
// It pauses writes until that replica has all of them, so a small lag costs no data.
func (c shardCopies) betterSuccessor(n, best *node) bool {
	if best != nil && n.rec.indexes != best.rec.indexes && c.isCurrent(n) && c.isCurrent(best) {
		return n.rec.indexes < best.rec.indexes
	}
	return c.newer(n, best)
}

// isCurrent reports whether a replica of this primary receives its stream, and can catch up at once.
func (c shardCopies) isCurrent(n *node) bool {
	streams := !n.copy.fromFiles && !n.copy.ineligible && c.answers(n)
	return streams && (c.rank(n) == recency.Same || n.history == c.data.History && c.data.Offset-n.pulse.offset.Load() < catchUp)
}

// currentCopy is the replica that can replace this rolled-back primary without an operator, or nil.
func (m *Machine) currentCopy() (best *node) {
	set := &m.self.rec.sync
	own := min(m.data.Offset, m.files.directory.loadedEnd-1) // without what it wrote before it learned of the rollback
	for _, n := range m.order {
		complete := n.rec.directory.rollback == rollbackNone && (!set.on() || set.members.hasID(n.id)) && !m.doc.obsolete(n)
		if complete && m.reportsData(n) && n.pulse.offset.Load() >= max(own, 1) && m.betterHeir(n, best) {
			best = n
		}
	}
	return best
}

// surveyMembers returns a member that still has its data, or else the ID of one that has not said what it has.
func (m *Machine) surveyMembers() (intact *node, missing string) {
	s := &m.self.rec.sync
	for _, i := range withoutID(slices.Concat(s.members.all(), s.former.all()), m.self.id) {
		switch n := m.nodes[i.id]; {
		case m.members[i.id].Forgotten:
		case !m.reportsData(n):
			missing = i.id
		case n.incarnation() == i && s.members.has(i) && (!n.rec.Diverged || n.pulse.offset.Load() == 0): // 0: it cannot be compared
			if m.copies().newer(n, intact) {
				intact = n
			}
		}
	}
	return intact, missing
}

// newestCopy is the replica with the most data, if it has more than this node. A node outside the set may have a later
// replication ID without the committed writes of the one before, so it also needs a greater offset.
func (m *Machine) newestCopy() (best *node) {
	s, offset := &m.self.rec.sync, m.data.Offset
	for _, members := range []bool{true, false} {
		for _, n := range m.order {
			its := n.pulse.offset.Load()
			if members != (s.members.hasID(n.id) || s.former.hasID(n.id)) || !m.reportsData(n) || its == 0 || !members && its <= offset {
				continue
			}
			if !members && (best != nil && m.stage(n.history) == 0 || m.doc.obsolete(n)) {
				continue
			}
			if m.hasMore(n) && m.betterHeir(n, best) {
				best, offset = n, its
			}
		}
	}
	return best
}

// richest finds the replica with the newest data among those that answer, if that is newer than the own. unknown: there are some
// that have not said yet what they have. loading: one of these will when it has read its file.
func (m *Machine) richest() (best *node, unknown, loading bool) {
	c := m.copies()
	hasLatest := func(n *node) bool {
		return !m.doc.standby(n) && !n.copy.ineligible && c.of(n).Latest && n.pulse.offset.Load() > 0
	}
	awaitsStandbys := !m.doc.regions.On() || !c.anyReplica(m.self, hasLatest) // an election would not wait for them either
	for _, n := range m.order {
		absentStandby := m.doc.standby(n) && (!m.reportsData(n) || n.pulse.offset.Load() == 0)
		if m.doc.obsolete(n) || absentStandby && !awaitsStandbys { // obsolete data would undo the promotion of a region
			continue
		}
		if n.rec.Primary != m.self.id {
			unknown = unknown || m.mayFollow(n)
			continue
		}
		// The process of a stalled replica seems to run, and may still answer in time. Its memory may hold the only copy.
		stalled := n.answered == 0 && !m.silent(n) && (n.link || slices.Contains(m.recovery.stalled, n.id))
		switch offset, answers := n.pulse.offset.Load(), n.link && !m.silent(n); {
		case n.loading && answers, stalled:
			unknown, loading = true, true
		case offset == 0: // whoever had failed before this life may be starting, too
			unknown = true
		case !m.copies().answers(n): // a new link may be replacing the one on which it has reported
			unknown = true
		case m.hasMore(n) && m.betterHeir(n, best):
			best = n
		}
	}
	return best, unknown, loading
}

// hasMore reports whether a replica has newer data than this node.
func (m *Machine) hasMore(n *node) bool { return m.copies().compare(n) == recency.Newer }

// earlyHeir returns the replica that has all data of the file and of the other replicas, or nil.
func earlyHeir(file recency.Copy, replicas []replicaCopy) (heir *node) {
	for _, r := range replicas {
		mayHaveMore := func(other replicaCopy) bool {
			order := recency.Compare(other.data, r.data)
			return order == recency.Newer || order == recency.Undecided || other.copy.drained == notDrained
		}
		if r.replaces(file) && !slices.ContainsFunc(replicas, mayHaveMore) && (heir == nil || r.rec.indexes < heir.rec.indexes) {
			heir = r.node
		}
	}
	return heir
}

var (
	choiceCounts = map[string]int{}
	choiceMutex  sync.Mutex
)

func countChoice(t *testing.T, occasion, old, now, detail string) {
	kind := occasion + ": same"
	if old != now {
		short := func(s string) string {
			if ValidID(s) {
				return "replica"
			}
			return s
		}
		kind = fmt.Sprintf("%s: %s -> %s (%s) in %s", occasion, short(old), short(now), detail, strings.Split(t.Name(), "/")[0])
	}
	choiceMutex.Lock()
	defer choiceMutex.Unlock()
	choiceCounts[kind]++
	if n := choiceCounts[kind]; os.Getenv("CHOICES") != "" && (n == 1 || n%100 == 0) {
		fmt.Println("CHOICE", kind, "#", n)
	}
}

// oldRestartChoice is the previous restart recovery after the load, without the waits that have not changed.
func (m *Machine) oldRestartChoice(patient bool) string {
	if m.self.rec.sync.on() {
		if intact, missing := m.surveyMembers(); intact != nil {
			return intact.id
		} else if missing != "" {
			return "wait"
		}
	}
	if m.self.rolledBack() {
		if n := m.currentCopy(); n != nil {
			return n.id
		}
		return "wait"
	}
	if m.lacksHistories() && m.reportsData(m.nodes[m.recovery.heir]) {
		return m.recovery.heir
	}
	best, unknown, loading := m.richest()
	if m.self.rec.sync.on() {
		best = m.newestCopy()
	}
	undecided := func(n *node) bool {
		if m.reportsData(n) {
			return m.copies().compare(n) == recency.Undecided && !m.doc.obsolete(n)
		}
		return n.id == m.recovery.rival && n.rec.Primary == m.self.id && !m.copies().replacedByEmptyNode(n)
	}
	switch {
	case loading, unknown && patient:
		return "wait"
	case best != nil:
		return best.id
	case slices.ContainsFunc(m.order, undecided):
		return "wait"
	}
	return "self"
}

// compareChoices runs the previous and the present choice of a successor on the same state.
func (s *sim) compareChoices(m *Machine) {
	id := func(n *node) string {
		if n == nil {
			return "none"
		}
		return n.id
	}
	why := func(old, now *node) string {
		if old == nil || now == nil {
			return ""
		}
		a, b := m.copies().facts(old), m.copies().facts(now)
		return fmt.Sprintf("data %d, impairment %d/%d, overdue %v, defect %d/%d, declines %v/%v, zone %v", recency.CompareOrByOffset(a.Data, b.Data),
			a.Impairment, b.Impairment, m.recovery.attempts.failed(old.id), a.Defect, b.Defect, a.Declines, b.Declines, a.Crowding != b.Crowding)
	}
	switch p := m.nodes[m.self.rec.Primary]; {
	case p != nil && p.fail && p.owned > 0 && m.hindrance(p) == "":
		unfit := slices.ContainsFunc(m.order, func(n *node) bool { return n.rec.Primary == p.id && n.impairment() != 0 })
		countChoice(s.t, "election", fmt.Sprint(m.oldRankFor(p)), fmt.Sprint(m.rankFor(p)), fmt.Sprint("unfit ", unfit || m.diskUnusable()))
	case m.self.owner() && m.recovery.on && !m.data.Loading:
		shard := m.restartedShard(m.copies().local())
		shard.Patient = m.now < m.recovery.until
		choice := shard.Choose()
		old, now := m.oldRestartChoice(shard.Patient), cmp.Or(choice.Successor(), "wait")
		detail := why(m.nodes[old], m.nodes[now])
		if now == m.self.id {
			now = "self"
		}
		countChoice(s.t, "restart", old, now, fmt.Sprintf("sync %v, reason %d, own %d, %s", shard.Synchronous, choice.Wait.Reason, m.self.impairment(), detail))
	case m.self.owner() && !m.recovery.on && m.now/time.Second%4 == 0:
		var best *node
		for _, n := range m.order {
			if n.rec.Primary != m.self.id || !m.connected(n) || n.rec.NoFailover || n.pulse.offset.Load() == 0 || !m.sync.mayReplace(n.incarnation(), m.self) {
				continue
			}
			if !m.doc.standby(n) && m.copies().betterSuccessor(n, best) {
				best = n
			}
		}
		next, _ := m.nextPrimary()
		countChoice(s.t, "shutdown", id(best), id(next), why(best, next))
	}
}
