package cluster

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"sort"
	"testing"
	"time"

	"clusternode/internal/testing/testrun"
	"clusternode/migration"
	"clusternode/slots"
)

// sim is a seeded world: machines, their disks, a network that misbehaves and
// one clock. Nothing in it depends on anything but the seed.
type sim struct {
	t      *testing.T
	seed   uint64
	rand   *rand.Rand
	now    time.Duration
	queue  []event // the next one is the last
	nodes  []*simNode
	links  map[[2]int]bool                         // control links by node indices, smaller first
	cut    map[[2]int]bool                         // pairs that cannot talk
	mute   map[[2]int]bool                         // from, to: what is sent that way is lost, and links stay
	lag    func(to *simNode, k kind) time.Duration // added to the delay of a message; may be nil
	trace  []string
	writes bool // there are clients, see write

	clients     *simClients // nil: nodes have no servers, see sim_server_test.go
	synchronous bool        // whether each start has cluster-durability sync, see modeOf
	minInSync   int
	voters      int         // Config.Voters of each start
	commands    int         // CLUSTER VOTERS commands under way
	places      []simPlace  // by node; later nodes have the zero value
	pilots      *simPilots  // nil: the autopilot is off
	sharing     *simSharing // nil: nothing is shared
	cpu         *sharedCPU  // nil: work takes no time, see sim_starvation_test.go
	slow        *slowDisks  // nil: every save ends at once, see sim_saving_async_test.go

	nodeTimeout    time.Duration // of each start; 0: a second
	validityFactor int           // Config.ValidityFactor of each start
	activeRegion   string        // Config.ActiveRegion of each start

	loadTime time.Duration // of a restarted primary, see sim_loading_test.go

	// How the network treats messages, as chances.
	loss, repeat float64
	drops        func(from, to *simNode, k kind) bool // nil: no kind of message is lost always
	fragile      float64                              // chance of a crash while a Ready is executed
	old          []simOld                             // broadcasts that may come again
	contents     map[recordKey]uint64                 // hashes
	copies       *copies                              // nil: no slots have moved
	owned        map[string]*[slotGroups]uint32       // by cluster: the history of the data, see checkLeases
	epochs       map[string]uint64                    // greatest configEpoch that each id announced
	forced       []forcedPromotion
	events       []simEvent
	fingerprint  *fingerprint
}

// recordKey names what must have one content for ever.
type recordKey struct {
	id      string
	version Version
}

// simOld is a broadcast kept for replay.
type simOld struct {
	from, name int // the node, and its simNode.name then
	body       []byte
}

// simNode is a place (host and disk) with, while it runs, a machine.
type simNode struct {
	directive Mode // replaces sim.synchronous unless it is 0
	cache     bool // Config.Cache of each start

	i                 int
	host              string
	port              int
	cfg               Config
	m                 *Machine // nil: stopped
	life              int      // counts starts: events of former lives are void
	name              int      // counts identities: what was queued under a former one is gone with its memberlist
	disk              []byte   // nodes.conf as it would be after a crash of the machine
	unsaved           []byte   // a later content that a crash may lose
	raft, unsavedRaft []byte   // the same for the Raft file
	full              bool     // the disk takes nothing
	unsafe            bool     // what others would rely on is not on it
	paused            time.Duration
	held              time.Duration // until then it takes no writes
	kept              Data          // what a crash leaves of its data
	peers             []Peer
	view              *View
	hello             *byte // of the record that was checked last
	look              slotLook
	boots             map[string]Boot

	databases int      // Config.Databases of each start
	keyspace  Keyspace // and Config.Keyspace
	diverged  bool     // see Data.Diverged

	server  *simServer // of the last start; nil without clients
	files   *simFiles  // nil: a crash keeps what crashWith says
	lagging bool       // as a replica it receives nothing

	copied         bool          // it was started from a copy of a directory
	cloneOf        *simNode      // whose name it has; nil: its own
	displacedUntil time.Duration // a clone may have handed its slots over during its lease, so only its writes are checked
	isolated       *Machine      // the last one that was refused as a duplicate
	reboots        int           // of its host
}

// simPlace is what stays the same when a node restarts.
type simPlace struct {
	zone    string
	region  string
	machine string
	witness bool
	fast    float64 // by which share its clock runs faster than the simulation's
}

func (s *sim) placeOf(n *simNode) simPlace {
	if n.i < len(s.places) {
		return s.places[n.i]
	}
	return simPlace{}
}

// clock is the node's own time.
func (s *sim) clock(n *simNode) time.Duration {
	return s.now + time.Duration(s.placeOf(n).fast*float64(s.now))
}

// leased reports whether the published lease lets the node serve.
func (s *sim) leased(n *simNode) bool { return int64(s.clock(n)) < n.m.lease.published.Load() }

type event struct {
	at time.Duration
	do func()
}

func newSim(t *testing.T, seed uint64, n int) *sim {
	testrun.SkipRace(t)
	s := &sim{
		t: t, seed: seed, rand: rand.New(rand.NewPCG(seed, 7)), now: time.Second,
		links: map[[2]int]bool{}, cut: map[[2]int]bool{}, mute: map[[2]int]bool{}, contents: map[recordKey]uint64{}, epochs: map[string]uint64{}, owned: map[string]*[slotGroups]uint32{},
	}
	s.fingerprint = newFingerprint(t, seed)
	for range n {
		s.add()
	}
	return s
}

// add starts a new node and returns its index.
func (s *sim) add() int {
	i := len(s.nodes)
	s.nodes = append(s.nodes, &simNode{i: i, host: fmt.Sprintf("10.0.0.%d", i+1), port: 7000, boots: map[string]Boot{}})
	s.start(i)
	return i
}

// after plans an event. Those of one moment happen in the order in which they were planned.
func (s *sim) after(d time.Duration, do func()) {
	at := s.now + d
	i := sort.Search(len(s.queue), func(i int) bool { return s.queue[i].at <= at })
	s.queue = slices.Insert(s.queue, i, event{at, do})
}

// run lets time pass.
func (s *sim) run(d time.Duration) {
	end := s.now + d
	for len(s.queue) > 0 && s.queue[len(s.queue)-1].at <= end {
		e := s.queue[len(s.queue)-1]
		s.queue, s.now = s.queue[:len(s.queue)-1], e.at
		e.do()
	}
	s.now = end
}

// until runs until the condition holds, at most for d.
func (s *sim) until(d time.Duration, what string, ok func() bool) {
	for end := s.now + d; !ok(); {
		if s.now >= end {
			s.fatalf("%s: not within %v", what, d)
		}
		s.run(50 * time.Millisecond)
	}
}

func (s *sim) logf(format string, args ...any) {
	s.trace = append(s.trace, fmt.Sprintf("%9.3f ", s.now.Seconds())+fmt.Sprintf(format, args...))
}

func (s *sim) fatalf(format string, args ...any) {
	s.t.Helper()
	tail := s.trace
	if len(tail) > 400 {
		tail = tail[len(tail)-400:]
	}
	for _, l := range tail {
		s.t.Log(l)
	}
	for _, n := range s.nodes {
		if n.m != nil {
			n.m.dirty.view = true
			s.t.Logf("node %d epoch %d cluster %.6s ok %v open votes %v voters %+v\n%s", n.i, n.m.epochs.current, n.m.cluster, n.m.status.ok, n.m.ballots.open, n.m.voters.view(), n.m.view().AppendNodes(nil, Entrance{}))
		}
	}
	s.t.Fatalf("seed %d: "+format, append([]any{s.seed}, args...)...)
}

// start starts a node from its disk.
func (s *sim) start(i int) {
	n := s.nodes[i]
	var saved *Saved
	if n.disk != nil {
		var err error
		if saved, err = ParseConf(n.disk); err != nil {
			s.fatalf("node %d cannot read its own nodes.conf: %v\n%s", i, err, n.disk)
		}
		s.must(saved.LoadRaft(n.raft, n.raft != nil))
	}
	s.loadShared(n, saved)
	n.cfg = Config{
		NodeTimeout: cmp.Or(s.nodeTimeout, time.Second), Port: n.port, BusPort: n.port + 10000,
		RequireFullCoverage: true, AllowReplicaMigration: true,
		Migration: migration.Replicas{}, MigrationBarrier: 1, Databases: n.databases, Keyspace: n.keyspace,
		Durability: cmp.Or(n.directive, modeOf(s.synchronous)), Cache: n.cache,
		MinInSyncReplicas: s.minInSync, ValidityFactor: s.validityFactor,
		Voters: s.voters, Zone: s.placeOf(n).zone, Witness: s.placeOf(n).witness,
		Region: s.placeOf(n).region, ActiveRegion: s.activeRegion, Lock: s.lockOf(n),
	}
	if s.pilots != nil {
		n.cfg.Autopilot, n.cfg.AnnounceHumanNodename = s.pilots.config, fmt.Sprint("pod-", cmp.Or(n.cloneOf, n).i)
		n.cfg.Autopilot.Machine = s.placeOf(n).machine
	}
	n.m = New(n.cfg, saved, s.clock(n), s.rand.Uint64())
	n.life++
	n.peers, n.held = nil, 0
	if n.disk == nil {
		n.kept = Data{History: uint32(100*(n.life-1) + i + 1)}
	}
	if s.clients != nil {
		s.startServer(n)
	} else {
		n.m.SetData(n.kept)
	}
	if b, ok := n.boots[n.m.ID()]; ok && b.Counter >= n.m.Boot().Counter {
		s.fatalf("node %d started with boot %v after %v", i, n.m.Boot(), b)
	}
	s.logf("node %d starts as %.6s", i, n.m.ID())
	if s.ready(n); n.m != nil {
		s.tick(n, n.life)
	}
}

func (s *sim) tick(n *simNode, life int) {
	s.after(n.m.TickEvery()*time.Duration(80+s.rand.IntN(40))/100, func() {
		if n.m == nil || n.life != life {
			return
		}
		if s.now < n.paused {
			s.wait(n, func() { s.tickNow(n, life) })
			return
		}
		s.tickNow(n, life)
	})
}

// wait does something when a stopped node goes on.
func (s *sim) wait(n *simNode, do func()) {
	s.after(min(n.paused-s.now, 10*time.Millisecond), func() {
		if s.now < n.paused {
			s.wait(n, do)
			return
		}
		do()
	})
}

func (s *sim) tickNow(n *simNode, life int) {
	if n.m == nil || n.life != life || s.cpu.queues(n, tickWork, func() { s.tickNow(n, life) }) {
		return
	}
	if n.unsafe && !n.full {
		n.flushRaft()
		n.disk, n.unsaved, n.unsafe = n.unsaved, nil, false
	}
	n.m.SetSaveFailing(n.unsafe || s.slow.busy(n))
	n.m.SetDiskFailing(n.full && n.unsaved != nil)
	s.refresh(n)
	n.m.Tick(s.clock(n))
	s.ready(n)
	if n.m != nil {
		s.tick(n, n.life)
	}
}

// call runs f on the machine of a running node.
func (s *sim) call(n *simNode, f func(m *Machine)) {
	if n.m == nil {
		return
	}
	n.m.at(s.clock(n)) // the machine ignores the earlier time that f passes
	f(n.m)
	s.ready(n)
}

// ready executes a Ready. A fragile node may crash before or after it is saved.
func (s *sim) ready(n *simNode) {
	s.noteForced(n)
	r := n.m.Ready()
	s.fingerprint.add(s.now, n.m, &r)
	s.cpu.charge(n, &r)
	if s.breaks() {
		if r.Save != nil && r.Save.Raft != nil && !n.full && !s.slow.busy(n) && s.rand.IntN(2) == 0 { // between the two files
			n.raft, n.unsavedRaft = r.Save.Raft, nil
		}
		s.crash(n.i)
		return
	}
	defer s.driveShared(n)
	if s.slow.takes(n, &r) {
		return
	}
	if r.Save != nil {
		s.save(n, r.Save)
	}
	if n.m.SetSaveFailing(n.unsafe); n.unsafe {
		r.DropBinding()
	}
	if s.breaks() {
		s.crash(n.i)
		return
	}
	if lost := r.Lost; lost != nil {
		s.deleted(n, lost)
		s.deleteKeys(n, n.life, lost)
	}
	if r.Emptied && s.clients != nil {
		s.emptyServer(n.server)
	}
	s.recordEvents(n, r.Events)
	for _, l := range r.Log {
		s.logf("node %d: %s", n.i, l.Text)
	}
	if r.View != nil {
		n.view = r.View
		s.applyView(n)
	}
	expired := !s.leased(n)
	n.m.Published()
	mayBegin := r.View != nil || r.Resume || expired && n.m.leased() // to serve a slot
	s.checkRecord(n)
	if s.rand.IntN(40) == 0 {
		if problem := broken(n.m, n.view, &n.look); problem != "" {
			s.fatalf("node %d: %s", n.i, problem)
		}
	}
	n.boots[n.m.ID()] = n.m.Boot()
	if r.Renamed {
		n.name++
		s.dropLinks(n.i)
	}
	if r.PeersChanged && n.m != nil {
		n.peers = r.Peers
		s.closeUnwanted(n)
	}
	for _, d := range r.Meet {
		s.dialMeet(n, d)
	}
	if n.m == nil { // closing links told others, who told this one
		return
	}
	for _, out := range r.Send {
		s.deliver(n, out)
	}
	for _, b := range r.Broadcast {
		s.broadcast(n.i, b.Body)
	}
	s.driveManualFailover(n, &r)
	if s.writes && mayBegin {
		s.checkLeases()
	}
}

func (s *sim) save(n *simNode, save *Save) {
	if n.unsaved = save.Text; save.Raft != nil {
		n.unsavedRaft = save.Raft
	}
	switch {
	case n.full:
		n.unsafe = n.unsafe || save.Sync
	case save.Sync || s.rand.IntN(2) == 0:
		n.flushRaft()
		n.disk, n.unsaved, n.unsafe = save.Text, nil, false
	}
}

func (n *simNode) flushRaft() {
	if n.unsavedRaft != nil {
		n.raft, n.unsavedRaft = n.unsavedRaft, nil
	}
}

// driveManualFailover plays the server's part in a manual failover.
func (s *sim) driveManualFailover(n *simNode, r *Ready) {
	life := n.life
	later := func(f func(m *Machine)) {
		s.after(s.delay(), func() {
			if n.m != nil && n.life == life {
				s.call(n, f)
			}
		})
	}
	if r.Resume {
		n.held = 0
	}
	if p := r.Pause; p != nil {
		n.held = s.now + p.For
		later(func(m *Machine) {
			s.refresh(n)
			m.Paused(s.now, p, m.data.End())
		})
	}
	if r.Await != nil {
		s.await(n, life, *r.Await)
	}
}

func (s *sim) await(n *simNode, life int, p Position) {
	s.after(time.Millisecond, func() {
		if n.m != nil {
			s.refresh(n)
		}
		switch {
		case n.m == nil || n.life != life:
		case !n.m.data.Has(p):
			s.await(n, life, p)
		default:
			s.call(n, func(m *Machine) { m.Reached(s.now) })
		}
	})
}

func (s *sim) breaks() bool { return s.fragile > 0 && s.rand.Float64() < s.fragile }

// checkRecord: no version of a record ever has two contents, and configEpochs
// never go back.
func (s *sim) checkRecord(n *simNode) {
	rec := &n.m.self.rec
	if &n.m.own.encoded[0] == n.hello { // it was looked at
		return
	}
	n.hello = &n.m.own.encoded[0]
	key := recordKey{rec.ID, rec.Version}
	if len(n.m.own.encoded) > maxRecord || len(n.m.own.encoded) == 0 {
		s.fatalf("record of %d bytes", len(n.m.own.encoded))
	}
	h := hash64(n.m.own.encoded)
	if old, ok := s.contents[key]; ok && old != h {
		s.fatalf("node %d: version %v of its record has two contents", n.i, rec.Version)
	}
	s.contents[key] = h
	if slices.ContainsFunc(s.nodes, func(o *simNode) bool { return o == n && o.copied || o.cloneOf == n }) {
		return
	}
	if n.m.self.rolledBack() {
		s.fatalf("node %d takes its own directory for an old copy", n.i)
	}
	if rec.ConfigEpoch < s.epochs[rec.ID] {
		s.fatalf("node %d: configEpoch %d after %d", n.i, rec.ConfigEpoch, s.epochs[rec.ID])
	}
	if !n.unsafe { // else nobody hears of it
		s.epochs[rec.ID] = rec.ConfigEpoch
	}
}

// slotLook is what the last look at a machine's slots has found. It holds as long as nothing of it has changed, which is often so.
type slotLook struct {
	table    *slots.Table
	bound    [slots.Count]*node
	order    []*node
	owned    []slots.Set // by places in order
	assigned int
}

// again looks for a contradiction between the slots that are bound and those that were published.
func (k *slotLook) again(m *Machine, v *View) string {
	if k.bound != m.bound || !slices.Equal(k.order, m.order) {
		if problem := k.readBound(m); problem != "" {
			return problem
		}
	}
	if k.table == v.Table {
		return ""
	}
	published := make([]slots.Set, len(m.order))
	for r, o := range v.Table.Owned() {
		i, known := findNode(m.order, v.Table.Node(o).ID)
		if !known {
			return fmt.Sprintf("slots %v in the published table", r)
		}
		published[i].AddRange(r)
	}
	if !slices.Equal(k.owned, published) {
		return "the published table"
	}
	k.table = v.Table
	return ""
}

// readBound works out which slots are bound to each node.
func (k *slotLook) readBound(m *Machine) string {
	k.table, k.order, k.owned, k.assigned = nil, nil, make([]slots.Set, len(m.order)), 0
	for first := 0; first < slots.Count; {
		n := m.bound[first]
		end := first + 1 // of the slots that are bound alike
		for end < slots.Count && m.bound[end] == n {
			end++
		}
		if n != nil {
			i := slices.Index(m.order, n)
			if i < 0 {
				return fmt.Sprintf("slot %d is bound to a node that is gone", first)
			}
			k.owned[i].AddRange(slots.Range{First: slotOf(first), Last: slotOf(end - 1)})
			k.assigned += end - first
		}
		first = end
	}
	k.bound, k.order = m.bound, slices.Clone(m.order)
	return ""
}

// broken looks for a contradiction inside a machine, or between it and the view
// that it published.
func broken(m *Machine, v *View, k *slotLook) string {
	if problem := k.again(m, v); problem != "" {
		return problem
	}
	if m.self.primary() && m.self.slots != m.self.rec.Claims {
		return "the slots in the own record"
	}
	if k.assigned != m.assigned || len(m.order) != len(m.nodes) {
		return "counts"
	}
	for i, n := range m.order {
		e, known := m.members[n.id]
		if n.slots != k.owned[i] || n.slots.Len() != n.owned || m.nodes[n.id] != n || i > 0 && m.order[i-1].id >= n.id || !known || e.Forgotten && n != m.self {
			return "node " + n.id
		}
	}
	for _, moves := range []map[slots.Slot]*node{m.importing, m.migrating} {
		for _, n := range moves {
			if m.nodes[n.id] != n {
				return "a move with a node that is gone"
			}
		}
	}
	if m.status.ok != v.ok || m.ID() != v.MyID() {
		return "state"
	}
	return ""
}

func pair(i, j int) [2]int { return [2]int{min(i, j), max(i, j)} }

// apart reports whether two nodes cannot make a new connection.
func (s *sim) apart(a, b *simNode) bool {
	return s.cut[pair(a.i, b.i)] || s.mute[[2]int{a.i, b.i}] || s.mute[[2]int{b.i, a.i}]
}

// byAddr finds the running node at an address.
func (s *sim) byAddr(a Address) *simNode {
	for _, n := range s.nodes {
		if n.m != nil && n.host == a.Host && n.port+10000 == a.Port {
			return n
		}
	}
	return nil
}

func (s *sim) byID(id string) *simNode {
	for _, n := range s.nodes {
		if n.m != nil && n.m.ID() == id {
			return n
		}
	}
	return nil
}

func (s *sim) delay() time.Duration { return time.Duration(1+s.rand.IntN(20)) * time.Millisecond }

// dialMeet plays the driver's dial of an unknown node.
func (s *sim) dialMeet(n *simNode, d MeetDial) {
	life := n.life
	s.after(s.delay(), func() {
		if n.m == nil || n.life != life {
			return
		}
		to := s.byAddr(d.Addr)
		if to == nil || s.apart(n, to) || s.rand.Float64() < s.loss {
			s.call(n, func(m *Machine) { m.MeetFailed(s.now, d.Token, fmt.Errorf("refused")) })
			return
		}
		id := to.m.ID()
		if to != n && !s.links[pair(n.i, to.i)] {
			s.linkUp(n, to)
		}
		s.call(n, func(m *Machine) { m.MeetLink(s.now, d.Token, id) })
	})
}

func (s *sim) linkUp(a, b *simNode) {
	if !s.admits(b, a) || !s.admits(a, b) {
		return
	}
	s.links[pair(a.i, b.i)] = true
	for _, x := range [][2]*simNode{{a, b}, {b, a}} {
		if x[1].m != nil {
			id, boot := x[1].m.ID(), x[1].m.Boot()
			s.call(x[0], func(m *Machine) {
				s.refresh(x[0]) // as the driver does
				m.LinkUp(s.now, id, boot, x[0].host, x[1].host)
			})
		}
	}
}

func (s *sim) linkDown(a, b *simNode) {
	if !s.links[pair(a.i, b.i)] {
		return
	}
	delete(s.links, pair(a.i, b.i))
	for _, x := range [][2]*simNode{{a, b}, {b, a}} {
		if x[0].m != nil && x[1].m != nil {
			s.call(x[0], func(m *Machine) { m.LinkDown(s.now, x[1].m.ID()) })
		}
	}
}

func (s *sim) dropLinks(i int) {
	for j := range s.nodes {
		s.linkDown(s.nodes[i], s.nodes[j])
	}
}

// closeUnwanted closes links of nodes that left the list of peers, as long as
// they are no non-members that just met.
func (s *sim) closeUnwanted(n *simNode) {
	for _, o := range s.nodes {
		if o.m == nil || n.m == nil || o == n {
			continue
		}
		if e, known := n.m.members[o.m.ID()]; known && e.Forgotten {
			s.linkDown(n, o)
		}
	}
}

// dialPeers plays the drivers' dial loops.
func (s *sim) dialPeers() {
	for _, n := range s.nodes {
		if n.m == nil || s.now < n.paused {
			continue
		}
		for _, p := range n.peers {
			to := s.byAddr(p.Addr)
			if n.m == nil {
				break
			}
			if to == nil || to == n || to.m.ID() != p.ID || s.links[pair(n.i, to.i)] || s.apart(n, to) || s.now < to.paused || s.rand.IntN(3) > 0 {
				continue
			}
			s.linkUp(n, to)
		}
	}
	s.after(50*time.Millisecond, s.dialPeers)
}

// regionDelay is added to each message between two regions.
const regionDelay = 30 * time.Millisecond

// deliver carries one message; the network may lose, repeat and reorder it.
func (s *sim) deliver(from *simNode, out Send) {
	to := s.peerOf(from, out.To)
	if len(out.Body) == 0 || len(out.Body) > MaxMessage {
		s.fatalf("message of %d bytes", len(out.Body))
	}
	if to == nil || !s.links[pair(from.i, to.i)] || s.mute[[2]int{from.i, to.i}] || s.drops != nil && s.drops(from, to, kind(out.Body[0])) {
		return
	}
	copies := 1
	if s.rand.Float64() < s.loss {
		copies = 0
	} else if s.rand.Float64() < s.repeat {
		copies = 2
	}
	id, life := from.m.ID(), to.life
	var lag time.Duration
	if s.lag != nil {
		lag = s.lag(to, kind(out.Body[0]))
	}
	if s.placeOf(from).region != s.placeOf(to).region {
		lag += regionDelay
	}
	for range copies {
		s.after(lag+s.delay(), func() { s.arrive(to, life, id, out.Body) })
	}
}

func (s *sim) arrive(to *simNode, life int, from string, body []byte) {
	if to.m == nil || to.life != life || from == to.m.ID() {
		return
	}
	if s.now < to.paused {
		s.wait(to, func() { s.arrive(to, life, from, body) })
		return
	}
	if s.cpu.queues(to, messageWork(body), func() { s.arrive(to, life, from, body) }) {
		return
	}
	if err := to.m.Step(s.clock(to), from, body); err != nil {
		s.fatalf("node %d cannot read a message: %v", to.i, err)
	}
	s.ready(to)
}

// broadcast plays memberlist: news reach some of the members, some of them
// late, some of them again much later.
func (s *sim) broadcast(from int, body []byte) {
	if s.rand.IntN(8) == 0 {
		s.old = append(s.old, simOld{from, s.nodes[from].name, body})
	}
	for _, n := range s.nodes {
		if n.i != from && s.links[pair(from, n.i)] && !s.mute[[2]int{from, n.i}] && s.rand.IntN(3) > 0 && s.rand.Float64() >= s.loss {
			s.after(s.delay()*3, func() { s.gossip(from, n, body) })
		}
	}
}

// gossip hands a delta to a node that counts the sender as a member, which is
// what the driver checks.
func (s *sim) gossip(from int, n *simNode, body []byte) {
	f := s.nodes[from]
	if n.m == nil || f.m == nil || n.m.nodes[f.m.ID()] == nil || s.now < n.paused || s.drops != nil && s.drops(f, n, kindDelta) {
		return
	}
	if s.cpu.queues(n, messageWork(body), func() { s.gossip(from, n, body) }) {
		return
	}
	if err := n.m.Merge(s.clock(n), body); err != nil {
		s.fatalf("node %d cannot read a delta: %v", n.i, err)
	}
	s.ready(n)
}

// replay sends an old broadcast again.
func (s *sim) replay() {
	if len(s.old) == 0 {
		return
	}
	o := s.old[s.rand.IntN(len(s.old))]
	for _, n := range s.nodes {
		if n.i != o.from && o.name == s.nodes[o.from].name && s.rand.IntN(2) == 0 {
			s.gossip(o.from, n, o.body)
		}
	}
}

// crash stops a node; what was not synced may be lost.
func (s *sim) crash(i int) {
	n := s.nodes[i]
	if n.m == nil {
		return
	}
	s.logf("node %d crashes", i)
	if n.unsaved != nil && s.rand.IntN(2) == 0 && !n.full {
		n.flushRaft()
		n.disk = n.unsaved
	}
	n.unsaved, n.unsavedRaft, n.unsafe = nil, nil, false
	id := n.m.ID()
	n.kept = n.m.data
	n.m = nil
	if n.server != nil {
		s.persist(n)
		n.server.disconnect()
	}
	for j, o := range s.nodes {
		if s.links[pair(i, j)] {
			delete(s.links, pair(i, j))
			s.call(o, func(m *Machine) { m.LinkDown(s.now, id) })
		}
	}
}

func (s *sim) setCut(i, j int, on bool) {
	if i == j {
		return
	}
	if !on {
		delete(s.cut, pair(i, j))
		return
	}
	s.cut[pair(i, j)] = true
	s.linkDown(s.nodes[i], s.nodes[j])
}
