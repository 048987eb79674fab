package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/autopilot"
	"clusternode/internal/sharedstate"
	"clusternode/internal/sharedstate/raftdoc"
)

var goldenDocument = document{
	gen: generation{2, 0x1112131415161718}, version: 300, round: 7, phase: phaseChanging, wanted: 3, lastRaftID: 9,
	voters: seats{{4, goldenA}, {9, goldenB}}, outgoing: seats{{4, goldenA}}, learners: seats{{8, goldenC}},
	pilot: pilotDocument{
		on: true, formed: true, goal: goldenGoal, serial: 301, failures: 2, paused: "why", waitsFor: "what",
		step: autopilot.Step{Kind: autopilot.Migrate, Node: goldenA, Target: goldenB, Slots: goldenSlots(3, 100, 1), Reason: "because"},
	},
	shared:   sharedRef{version: 302, sum: sharedstate.Sum{1, 31: 2}, requests: []uint64{0x4142, 0x4344}},
	excluded: []string{goldenC}, unknown: []byte{0xee}, at: raftdoc.Position{Index: 400, Term: 5},
}

// checkVotersMessages is the part of TestGoldenMessages about fixed voters.
func checkVotersMessages(g *goldenMessages) {
	m := lone(nil)
	peer := withPeer(m, "2", func(*Record) {})
	m.doc, peer.link, m.dirty.digest = goldenDocument, true, false
	m.hashes.voters, m.hashes.digest, m.out = goldenKnowledge.voters, goldenKnowledge.digest, Ready{}
	m.voters.sendDocument(peer)
	checkMessage(g, "document", m.out.Send[0].Body, goldenDocument, func(b []byte) (document, error) { return parseDocument(b[12:]) })
	k := m.knowledge()
	checkMessage(g, "hash/document", (&votersMessage{version: uint64(k.voters), number: k.digest}).append(nil),
		votersMessage{version: uint64(k.voters), number: k.digest}, parseVotersMessage)

	for step, name := range map[votersStep]string{
		votersPropose: "propose", votersAccept: "accept", votersAbort: "abort", votersWantCopy: "want-copy",
		votersCopy: "copy", votersCopied: "copied", votersSet: "set", votersRemove: "remove",
	} {
		o := votersMessage{step: step, gen: goldenDocument.gen, version: 300, number: 0x2122, node: goldenA}
		if step == votersCopy {
			o.state = votersState{goldenKnowledge, 301, 299, time.Second, []openVote{{place: goldenA, by: goldenB, epoch: 0x3132}}}
		}
		checkMessage(g, "voters/"+name, o.append(nil), o, parseVotersMessage)
	}

	for step, name := range map[sharedStep]string{
		sharedRequest: "request", sharedWant: "want", sharedGive: "give", sharedMissing: "missing", sharedQuery: "query", sharedLogEnd: "log-end",
		sharedAskApplied: "ask-applied", sharedIsApplied: "applied", sharedSurvey: "survey", sharedInventory: "inventory",
	} {
		o := sharedMessage{step, goldenDocument.gen, 0x4142, 302, 7, 400, 500, sharedstate.Sum{1, 31: 2}, sharedstate.Sum{3}, []byte("piece")}
		checkMessage(g, "shared/"+name, o.append(nil), o, parseSharedMessage)
	}

	// Protocol Buffers have no canonical encoding, so the recorded request for a pre-vote only has to be understood.
	raw := goldenWire.Check(g.t, "raft", append(goldenDocument.gen.append([]byte{byte(kindRaft)}), 8, 17, 16, 9, 24, 4, 32, 6, 40, 5, 48, 0x90, 3))
	voter := raftdoc.Start(9, goldenDocument.raftVersion())
	require.NoError(g.t, voter.Step(4, raw[10:]))
	answers, _ := voter.Drain()
	require.Len(g.t, answers, 1)
	g.seen[kindRaft] = true
}

var goldenGoal = autopilot.Goal{Shards: 300, Replicas: 2, Balance: autopilot.ByLoad, Retiring: []string{"pod-7"}}

var goldenPilotMessages = map[string]pilotMessage{
	"usage":       {step: pilotUsage, used: 1 << 33, max: 1 << 34},
	"compression": {step: pilotCompression, number: 1, used: 1 << 33},
	"costs":       {step: pilotCosts, number: 1, slots: goldenSlots(3, 5, 1), costs: []int{0, 100, 3 << 30}},
	"failed":      {step: pilotFailed, number: 301, text: "why"},
	"barred":      {step: pilotBarred, number: 301},
	"scale":       {step: pilotScale, number: 300, goal: goldenGoal},
	"pause":       {step: pilotPause, number: 300, text: "why"},
}

func checkPilotMessages(g *goldenMessages) {
	for name, o := range goldenPilotMessages {
		o.gen = goldenDocument.gen
		checkMessage(g, "autopilot/"+name, o.append(nil), o, parsePilotMessage)
	}
}

func FuzzPilotMessage(f *testing.F) {
	for _, o := range goldenPilotMessages {
		f.Add(o.append(nil)[1:])
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if o, err := parsePilotMessage(b); err == nil {
			_, err := parsePilotMessage(o.append(nil)[1:])
			require.NoError(t, err)
			require.NotContains(t, o.text, "\n")
		}
	})
}

func FuzzDocument(f *testing.F) {
	f.Add(goldenDocument.append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		d, err := parseDocument(b)
		if err != nil {
			return
		}
		again, err := parseDocument(d.append(nil))
		require.NoError(t, err)
		require.Equal(t, d, again)
		require.NoError(t, raftdoc.Start(d.voters[0].raftID, d.raftVersion()).Err())
	})
}

// soleFixedVoter is a machine that is the only voter, and the files that it has written.
func soleFixedVoter() (m *Machine, conf, raft []byte) {
	m = lone(nil)
	d := document{gen: generation{1, 1}, phase: phaseOn, wanted: 3}
	m.voters.start.accepted = proposal{d.gen, m.ID()}
	m.voters.found(d, []string{m.ID()})
	save := m.Ready().Save
	return m, save.Text, save.Raft
}

// FuzzVotersMessages sends a voter what a member could, and requires files that it can start from.
func FuzzVotersMessages(f *testing.F) {
	f.Add(goldenDocument.append(append([]byte{byte(kindDocument)}, make([]byte, 12)...)))
	f.Add((&votersMessage{step: votersSet, gen: generation{1, 1}, version: 1}).append(nil))
	f.Add((&votersMessage{step: votersCopy}).append(nil))
	for step := sharedRequest; step <= sharedInventory; step++ {
		f.Add((&sharedMessage{step: step, gen: generation{1, 1}, version: 1, sum: sharedstate.Sum{1}, piece: []byte{1}}).append(nil))
	}
	f.Add(append(generation{1, 1}.append([]byte{byte(kindRaft)}), 8, 8, 16, 1, 24, 0, 32, 6, 64, 99))
	f.Fuzz(func(t *testing.T, body []byte) {
		m, conf, raft := soleFixedVoter()
		peer := withPeer(m, "2", func(*Record) {})
		for range 3 {
			_ = m.Step(m.now, peer.id, body) // malformed bytes only close the link
			m.Tick(m.now + time.Second)
			if save := m.Ready().Save; save != nil && save.Raft != nil {
				conf, raft = save.Text, save.Raft
			}
		}
		saved, err := ParseConf(conf)
		require.NoError(t, err)
		require.NoError(t, saved.LoadRaft(raft, true))
	})
}

func FuzzRaftFile(f *testing.F) {
	_, conf, raft := soleFixedVoter()
	f.Add(raft[:len(raft)-4])
	f.Fuzz(func(t *testing.T, b []byte) {
		saved, err := ParseConf(conf)
		require.NoError(t, err)
		if saved.LoadRaft(withChecksum(b), true) == nil {
			m := New(Config{NodeTimeout: time.Second}, saved, 1, 1)
			m.Tick(time.Minute)
			require.NotNil(t, m.Ready().View)
		}
	})
}
