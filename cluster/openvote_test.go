package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/slots"
)

// answerOf is what a machine answers a heartbeat of a peer.
func answerOf(t *testing.T, m *Machine, from string, voted bool) heartbeat {
	m.Ready()
	m.at(m.now + time.Second)
	m.nodes[id40(from)].since = 0 // it answers
	h := heartbeat{token: 1, knowledge: m.knowledge(), record: Version{Boot{1, 1}, 1}, voted: voted}
	require.NoError(t, m.Step(m.now, id40(from), h.append(nil, kindPing)))
	for _, out := range m.Ready().Send {
		if out.To == id40(from) && kind(out.Body[0]) == kindPong {
			answer, err := parseHeartbeat(out.Body[1:])
			require.NoError(t, err)
			return answer
		}
	}
	t.Fatal("no answer")
	return heartbeat{}
}

// TestOpenVote: a voter gives the primary no lease, also after a restart, before the candidate says that it has not won.
func TestOpenVote(t *testing.T) {
	m := voting()
	require.True(t, answerOf(t, m, "2", false).clear)
	m.at(m.now + time.Second)
	m.nodes[id40("7")].since = 0 // it answers
	a := goodAsk()
	a.knowledge = m.knowledge()
	require.NoError(t, m.Step(m.now, id40("7"), a.append(nil)))
	require.Contains(t, string(m.conf()), " node-votes "+id40("2")+":"+id40("7")+":200 ")
	m.at(m.now + time.Hour)
	answer := answerOf(t, m, "2", false)
	require.False(t, answer.clear)
	require.Equal(t, []string{id40("2")}, answer.contested)
	require.Equal(t, []string{id40("2")}, answerOf(t, m, "3", false).contested)

	saved, err := ParseConf(m.conf())
	require.NoError(t, err)
	again := New(m.cfg, saved, m.now, 2)
	require.True(t, again.contested(id40("2")))

	pong := func(won uint64) {
		n := m.nodes[id40("7")]
		m.LinkUp(m.now, n.id, Boot{1, 1}, "10.0.0.1", "10.0.0.2")
		n.since = 0
		m.ping(n)
		h := heartbeat{token: n.token, knowledge: m.knowledge(), voted: true, won: won}
		require.NoError(t, m.Step(m.now, n.id, h.append(nil, kindPong)))
	}
	pong(200)
	require.True(t, m.contested(id40("2")), "it has won, or may win still")
	pong(107)
	require.False(t, m.contested(id40("2")))
	require.True(t, answerOf(t, m, "2", false).clear)
}

// TestOpenVoteOfWinner: the place is that of the new primary when its record comes, and of one that was voted for later.
func TestOpenVoteOfWinner(t *testing.T) {
	for epoch, open := range map[uint64]string{205: "", 150: id40("7")} {
		m := voting()
		m.noteVote(openVote{place: id40("2"), by: id40("8"), epoch: 200})
		withPeer(m, "7", func(r *Record) {
			r.Version.Seq, r.ConfigEpoch = 2, epoch
			r.Claims.Add(slots.Slot('2'))
		})
		m.Ready()
		require.False(t, m.contested(id40("2")))
		require.Equal(t, open != "", m.contested(open))
	}
}

// TestVotesOfDisplacedVoters: who may have lost its place does not count.
func TestVotesOfDisplacedVoters(t *testing.T) {
	for _, lost := range []string{"", "4", "9"} {
		m := standing()
		for _, from := range []string{"3", "4", "5"} { // a majority of the 4
			v := vote{epoch: m.election.epoch, current: m.election.epoch, granted: true}
			if lost != "" && from == "3" {
				v.open = []openVote{{place: id40(lost), by: id40("8"), epoch: 99}}
			}
			require.NoError(t, m.Step(m.now, id40(from), v.append(nil)))
		}
		require.Equal(t, lost != "4", m.self.primary())
		require.Equal(t, lost == "9", len(m.ballots.open) == 1, "a new primary keeps the others' votes")
	}
}
