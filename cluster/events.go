package cluster

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/overview"
	"clusternode/internal/timeline"
)

// The machine reports events through Ready.Events. Nothing in events*.go affects a decision or is saved.
//
// All nodes that see an event must give it the same ID without exchanging messages. An election is identified by its
// epoch. Other events are identified by the incarnation of a node and a count of such events. A node that has missed
// some has a lower count, so its account merges into an earlier event and causes no duplicate.
//
// A node does not report what it learns from the first record of another node, because that may have happened long ago.

// Event is this node's account of something that happened to the cluster. The driver sets its times.
type Event = timeline.Entry

// eventState is what the machine remembers in order to report events.
type eventState struct {
	hadMajority bool
	noMajority  string            // the ID of the event that reported its loss; "": a majority is reachable
	hindrance   string            // the last reported reason why this replica cannot be elected
	removals    map[string]string // by node ID: why this primary has proposed an in-sync set without it
	slots       slotEvents
}

// observed is what has been seen of one node.
type observed struct {
	live bool // its record was current at the last Ready, and not from a nodes.conf

	counted Boot
	counts  map[string]int // events of that incarnation, by what they are

	failedAt   time.Duration // when its last failure was reported
	failedBoot Boot
	failure    string // the ID of that event, until its recovery is reported

	inSync  memberList      // its last confirmed in-sync set
	removed map[string]bool // the IDs of nodes that have left that set

	claims observedClaims
}

func (c *core) emit(kind overview.EventKind, about *node, id string, rank timeline.Rank, text, cause string) {
	e := Event{ID: id, Rank: rank, Event: overview.Event{Kind: kind, Node: about.id, Text: text, Cause: cause}}
	c.out.Events = append(c.out.Events, e)
}

// nextEventID counts an event of the node's current incarnation.
func (m *Machine) nextEventID(n *node, what string) string {
	o, boot := &n.observed, m.bootOf(n)
	if o.counts == nil || o.counted != boot {
		o.counts, o.counted = map[string]int{}, boot
	}
	o.counts[what]++
	return eventID("%s %s %d %d %d", what, n.id, boot.Counter, boot.Nonce, o.counts[what])
}

// eventID hashes the facts that identify an event. Nodes of all releases must agree on them.
func eventID(format string, facts ...any) string {
	return fmt.Sprintf("%016x", hash64(fmt.Appendf(nil, format, facts...)))
}

func (c *core) bootOf(n *node) Boot {
	if n == c.self {
		return c.own.boot
	}
	return n.rec.Version.Boot
}

// rankAbout is the rank of this node's account of what n did.
func (m *Machine) rankAbout(n *node) timeline.Rank {
	if n == m.self {
		return timeline.Acted
	}
	return timeline.Observed
}

func (c *core) eventName(id string) string {
	n := c.nodes[id]
	if n == nil {
		return id
	}
	return eventName(id, n.rec.announcedHost(), cmp.Or(n.rec.Port, n.rec.TLSPort))
}

// eventName is what events call a node: host:port, or its ID if the address is unknown.
func eventName(id, host string, port int) string {
	switch {
	case host == "" || port == 0:
		return id
	case strings.Contains(host, ":"):
		host = "[" + host + "]"
	}
	return host + ":" + strconv.Itoa(port)
}

// observeRecords is called by Ready after records or bindings have changed.
func (m *Machine) observeRecords() {
	m.observeClaims()
	for _, n := range m.order {
		m.observeInSync(n)
		n.observed.live = n == m.self || n.raw != nil && !n.rec.Recalled
	}
}

// observeRecord compares the new record of another node with the previous one.
func (m *Machine) observeRecord(n *node, old *Record) {
	if n.rec.TrialOf != "" {
		n.observed.claims.provisionalClaimOf = n.rec.TrialOf
	}
	if old.IsPrimary() || old.Primary == n.rec.Primary {
		return
	}
	sameShard, p := old.Shard == n.rec.Shard, m.nodes[old.Primary]
	if n.primary() {
		n.observed.inSync = ""
	}
	switch {
	case !n.observed.live:
	case n.primary() && sameShard && p != nil && n.epoch() > old.ConfigEpoch:
		m.observePromotion(n, p)
	case !n.primary() && !sameShard && old.Version.Boot == n.rec.Version.Boot:
		m.emitReplicaMove(n, old.Primary, n.rec.Primary, fmt.Sprintf("The cause is not known to %s.", m.eventName(m.self.id)))
	}
}

// resetEvents is part of CLUSTER RESET.
func (m *Machine) resetEvents() {
	m.events, m.self.observed, m.out.Events = eventState{}, observed{}, nil
}
