package cluster

import (
	"math"
	"slices"
	"time"

	"clusternode/internal/commit"
	"clusternode/migration"
	"clusternode/slots"
)

// simServer models the server around a machine: its keys, replication stream and held replies. Offsets count entries.
type simServer struct {
	diskError  bool // see Data.DiskError
	saveError  bool // see Data.SaveError
	differs    bool // see Data.Differs
	impaired   simImpairment
	impairedAt time.Duration

	n       *simNode
	log     []simEntry
	values  [simKeys]*simWrite
	id, id2 uint32 // replication IDs
	second  int    // where id2 ends
	follows string // the primary that the server replicates; it changes a little later than the view
	synced  bool
	loading bool // its files, see sim_loading_test.go
	stuck   bool // the replica does not read its socket
	broken  bool // a protocol error has ended the history of its data, which is intact
	link    *simLink
	commits *commit.Tracker
	held    []simReply

	queue     []simEntry    // acknowledged by receipts, and not applied
	busyUntil time.Duration // the applier runs a slow command until then
	failsNext bool          // the next writes from the queue fail
	diverged  bool

	offered   *simServer // the last primary to offer a snapshot
	offeredAt time.Duration

	onlyOnDisk bool // a replica is loading a snapshot that has replaced its files, and its role cannot change

	fence       migration.Fence // see sim_migrate_keys_test.go
	connections int64
	promotions  uint64
	guarded     [simKeys]bool

	proof      commit.Proof // Data.Proof
	conclusive commit.Proof // Data.ConclusiveProof
	promised   int          // like acked, but with receipts
	acked      int          // how much of log it has acknowledged, to its primary or to clients
}

// simEntry is one command of a stream.
type simEntry struct {
	key     int       // -1: a ping
	value   *simWrite // nil: a deletion
	history uint32
}

// simLink is a replica's connection to its primary.
type simLink struct {
	to       *simServer
	id       uint32 // the primary's replication ID
	member   string // the replica's name
	acks     *commit.Link
	snapshot []simEntry
	loadedAt time.Duration // when the full resynchronization ends; 0: there is none
}

func (v *simServer) end() int64 { return int64(len(v.log)) }

func (v *simServer) append(key int, value *simWrite) {
	v.log = append(v.log, simEntry{key, value, v.id})
	if key >= 0 {
		v.values[key] = value
	}
}

// write appends a change of a key, as a primary.
func (v *simServer) write(key int, value *simWrite) {
	if v.append(key, value); v.commits.Synchronous() {
		v.commits.Wrote(uint16(slotOfKey(key)), v.end())
	}
}

func (v *simServer) load(log []simEntry) {
	v.log, v.values = slices.Clip(log), [simKeys]*simWrite{}
	for _, e := range log {
		if e.key >= 0 {
			v.values[e.key] = e.value
		}
	}
}

func (v *simServer) lastHistory() uint32 {
	if len(v.log) == 0 {
		return v.id
	}
	return v.log[len(v.log)-1].history
}

func (s *sim) dataOf(v *simServer) Data {
	if v.loading {
		return Data{Loading: true, History: math.MaxUint32, Next: math.MaxUint32, File: Position{v.lastHistory(), v.end()}}
	}
	d := Data{Offset: v.end(), History: v.lastHistory(), Next: v.id, Unsaved: s.unsaved(v.n), Proof: v.proof}
	d.ConclusiveProof = v.conclusive
	if v.follows != "" {
		d.Loading = v.onlyOnDisk || v.link != nil && v.link.loadedAt != 0
		d.Synced, d.FromPrimary = v.synced, v.link != nil && !d.Loading && v.follows == v.n.view.MyPrimaryID()
		if d.Silence = time.Hour; d.FromPrimary { // any validity factor is exceeded at once
			d.Silence = 0
		}
		d.Diverged, d.Receiving = v.diverged, d.FromPrimary
		if len(v.queue) > 0 {
			d.Offset += int64(len(v.queue))
			d.History, d.Unapplied = v.id, true
		}
		if v.broken {
			d.Offset = 0
		}
	}
	return d
}

// shiftID begins a new replication ID.
func (c *simClients) shiftID(v *simServer) {
	c.histories++
	v.id2, v.second, v.id = v.lastHistory(), len(v.log), c.histories
}

// startServer gives a node that starts the data that its disk has.
func (s *sim) startServer(n *simNode) {
	v := &simServer{n: n, follows: n.m.self.rec.Primary}
	v.commits = commit.NewTracker(v.end)
	if n.files != nil {
		v.load(n.files.log)
		n.files.baseAt = 0
		v.proof, v.acked = n.files.loadProof(), len(v.log)
		v.conclusive = n.files.takeConclusiveProof()
	} else if n.server != nil && n.disk != nil {
		v.load(n.server.log)
	}
	n.server = v
	if s.loadTime > 0 && n.m.recovery.on {
		s.beginLoad(v)
	} else {
		s.finishLoad(v)
	}
}

func (s *sim) finishLoad(v *simServer) {
	s.judgeFiles(v)
	if v.id, v.synced = v.lastHistory(), len(v.log) > 0; v.follows == "" {
		s.clients.shiftID(v)
	}
}

// refresh tells a machine what its server would.
func (s *sim) refresh(n *simNode) {
	if v := n.server; v != nil {
		data := s.dataOf(v)
		data.DiskError, data.SaveError, data.Differs = v.diskError, v.saveError, v.differs
		v.describeImpairment(&data, s.now)
		n.m.SetData(data)
		n.m.SetProgress(v.commits.Progress(s.now))
	}
}

// applyView is the server's part in publishing a view.
func (s *sim) applyView(n *simNode) {
	// It may soon be a primary again.
	if n.view.IsReplica() {
		n.held = 0
	}
	if v := n.server; v != nil {
		if v.promotions != n.view.Promotions {
			v.promotions = n.view.Promotions
			v.fence.RaiseAll(v.connections)
		}
		v.commits.Apply(n.view.CommitRule(), s.now < n.held)
		s.release(v)
	}
}

// deleteKeys is Ready.Lost. It waits for the end of restart recovery and of a promotion.
func (s *sim) deleteKeys(n *simNode, life int, lost *slots.Set) {
	if n.m == nil || n.life != life {
		return
	}
	v := n.server
	if v != nil {
		defer s.checkLastCopies(v, v.values)
	}
	if v != nil && n.m.self.primary() && (v.follows != "" || n.m.recovery.on) {
		s.after(10*time.Millisecond, func() { s.deleteKeys(n, life, lost) })
		return
	}
	for key := range simKeys {
		if slot := slotOfKey(key); v != nil && n.m.self.primary() && lost.Has(slot) && n.m.bound[slot] != n.m.self && !n.m.self.rec.Incoming.Has(slot) {
			v.write(key, nil)
		}
	}
	s.after(s.delay(), func() {
		if n.m != nil && n.life == life {
			s.call(n, func(m *Machine) { m.Deleted(s.now, lost) })
		}
	})
}

func (v *simServer) disconnect() {
	if v.link != nil {
		v.link.acks.Close()
		v.link = nil
	}
}

// followView changes the server's role to that of the view.
func (s *sim) followView(v *simServer) {
	primary := v.n.view.MyPrimaryID()
	if primary == v.follows || len(v.queue) > 0 || v.onlyOnDisk {
		return
	}
	v.disconnect()
	if v.synced = v.synced || len(v.log) > 0; primary == "" {
		s.clients.shiftID(v)
	}
	if v.follows = primary; primary == "" && !s.clients.trustsFiles {
		s.refresh(v.n)
		s.call(v.n, func(m *Machine) { m.ReconcileInherited(s.now, v.filled()) })
	}
}

// replicate is one step of a replica.
func (s *sim) replicate(v *simServer) {
	s.applyQueue(v)
	l := v.link
	switch {
	case v.follows == "", v.stuck, v.onlyOnDisk, l == nil && len(v.queue) > 0:
	case l == nil:
		s.connect(v)
	case l.to.n.m == nil || l.to != l.to.n.server || l.to.id != l.id || l.to.follows != "" || l.member != v.n.view.Durability().Name:
		v.disconnect()
	case s.apart(v.n, l.to.n) || s.now < l.to.n.paused || v.n.lagging:
		if s.rand.IntN(200) == 0 {
			v.disconnect()
		}
	case s.now < l.loadedAt:
	default:
		s.receive(v, l)
	}
}

func (s *sim) connect(v *simServer) {
	p := s.peerOf(v.n, v.follows)
	if p == nil || s.apart(v.n, p) || s.now < p.paused || v.n.lagging || p.server.follows != "" || p.server.loading || p.m.recovery.on || p.server.commits.Rule().Unconfirmed {
		return
	}
	to := p.server
	if p.view.RolledBack() || v.n.isolated == v.n.m || s.peerOf(p, v.n.id()) != v.n {
		return
	}
	h, member := v.lastHistory(), v.n.view.Durability().Name
	partial := !v.diverged && len(v.log) > 0 && (h == to.id || h == to.id2 && len(v.log) <= to.second) && len(v.log) <= len(to.log)
	if (!partial || v.n.view.RefusesPrimary()) && !s.admitsSnapshot(v, to) {
		return
	}
	v.link = &simLink{to: to, id: to.id, member: member, acks: to.commits.Connect(member)}
	if partial {
		v.id = to.id
	} else {
		v.link.snapshot, v.link.loadedAt = slices.Clip(to.log), s.now+1+time.Duration(s.rand.IntN(2)*s.rand.IntN(800))*time.Millisecond
	}
	to.append(-1, nil)
}

func (s *sim) receive(v *simServer, l *simLink) {
	if l.loadedAt != 0 {
		before := v.values
		v.load(l.snapshot)
		s.checkLastCopies(v, before)
		v.id, l.loadedAt = l.id, 0
		v.diverged = false
		if f := v.n.files; f != nil {
			f.baseAt = s.now + time.Duration(s.rand.IntN(4000))*time.Millisecond
		}
	}
	v.synced = true
	rest := l.to.log[len(v.log)+len(v.queue):]
	for _, e := range rest[:len(rest)-s.rand.IntN(2)*s.rand.IntN(len(rest)+1)] {
		if s.now >= v.busyUntil {
			v.append(e.key, e.value)
		} else if v.n.view.Durability().Receipts && v.follows == v.n.view.MyPrimaryID() && len(v.queue) < simQueueLimit {
			v.queue = append(v.queue, e)
		}
	}
	if v.diverged {
		return
	}
	v.acked, v.promised = len(v.log), len(v.log)+len(v.queue)
	applied, offset := v.end(), v.end()+int64(len(v.queue))
	s.after(s.delay()/4, func() {
		if p := l.to.n; p.m != nil && p.server == l.to && !s.apart(v.n, p) && s.now >= p.paused && l.acks.Receipt(applied, offset) {
			s.release(l.to)
		}
	})
}

// moveKeys is an atomic slot migration of a range. The source holds writes from the start.
func (s *sim) moveKeys(from, to *simNode, r slots.Range) {
	var set slots.Set
	set.AddRange(r)
	s.moveSet(from, to, set)
}

// moveSet reports whether the migration has begun.
func (s *sim) moveSet(from, to *simNode, set slots.Set) bool {
	if from.m == nil || to.m == nil || from.server.follows != "" || to.server.follows != "" || from.m.recovery.on || to.m.recovery.on || s.unsaved(to) ||
		from.m.migration.outgoing.to != "" || s.now < max(from.paused, to.paused) {
		return false
	}
	source, target, sender, receiver := from.m.ID(), to.m.ID(), from.server, to.server
	var err error
	if s.call(to, func(m *Machine) { err = m.Import(s.now, source, &set) }); err != nil {
		return false
	}
	s.logf("slots %.40s move from node %d to %d", set.String(), from.i, to.i)
	s.call(from, func(m *Machine) { err = m.Offer(s.now, target, &set) })
	if err == nil && from.m != nil && to.m != nil {
		for key := range simKeys {
			if set.Has(slotOfKey(key)) {
				receiver.write(key, sender.values[key])
			}
		}
		s.takeCommitted(receiver, source, &set, receiver.end(), receiver.commits.Losses(), s.now+500*time.Millisecond)
	}
	s.after(time.Second, func() {
		if from.server == sender && from.m != nil && from.m.migration.outgoing.slots == set {
			s.call(from, func(m *Machine) { m.Retract(s.now) })
		}
		if to.server == receiver {
			s.call(to, func(m *Machine) { m.EndImport(s.now, &set) })
		}
	})
	return true
}

// takeCommitted asks for slots once their keys are committed, unless that takes until end.
func (s *sim) takeCommitted(v *simServer, source string, set *slots.Set, offset int64, losses uint32, end time.Duration) {
	s.after(5*time.Millisecond, func() {
		switch {
		case v.n.m == nil || v.n.server != v || s.now >= end || v.commits.Losses() != losses:
		case v.commits.Offset() < offset || s.now < v.n.paused:
			s.takeCommitted(v, source, set, offset, losses, end)
		default:
			if v.n.m.doc.regions.On() {
				s.refresh(v.n)
			}
			s.call(v.n, func(m *Machine) { _ = m.Take(s.now, source, set) })
		}
	})
}
