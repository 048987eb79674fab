package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// slowDisks plays drivers whose synced saves take a while, and who go on with a Backlog meanwhile.
type slowDisks struct {
	s     *sim
	delay func(n *simNode) time.Duration // of the next write; 0: it is not slow
	nodes map[*Machine]*slowDriver
}

type slowDriver struct {
	backlog *Backlog
	newest  *Save
	raft    []byte // the Raft file that is to be written next
	writing bool
	due     bool // another write follows
}

func (s *sim) slowDown(delay func(n *simNode) time.Duration) {
	s.slow = &slowDisks{s, delay, map[*Machine]*slowDriver{}}
	for _, n := range s.nodes {
		s.call(n, func(m *Machine) { m.save(true) }) // a driver knows its last Save
	}
}

func (d *slowDisks) busy(n *simNode) bool {
	return d != nil && d.nodes[n.m] != nil && d.nodes[n.m].backlog != nil
}

// takes executes a Ready and reports true if it is part of a backlog.
func (d *slowDisks) takes(n *simNode, r *Ready) bool {
	if d == nil {
		return false
	}
	s, m := d.s, n.m
	if d.nodes[m] == nil {
		d.nodes[m] = new(slowDriver)
	}
	v := d.nodes[m]
	before, urgent := v.newest, r.Save != nil && r.Save.Sync
	if r.Save != nil {
		v.newest = r.Save
	}
	if v.backlog == nil && (!urgent || before == nil || r.Renamed || d.delay(n) == 0) {
		return false
	}
	if r.Save != nil && r.Save.Raft != nil {
		v.raft = r.Save.Raft
	}
	require.False(s.t, r.Renamed, "a driver waits for that save")
	s.recordEvents(n, r.Events)
	for _, l := range r.Log {
		s.logf("node %d: %s", n.i, l.Text)
	}
	r.Events, r.Log = nil, nil
	var heartbeats []Send
	if finish := func() { d.finish(n, m, r) }; v.backlog == nil {
		v.backlog = NewBacklog(m, n.view, before, r, finish)
	} else {
		heartbeats = v.backlog.Add(r, urgent, false, finish)
	}
	if v.due = v.due || urgent; !v.writing && v.due {
		d.write(n, v)
	}
	for _, out := range heartbeats {
		d.checkSaved(n, m, out)
		if h, _ := parseHeartbeat(out.Body[1:]); kind(out.Body[0]) == kindPong && h.saved {
			s.fatalf("node %d confirms an in-sync set during a save", n.i)
		}
		s.deliver(n, out)
	}
	d.advance(n, v)
	return true
}

func (d *slowDisks) write(n *simNode, v *slowDriver) {
	s, m, save, raft := d.s, n.m, v.newest, v.raft
	v.writing, v.due, v.raft = true, false, nil
	m.SetSaveFailing(true)
	var written func()
	written = func() {
		switch {
		case n.m != m:
		case s.now < n.paused:
			s.wait(n, written)
		case n.server != nil && n.server.impaired == hungDisk:
			s.after(50*time.Millisecond, written)
		default:
			s.save(n, &Save{Text: save.Text, Raft: raft, Sync: true})
			v.backlog.Written(save)
			if v.writing = false; v.due {
				d.write(n, v)
			}
			m.SetSaveFailing(n.unsafe || v.writing)
			d.advance(n, v)
		}
	}
	s.after(d.delay(n), written)
}

func (d *slowDisks) advance(n *simNode, v *slowDriver) {
	publish := func(view *View) {
		n.view = view
		d.s.applyView(n)
	}
	if v.backlog.Advance(publish) {
		v.backlog = nil
	}
}

func (d *slowDisks) finish(n *simNode, m *Machine, r *Ready) {
	s := d.s
	if n.unsafe {
		r.DropBinding()
	}
	if r.Lost != nil {
		s.deleted(n, r.Lost)
		s.deleteKeys(n, n.life, r.Lost)
	}
	if r.PeersChanged {
		n.peers = r.Peers
	}
	for _, out := range r.Send {
		d.checkSaved(n, m, out)
		s.deliver(n, out)
	}
	for _, b := range r.Broadcast {
		s.broadcast(n.i, b.Body)
	}
	s.driveManualFailover(n, r)
}

// checkSaved: a request for votes and a vote leave only after their epoch is on the disk.
func (d *slowDisks) checkSaved(n *simNode, m *Machine, out Send) {
	k := kind(out.Body[0])
	if k != kindAsk && k != kindVote {
		return
	}
	saved, err := ParseConf(n.disk)
	d.s.must(err)
	disk := New(m.cfg, saved, 1, 1)
	if a, _ := parseAsk(out.Body[1:]); k == kindAsk && a.epoch > disk.epochs.current {
		d.s.fatalf("node %d stands for epoch %d before it is saved", n.i, a.epoch)
	}
	if v, _ := parseVote(out.Body[1:]); k == kindVote && v.granted && v.epoch > disk.epochs.lastVote {
		d.s.fatalf("node %d votes for epoch %d before that is saved", n.i, v.epoch)
	}
}

func everyWriteTakes(d time.Duration) func(*simNode) time.Duration {
	return func(*simNode) time.Duration { return d }
}

// TestSimulationSlowDisksChaos mixes all faults with saves that take up to two node timeouts.
func TestSimulationSlowDisksChaos(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSyncSim(t, seed, 0, threeShards(1+int(seed%2))...)
		longest := []time.Duration{50 * time.Millisecond, 400 * time.Millisecond, 2 * time.Second}[seed%3]
		s.slowDown(func(*simNode) time.Duration { return time.Duration(s.rand.Int64N(int64(longest) + 1)) })
		s.loss, s.repeat = 0.05*s.rand.Float64(), 0.1*s.rand.Float64()
		for range 30 {
			s.syncTrouble()
			s.runUpTo(800 * time.Millisecond)
		}
		longest = 0
		s.repair()
	})
}

// The in-sync set changes twice on disks that take five node timeouts for a save, and every primary keeps its lease.
func TestSlowSavesKeepLeases(t *testing.T) {
	testrun.Tier2(t)
	s := newShortSim(t, 1, 1)
	s.slowDown(everyWriteTakes(5 * shortTimeout))
	p, r := s.nodes[0], s.nodes[3]
	for _, r.lagging = range []bool{true, false} {
		s.runUntil(20*time.Second, "the next set", func() bool {
			for _, n := range s.nodes[:3] {
				if !n.view.OK() || n.m.lease.published.Load() <= int64(s.now) {
					s.fatalf("node %d does not serve", n.i)
				}
			}
			return inSet(p, r) != r.lagging && !p.m.self.rec.sync.pending
		})
	}
}

// Competing candidates do not keep each other from winning. The winner serves only after it has saved its promotion.
func TestSimulationFailoverOnSlowDisks(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newShortSim(t, seed, 2)
		s.slowDown(everyWriteTakes(shortTimeout))
		s.crashWith(s.nodes[0], 0)
		s.runUntil(10*time.Second, "a promotion", func() bool { return !s.nodes[3].view.IsReplica() || !s.nodes[6].view.IsReplica() })
		for _, n := range []*simNode{s.nodes[3], s.nodes[6]} {
			saved, err := ParseConf(n.disk)
			s.must(err)
			require.True(t, n.view.IsReplica() || New(n.cfg, saved, 1, 1).self.primary())
		}
		s.awaitWrites(5 * time.Second)
	})
}

// slowPrimary is a primary with a save that does not end.
func slowPrimary(t *testing.T) (*sim, *simNode) {
	s := newShortSim(t, 1, 1)
	s.slowDown(everyWriteTakes(time.Hour))
	s.call(s.nodes[0], func(m *Machine) { m.save(true) })
	return s, s.nodes[0]
}

func TestBacklogWithholdsNewSlots(t *testing.T) {
	s, p := slowPrimary(t)
	shown := p.view
	s.call(p, func(m *Machine) { m.bind(slots.Count-1, m.self); m.dirty.view = true })
	require.Same(t, shown, p.view)
	p.m.lease.end += time.Second
	s.slow.advance(p, s.slow.nodes[p.m])
	require.EqualValues(t, p.m.lease.end, p.m.lease.published.Load(), "the slots that it serves are still its own")

	s.call(p, func(m *Machine) { m.bind(0, m.nodes[s.nodes[1].id()]); m.dirty.view = true })
	require.Same(t, shown, p.view)
	until := p.m.lease.published.Load()
	p.m.lease.end += time.Hour
	s.slow.advance(p, s.slow.nodes[p.m])
	require.Equal(t, until, p.m.lease.published.Load(), "the view in effect has a slot that is lost")
}

func TestBacklogWithholdsLongerPromise(t *testing.T) {
	s, p := slowPrimary(t)
	before := p.m.heartbeat()
	p.cfg.NodeTimeout = time.Minute
	s.call(p, func(m *Machine) { m.Configure(s.now, p.cfg); m.sawEpoch(100) })
	require.Equal(t, before.promise, p.m.heartbeat().promise)
	require.Equal(t, before.epoch, p.m.heartbeat().epoch)
}
