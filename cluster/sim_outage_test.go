package cluster

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"clusternode/internal/control/successor"
)

// The other simulations ask whether data was lost. This one asks whether service comes back while nodes stay impaired.
// It judges by the state of the simulated servers, not by what the machines have concluded.

const (
	// outageTimeout is the shortest node timeout at which the five seconds of hangLimit fit into the bound.
	outageTimeout = 2 * time.Second
	outageLoad    = time.Second
	outageBound   = 4*outageTimeout + outageLoad
)

// outageModes build a cluster. The faults hit the shard of key 0.
var outageModes = []func(t *testing.T, seed uint64, synchronous bool) *sim{
	func(t *testing.T, seed uint64, _ bool) *sim { // the primaries vote
		return newSyncSim(t, seed, 0, []int{0, 3, 4}, []int{1}, []int{2})
	},
	func(t *testing.T, seed uint64, _ bool) *sim { return oneShard.build(t, seed, 3, true) },
	func(t *testing.T, seed uint64, _ bool) *sim { return largeShard.build(t, seed, 5, true) },
	func(t *testing.T, seed uint64, _ bool) *sim {
		s := newPilotSim(t, seed, 1, 2, "abc")
		s.awaitGoal(pilotSize{1, 2}, false)
		return s
	},
	newRegionSim,
}

// outage is one run.
type outage struct {
	*sim
	shard    []*simNode
	lostData bool // a crash has cut a node's files
}

func newOutage(t *testing.T, seed uint64) *outage {
	synchronous := seed/uint64(len(outageModes))%3 != 0
	return outageOf(outageModes[seed%uint64(len(outageModes))](t, seed, synchronous), synchronous)
}

func outageOf(s *sim, synchronous bool) *outage {
	s.synchronous, s.nodeTimeout = synchronous, outageTimeout
	s.clients.unchecked = !synchronous
	for _, n := range s.nodes {
		n.cfg.NodeTimeout = outageTimeout
	}
	s.setSynchronous(synchronous, s.nodes...)
	s.loadSlowly(outageLoad)
	s.allowImpairments()
	s.run(outageTimeout)
	return &outage{sim: s, shard: s.shardOf(s.primaryOf(0))}
}

// TestSimulationOutages: after the last fault, a shard that has a good copy accepts writes within the bound. A
// restarted primary that has to wait names a command, which ends the wait.
func TestSimulationOutages(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		o := newOutage(t, seed)
		for range 1 + o.rand.IntN(2) {
			o.impair(o.victim(), 1+simImpairment(o.rand.IntN(int(impairments)-1)))
			o.runUpTo(outageTimeout)
		}
		for range o.rand.IntN(3) {
			o.fault()
			o.runUpTo(outageTimeout)
		}
		o.fault()
		o.judge()
		for _, n := range o.nodes {
			o.cure(n)
		}
		o.mend()
		o.run(outageBound)
		o.followWaits()
		o.awaitWrites(outageBound)
	})
}

func (o *outage) victim() *simNode { return o.shard[o.rand.IntN(len(o.shard))] }

// fault causes an ordinary fault, mostly of the primary.
func (o *outage) fault() {
	n := o.victim()
	if p := o.owner(o.shard); p != nil && o.rand.IntN(3) > 0 {
		n = p
	}
	switch kind := o.rand.IntN(8); {
	case n.m == nil:
		o.start(n.i)
	case kind == 0:
		o.isolate(n)
	case kind == 1:
		clear(o.cut)
	default:
		share := 1.0
		if o.rand.IntN(2) == 0 && o.mayLoseData(n) {
			share = 0.9
		}
		o.cure(n)
		if o.lostData { // its queue may be the only copy, which no guarantee covers
			o.applyQueue(n.server)
		}
		o.lostData = o.lostData || share < 1
		if o.rand.IntN(4) == 0 {
			n.reboots++
		}
		n.flushConf()
		if o.crashWith(n, share); kind > 3 {
			o.start(n.i)
		}
	}
}

// owner returns the node among these that claims slot 0 under the greatest epoch, or nil.
func (o *outage) owner(nodes []*simNode) *simNode {
	owners := slices.DeleteFunc(slices.Clone(nodes), func(n *simNode) bool { return n.m == nil || !n.m.self.claims(0) })
	if len(owners) == 0 {
		return nil
	}
	return slices.MaxFunc(owners, func(a, b *simNode) int { return cmp.Compare(a.m.self.epoch(), b.m.self.epoch()) })
}

func (o *outage) judge() {
	const inFlight = 2 * slowMessageLag // a crashed node's last messages may still change who is eligible
	began := o.now
	o.logf("that was the last fault")
	o.run(inFlight)
	good := o.goodCopy()
	o.run(outageBound - inFlight)
	if o.servedSince(began) {
		return
	}
	if good != nil {
		o.fatalf("node %d had a good copy at %v, but the last write was at %v", good.i, began, o.clients.acked[0])
	}
	if good = o.goodCopy(); good != nil { // as a replica that was behind at the last fault
		began = o.now
		o.run(outageBound)
		if !o.servedSince(began) {
			o.fatalf("node %d has a good copy, but its shard accepts no writes", good.i)
		}
		return
	}
	o.followWaits()
}

// servedSince reports whether the shard has recovered from a fault. A replaced primary may have served for a node
// timeout.
func (o *outage) servedSince(fault time.Duration) bool {
	since := o.now - outageTimeout
	if p := o.owner(o.shard); p != nil && p.server.impaired == starvedOfCPU { // it seldom runs
		since = fault + outageTimeout
	}
	return o.clients.acked[0] > since
}

// connectedNodes returns the running nodes that are not isolated, if they include a majority of working voters.
func (o *outage) connectedNodes() []*simNode {
	nodes := slices.DeleteFunc(slices.Clone(o.nodes), func(n *simNode) bool {
		reaches := func(other *simNode) bool { return other != n && !o.apart(n, other) }
		return n.m == nil || !slices.ContainsFunc(o.nodes, reaches)
	})
	for _, judge := range nodes {
		works := func(voter *node) bool {
			n := o.byID(voter.id)
			return slices.Contains(nodes, n) && n.server.impaired.votes()
		}
		if !judge.m.quorate(works, nil) {
			return nil
		}
	}
	return nodes
}

// goodCopy returns a fit, eligible node that provably has all acknowledged writes, if it reaches a majority of the
// voters.
func (o *outage) goodCopy() *simNode {
	connected := o.connectedNodes()
	nodes := slices.DeleteFunc(slices.Clone(o.shard), func(n *simNode) bool { return !slices.Contains(connected, n) })
	p := o.owner(nodes)
	if p != nil && !p.m.recovery.on && o.needsOperator(p) {
		return nil
	}
	var set *syncRecord // the newest one that any of them knows
	for _, n := range connected {
		if owner := n.m.bound[0]; owner != nil {
			its := &owner.rec.sync
			if set == nil || cmp.Or(cmp.Compare(its.term, set.term), cmp.Compare(its.counter, set.counter)) > 0 {
				set = its
			}
		}
	}
	for _, n := range nodes {
		v := n.server
		if v.impaired != unimpaired || n.m.doc.standby(n.m.self) || n.m.self.primary() && n != p {
			continue
		}
		has := func(other *simNode) bool { return v.hasAllOf(other.server) }
		intact := func(other *simNode) bool { return set.members.has(other.m.incarnation()) && !other.m.recovery.on }
		vouches := func(other *simNode) bool { return intact(other) && has(other) }
		absent := func(i incarnation) bool {
			return !slices.ContainsFunc(nodes, func(other *simNode) bool { return other.m.ID() == i.id })
		}
		newest := !slices.ContainsFunc(nodes, func(other *simNode) bool { return !has(other) })
		// Only a restarted primary can bring a restarted node into the in-sync set, or let it stand.
		restarted := p != nil && p.m.recovery.on && p.server.impaired.votes()
		switch {
		case n == p && !p.m.recovery.on:
			return n
		case !set.on():
			if newest && len(v.log) > 0 && (n.m.copies().running() || restarted) {
				return n
			}
		case intact(n) && n != p:
			return n
		case restarted && slices.ContainsFunc(nodes, vouches):
			return n
		case restarted && newest && !slices.ContainsFunc(slices.Concat(set.members.all(), set.former.all()), absent):
			return n
		}
	}
	return nil
}

// needsOperator reports whether a running primary keeps its role although it accepts no writes. A script may be about
// to end, and only the autopilot replaces an asynchronous primary that still serves reads. check names a command for
// both.
func (o *outage) needsOperator(p *simNode) bool {
	impaired := p.server.impaired
	return impaired.runsScript() || impaired == fullDisk && !o.synchronous && o.pilots == nil
}

// hasAllOf reports whether another server's stream, with its queue, is a prefix of this one's.
func (v *simServer) hasAllOf(other *simServer) bool {
	own, its := slices.Concat(v.log, v.queue), slices.Concat(other.log, other.queue)
	return len(own) >= len(its) && slices.Equal(own[:len(its)], its)
}

// followWaits runs the commands that a restarted primary names, until it waits no more.
func (o *outage) followWaits() {
	for range len(o.shard) + 1 {
		p := o.owner(o.connectedNodes())
		if p == nil || !p.m.recovery.on || p.server.impaired != unimpaired {
			return
		}
		waitsFor := p.view.Condition().RecoveryWaitsFor
		command, on := successor.Remedy(waitsFor)
		if strings.Contains(waitsFor, "to load its data") { // that wait ends by itself
			return
		}
		if command == "" {
			o.fatalf("node %d names no command, and waits for %s", p.i, waitsFor)
		}
		o.logf("the operator runs %s on %.6s", command, on)
		o.runCommand(o.byID(on), strings.Fields(command))
		o.run(outageBound)
	}
	o.fatalf("the commands do not end the wait")
}

func (o *outage) runCommand(n *simNode, words []string) {
	if words[0] == "SCRIPT" {
		o.cure(n)
		return
	}
	o.clients.unchecked = true
	switch words[1] {
	case "FAILOVER":
		o.must(o.failover(n, FailoverTakeover))
	case "ACCEPTLOSS":
		o.call(n, func(m *Machine) { o.must(m.AcceptLoss(o.now, words[2:])) })
	default:
		o.fatalf("the simulation does not know the command %v", words)
	}
}
