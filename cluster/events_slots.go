package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"clusternode/internal/overview"
	"clusternode/internal/timeline"
	"clusternode/slots"
)

// A slot has moved when a node of another shard newly claims it, the claim is not provisional, and the slot table agrees.
// The table alone would not do: it changes back and forth while SETSLOT commands and records overtake each other.

// slotRunGap is the longest pause between two moves that are reported as one event.
const slotRunGap = time.Minute

type slotEvents struct {
	owners  *[slots.Count]*node // the last node that each slot has moved to
	runs    []*slotRun
	command moveMethod // what has assigned slots to this node since the last Ready
}

// observedClaims is what has been seen of the slots of one node.
type observedClaims struct {
	slots              slots.Set // its claims that have been accounted for
	current            bool      // slots is known to equal its claims, so they need no comparison
	shard              string    // when it last was a primary: one that gives up all its slots joins the shard of the target
	provisionalClaimOf string    // the source of its last atomic slot migration, until that is accounted for
}

// slotRun is consecutive moves between two nodes.
type slotRun struct {
	id       string
	from, to *node
	boot     Boot // of to
	slots    slots.Set
	methods  moveMethod
	last     time.Duration
	changed  bool
}

// moveMethod is a set of ways in which slots were moved.
type moveMethod byte

const (
	movedAtomically moveMethod = 1 << iota
	movedBySetSlot
	movedByAddSlots
	movedSomehow
)

func (m *Machine) observeClaims() {
	e := &m.events.slots
	if e.owners == nil {
		e.owners = new([slots.Count]*node)
	}
	for _, n := range m.order {
		c := &n.observed.claims
		c.current = c.current && n != m.self || n.rec.Claims == c.slots
		if !c.current {
			m.observeGains(n)
		}
	}
	for _, n := range m.order {
		c := &n.observed.claims
		if c.provisionalClaimOf = n.rec.TrialOf; n.primary() {
			c.shard = n.rec.Shard
		}
		if c.current {
			continue
		}
		for s := range c.slots.Without(&n.rec.Claims) {
			switch o := m.bound[s]; {
			case e.owners[s] != n:
			case o == nil && n == m.self: // it was unassigned, as during the creation of a cluster
				e.owners[s] = nil
			case o != nil && o.observed.claims.slots.Has(s): // an older claim has prevailed
				e.owners[s] = o
			}
			c.slots.Remove(s)
		}
	}
	e.command = 0
	for _, r := range e.runs {
		m.emitRun(r)
	}
}

func (m *Machine) observeGains(n *node) {
	e, c := &m.events.slots, &n.observed.claims
	var gained map[*node]*slots.Set
	for s := range n.rec.Claims.Without(&c.slots) {
		if m.bound[s] != n || n.claimsProvisionally(s) {
			continue
		}
		c.slots.Add(s)
		from := e.owners[s]
		if e.owners[s] = n; from == nil || from == n || !n.observed.live || from.observed.claims.shard == n.rec.Shard {
			continue
		}
		if gained == nil {
			gained = map[*node]*slots.Set{}
		}
		if gained[from] == nil {
			gained[from] = new(slots.Set)
		}
		gained[from].Add(s)
	}
	sources := slices.SortedFunc(maps.Keys(gained), func(a, b *node) int { return cmp.Compare(a.id, b.id) })
	for _, from := range sources {
		method := movedSomehow
		if c.provisionalClaimOf == from.id {
			method = movedAtomically
		} else if n == m.self && e.command != 0 {
			method = e.command
		}
		r := m.runFor(from, n, gained[from])
		r.slots.Union(gained[from])
		r.methods, r.last, r.changed = r.methods|method, m.now, true
	}
}

// runFor returns the run that a move continues, or a new one. A run ends when slots move back, or its slots move on.
func (m *Machine) runFor(from, to *node, moved *slots.Set) *slotRun {
	e := &m.events.slots
	e.runs = slices.DeleteFunc(e.runs, func(r *slotRun) bool {
		over := m.now-r.last > slotRunGap || r.boot != m.bootOf(r.to) || r.to == from && (r.from == to || overlap(moved, &r.slots))
		if over {
			m.emitRun(r)
		}
		return over
	})
	if i := slices.IndexFunc(e.runs, func(r *slotRun) bool { return r.from == from && r.to == to }); i >= 0 {
		return e.runs[i]
	}
	r := &slotRun{id: m.nextEventID(to, "slots "+from.id), from: from, to: to, boot: m.bootOf(to)}
	e.runs = append(e.runs, r)
	return r
}

func (m *Machine) emitRun(r *slotRun) {
	if !r.changed {
		return
	}
	r.changed = false
	var methods []string
	for i, name := range [...]string{"atomic slot migration", "CLUSTER SETSLOT NODE", "CLUSTER ADDSLOTS"} {
		if r.methods&(1<<i) != 0 {
			methods = append(methods, name)
		}
	}
	cause := fmt.Sprintf("The target claimed the slots; %s did not see how.", m.eventName(m.self.id))
	switch {
	case len(methods) == 0:
	case r.methods&movedSomehow != 0:
		cause = "Some were moved by " + joinWords(methods) + "."
	default:
		cause = "Moved by " + joinWords(methods) + "."
	}
	rank := m.rankAbout(r.to)
	if len(methods) > 0 {
		rank = max(rank, timeline.Involved)
	}
	m.emit(overview.EventSlotMigration, r.to, r.id, rank,
		fmt.Sprintf("%s moved from %s to %s.", describeSlots(&r.slots), m.eventName(r.from.id), m.eventName(r.to.id)), cause)
}

// describeSlots returns a text such as "12 slots (0-9 and 20-21)". The set is not empty.
func describeSlots(set *slots.Set) string {
	const shown = 5
	var ranges []string
	total := 0
	for r := range set.Ranges() {
		if total++; total <= shown {
			ranges = append(ranges, r.String())
		}
	}
	if total > shown {
		ranges = append(ranges[:shown-1], strconv.Itoa(total-shown+1)+" more ranges")
	}
	if set.Len() == 1 {
		return "1 slot (" + ranges[0] + ")"
	}
	return fmt.Sprintf("%d slots (%s)", set.Len(), joinWords(ranges))
}

// MigrationEnded returns the event for an atomic slot migration that has failed or was canceled. Both sides know it by name.
func (v *View) MigrationEnded(name, source, target string, set *slots.Set, canceled bool, cause string) Event {
	nameOf := func(id string) string {
		host, port := v.ClientAddress(id, false)
		_, tlsPort := v.ClientAddress(id, true)
		return eventName(id, host, cmp.Or(port, tlsPort))
	}
	rank, outcome := timeline.Observed, "failed"
	if canceled { // the other side sees only an error
		rank, outcome = timeline.Acted, "was canceled"
	} else if source == v.MyID() {
		rank = timeline.Involved
	}
	text := fmt.Sprintf("The migration of %s from %s to %s %s.", describeSlots(set), nameOf(source), nameOf(target), outcome)
	return Event{ID: eventID("migration %s", name), Rank: rank, Event: overview.Event{Kind: overview.EventSlotMigration, Node: target, Text: text, Cause: cause}}
}
