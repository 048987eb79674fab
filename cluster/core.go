package cluster

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"clusternode/slots"
)

// core is the state that Machine shares with its parts: the topology, the clock and the output. It cannot reach the parts,
// elections or the lease.
type core struct {
	cfg  Config
	rand *rand.Rand
	now  time.Duration // of the call in progress; never decreases

	// This node.
	self    *node
	own     ownRecord
	epochs  epochs
	data    Data
	dataset datasetState
	confirm time.Duration // replies to heartbeats that were sent before do not count

	// The members.
	cluster string           // the cluster ID, or "" until one is chosen
	nodes   map[string]*node // this node, and the members whose records it has
	order   []*node          // nodes, by ascending ID
	members map[string]Membership
	ends    links
	doc     document
	hashes  knowledge // cached by recordKnowledge

	// The slot table. Change it only with Machine.bind.
	bound    [slots.Count]*node
	assigned int // the number of bound slots
	size     int // the number of primaries with slots, as of the last updateState

	importing map[slots.Slot]*node
	migrating map[slots.Slot]*node
	doomed    slots.Set // slots whose keys are being deleted, or will be

	// The output.
	out      Ready
	dirty    pendingWork
	saving   savingState
	counters *counters
}

// ownRecord is the last version of this node's record that Ready has written.
type ownRecord struct {
	boot    Boot
	seq     uint64
	encoded []byte
}

// pendingWork is what the next Ready has to do.
type pendingWork struct {
	record bool // write a new version of this node's record
	claims bool // compare the claims with the slot table
	state  bool // compute cluster_state
	digest bool // core.hashes is outdated
	peers  bool
	view   bool
	save   bool
	sync   bool // with save, see Save.Sync

	tellAll       bool     // send this node's record to all nodes, without waiting for gossip
	tellPrimaries bool     // the same, except for the replicas of other shards
	news          []string // the IDs of the nodes whose state is broadcast
}

// at advances the clock to the time of a call. It ignores an earlier time.
func (c *core) at(now time.Duration) { c.now = max(c.now, now) }

// save asks for nodes.conf to be written; see Save.Sync.
func (c *core) save(sync bool) {
	c.dirty.save = true
	c.dirty.sync = c.dirty.sync || sync
}

func (c *core) logf(level LogLevel, format string, args ...any) {
	c.out.Log = append(c.out.Log, LogLine{level, fmt.Sprintf(format, args...)})
}

// send queues a message whose first byte is its kind.
func (c *core) send(to string, k kind, body []byte) {
	c.counters.sent[k].Add(1)
	c.out.Send = append(c.out.Send, Send{To: to, Body: body})
}

// tell queues a broadcast of a node's membership and record.
func (c *core) tell(id string) {
	if !slices.Contains(c.dirty.news, id) {
		c.dirty.news = append(c.dirty.news, id)
	}
}

// describe names a node for an operator.
func (c *core) describe(id string) string {
	if n := c.nodes[id]; n != nil && n.rec.Host != "" {
		return fmt.Sprintf("%s (%s:%d)", id, n.rec.Host, or(n.rec.Port, n.rec.TLSPort))
	}
	return id
}

func (c *core) connected(n *node) bool { return n == c.self || n.link && n.reachable() }

// silent reports whether the node has not answered for cluster-node-timeout, or longer if this node is starved.
func (c *core) silent(n *node) bool {
	return n.since != 0 && c.now-n.since > c.cfg.NodeTimeout+n.excused
}

func (c *core) hasReplica(n *node) bool {
	return slices.ContainsFunc(c.order, func(o *node) bool { return o.rec.Primary == n.id })
}

func (c *core) incarnation() incarnation { return incarnation{c.self.id, c.own.boot} }

// absentMember describes the first unreachable node among those that are needed, or returns "".
func (c *core) absentMember(needed func(*node) bool) string {
	for _, n := range c.order {
		switch {
		case !needed(n) || c.connected(n):
		case c.doc.votes(n.id) && !c.blocksStart(n.id): // CLUSTER FORGET refuses a voter
			return fmt.Sprintf("node %s to respond: start it", c.describe(n.id))
		default:
			return fmt.Sprintf("node %s to respond: start it, or remove it with CLUSTER FORGET once it has no slots", c.describe(n.id))
		}
	}
	return ""
}

// blocksStart reports whether the start of fixed voters waits for a node that does not answer. No vote can move until
// the start has ended, so even a voter may be forgotten then.
func (c *core) blocksStart(id string) bool {
	return c.doc.phase == phaseStarting && c.nodes[id] != nil && !c.nodes[id].reachable()
}
