package cluster

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/sharedstate/raftdoc"
	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

func TestVotersRefusals(t *testing.T) {
	s := withWitness.build(t, 1, 3, false)
	primary, replica, witness := s.nodes[0].m, s.nodes[1].m, s.nodes[2].m
	require.Equal(t, errVotersCount, primary.SetVoters(s.now, 4))
	require.EqualError(t, primary.SetVoters(s.now, 5), "ERR 5 voters need 5 nodes, but the cluster has 3")
	require.Equal(t, errVotersSpare, primary.RemoveVoter(s.now, replica.ID()))
	require.Equal(t, unknownNode(goldenA), primary.RemoveVoter(s.now, goldenA))
	require.Equal(t, errForgetVoter, primary.Forget(s.now, witness.ID()))
	require.Equal(t, errResetVoter, witness.Reset(s.now, ResetRequest{Hard: true, Empty: true}))

	s.nodes[1].m.members[replica.ID()] = Membership{Version: 2, Forgotten: true}
	require.Equal(t, errVotersLeft, replica.ForceVoters(s.now))

	var set slots.Set
	set.Add(1)
	s.must(witness.DelSlots(s.now, []slots.Range{slots.One(2)}))
	for name, err := range map[string]error{
		"ADDSLOTS":     witness.AddSlots(s.now, []slots.Range{slots.One(2)}),
		"REPLICATE":    witness.Replicate(s.now, primary.ID(), true),
		"as a primary": replica.Replicate(s.now, witness.ID(), true),
		"IMPORTING":    witness.SetSlotImporting(s.now, 1, primary.ID(), 0),
		"MIGRATING":    primary.SetSlotMigrating(s.now, 1, witness.ID()),
		"NODE":         primary.SetSlotNode(s.now, 1, witness.ID(), 0),
		"import":       witness.Import(s.now, primary.ID(), &set),
		"export":       primary.CanGive(s.now, witness.ID(), &set),
	} {
		require.Equal(t, errWitness, err, name)
	}
	for i, want := range []string{"has slots", "is a replica", ""} {
		saved, err := ParseConf(s.nodes[i].m.conf())
		require.NoError(t, err)
		if err := saved.CheckWitness(); want == "" {
			require.NoError(t, err)
		} else {
			require.ErrorContains(t, err, want)
		}
	}
}

// After SET 0 the files are those of older releases, and the directive does not start the mode again.
func TestVotersOffAllowsDowngrade(t *testing.T) {
	s := oneShard.build(t, 1, 3, false)
	require.Contains(t, string(s.nodes[1].disk), " node-format 2 ")
	s.must(s.complete(s.nodes[1], func(m *Machine) error { return m.SetVoters(s.now, 0) }))
	s.awaitVoters(0)
	for _, n := range s.nodes {
		s.crash(n.i)
		s.start(n.i)
	}
	s.run(5 * time.Second)
	for _, n := range s.nodes {
		require.Contains(t, string(n.disk), " node-format 1 ")
		require.Equal(t, n.m.recordKnowledge(), n.m.knowledge())
		require.Equal(t, "off", n.view.Voters().State)
	}
	s.settle()
}

func TestRaftFileErrors(t *testing.T) {
	s := oneShard.build(t, 1, 3, false)
	n := s.nodes[2]
	s.run(2 * floorDelay)
	oldConf, oldRaft := n.disk, n.raft
	s.must(s.failover(s.nodes[1], FailoverAgreed))
	s.run(2 * floorDelay)
	flipped := slices.Clone(n.raft)
	flipped[len(flipped)/2] ^= 1
	for _, c := range []struct {
		conf, raft []byte
		want       string
	}{
		{n.disk, nil, "missing"},
		{n.disk, []byte{}, "corrupt"},
		{n.disk, flipped, "corrupt"},
		{n.disk, n.raft[:len(n.raft)-1], "corrupt"},
		{n.disk, s.nodes[0].raft, "belongs to node " + s.nodes[0].id()},
		{n.disk, oldRaft, "the Raft file is older"},
		{oldConf, n.raft, "the cluster configuration file is older"},
	} {
		saved, err := ParseConf(c.conf)
		require.NoError(t, err)
		err = saved.LoadRaft(c.raft, c.raft != nil)
		require.ErrorContains(t, err, c.want)
		require.ErrorContains(t, err, "rejoin with a new ID")
	}
}

// A voter that starts from old copies of both files stops voting, and another node takes its vote.
func TestRestoredVoterAbstains(t *testing.T) {
	s := largeShard.build(t, 1, 3, false)
	voters, _ := s.fixedVoters()
	n := voters[slices.IndexFunc(voters, func(n *simNode) bool { return n.cfg.Witness && !n.m.voters.leads() })]
	conf, raft := n.disk, n.raft
	for range 2 {
		s.crash(n.i)
		s.start(n.i)
		s.settle()
	}
	s.crash(n.i)
	n.disk, n.raft, n.copied = conf, raft, true
	clear(n.boots)
	seat := s.raftLeader().m.doc.voters.raftID(n.id())
	s.start(n.i)
	s.runUntil(5*time.Second, "the voter abstains", func() bool { return n.m.self.rec.abstains })
	s.until(10*time.Second, "its replacement", func() bool { return s.nodes[0].m.doc.group().raftID(n.id()) != seat })
	s.recover()
}

func TestChooseVoters(t *testing.T) {
	for _, c := range []struct{ zones, hosts, current, want string }{
		{"aaabbc", "uvwxyz", "", "035"},
		{"aaaaaa", "xxxyyz", "", "035"},
		{"aaabbc", "uvwxyz", "245", "245"},
		{"aaabbc", "uvwxyz", "015", "135"},
		{"aaabbb", "uvwxyz", "012", "123"},
	} {
		m := lone(nil)
		m.members[m.ID()] = Membership{Version: 2, Forgotten: true} // so that it is not chosen
		id := func(digit rune) string { return id40(string('1' + digit - '0')) }
		for i := range c.zones {
			withPeer(m, fmt.Sprint(i+1), func(r *Record) { r.Zone, r.Host, r.Capabilities = c.zones[i:i+1], c.hosts[i:i+1], CapVoters }).link = true
		}
		clear(m.ends)
		for i, digit := range c.current {
			m.doc.phase, m.doc.voters = phaseOn, append(m.doc.voters, seat{uint64(i + 1), id(digit)})
		}
		var want []string
		for _, digit := range c.want {
			want = append(want, id(digit))
		}
		require.ElementsMatch(t, want, m.voters.chooseVoters(3, nil), "%+v", c)
	}
}

func TestElectionPrefersZoneWithFewerPrimaries(t *testing.T) {
	m := lone(func(c *Config) { c.Zone = "a" })
	withPeer(m, "1", func(r *Record) { r.Zone = "a"; r.Claims.Add(1) })
	withPeer(m, "2", func(r *Record) { r.Zone = "b"; r.Claims.Add(2) })
	withPeer(m, "3", func(r *Record) { r.Zone = "b"; r.Claims.Add(3) })
	p := withPeer(m, "5", func(r *Record) { r.Zone = "c"; r.Claims.Add(4) })
	crowded := withPeer(m, "4", func(r *Record) { r.Zone, r.Primary = "b", p.id })
	empty := withPeer(m, "f", func(r *Record) { r.Zone, r.Primary = "c", p.id })
	m.data, m.files.live = Data{}, true
	m.Ready()
	m.self.rec.Primary = p.id
	require.Equal(t, []string{empty.id, m.self.id, crowded.id}, m.electionOrder(p).Candidates)
	crowded.pulse.offset.Store(1)
	require.Equal(t, crowded.id, m.electionOrder(p).Successor(), "more data goes first")
}

// heartbeatBytes is what a primary among 1,000 sends per second at the default timeout. Every peer asks as often as it is asked.
func heartbeatBytes(t *testing.T, fixedVoters bool) int {
	m := many(1000)
	m.bind(0, m.self)
	if fixedVoters {
		d := document{gen: generation{1, 1}, phase: phaseOn, wanted: 3, at: raftdoc.Position{Index: 1, Term: 1}}
		for i, n := range m.order[:3] {
			d.voters = append(d.voters, seat{uint64(i + 1), n.id})
		}
		m.voters.adopt(d)
	}
	bytes, duration := 0, 3*time.Second
	if fixedVoters {
		duration = 300 * time.Second // longer than a rotation
	}
	start := m.now + 2*time.Second
	for now := m.now; now < start+duration; now += 100 * time.Millisecond {
		m.Tick(now)
		for _, s := range m.Ready().Send {
			if now >= start {
				bytes += len(s.Body)
			}
			if kind(s.Body[0]) == kindPing {
				h := heartbeat{token: m.nodes[s.To].token, knowledge: m.knowledge(), record: m.self.rec.Version, clear: true, promise: m.cfg.promise()}
				require.NoError(t, m.Step(now, s.To, h.append(nil, kindPong)))
				h.record = m.nodes[s.To].rec.Version
				require.NoError(t, m.Step(now, s.To, h.append(nil, kindPing)))
			}
		}
	}
	require.True(t, m.leased())
	return bytes / int(duration.Seconds())
}

func TestHeartbeatTraffic(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	fixed, primaries := heartbeatBytes(t, true), heartbeatBytes(t, false)
	t.Logf("%d B/s with fixed voters, %d B/s with voting primaries", fixed, primaries)
	require.Less(t, fixed, 5<<10)
	require.Greater(t, primaries, 50<<10)
}

func TestVoterLostDuringTheStartCanBeForgotten(t *testing.T) {
	s := newSyncSim(t, 1, 0, []int{0, 1, 2, 3})
	first := s.nodes[0]
	s.beginSet(first, 3)
	s.runUntil(5*time.Second, "the start", first.m.doc.active)
	voters, _ := s.fixedVoters()
	lost := voters[len(voters)-1]
	id := lost.id()
	s.crash(lost.i)
	s.run(3 * time.Second)
	require.Contains(t, first.view.Voters().WaitsFor, "CLUSTER FORGET")
	s.call(first, func(m *Machine) { s.must(m.Forget(s.now, id)) })
	s.until(20*time.Second, "three voters", func() bool { return first.m.doc.phase == phaseOn && first.view.Voters().Reachable == 3 })
}

// Release 0.3.0 must encode a document to the bytes that it has read, so additions go at the end.
func TestFillingOnlyExtendsTheDocument(t *testing.T) {
	s := newPilotSim(t, 1, 1, 1, "abc")
	s.awaitGoal(pilotSize{1, 1}, false)
	d := s.nodes[0].m.doc
	before := d.append(nil)
	d.pilot.filling = true
	require.Equal(t, append(before, fillingMark...), d.append(nil))
	parsed, err := parseDocument(d.append(nil))
	require.NoError(t, err)
	require.True(t, parsed.pilot.filling)
	require.Empty(t, parsed.unknown)

	before, d.pilot.former = d.append(nil), formerAddresses{7}
	require.Equal(t, append(before, "A\x01\x00\x00\x00\x00\x00\x00\x00\x07"...), d.append(nil))
	parsed, err = parseDocument(d.append(nil))
	require.NoError(t, err)
	require.Equal(t, d.pilot.former, parsed.pilot.former)
}
