package cluster

import (
	"encoding/binary"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/slots"
)

// electorate makes a machine that knows the primaries 2 to 5, of which 2 has failed, and the
// replicas 7 and 8 of that one.
func electorate(own func(*Machine)) *Machine {
	m := lone(nil)
	for _, d := range []string{"2", "3", "4", "5"} {
		withPeer(m, d, func(r *Record) { r.Claims.Add(slots.Slot(d[0])) })
	}
	for _, d := range []string{"7", "8"} {
		withPeer(m, d, func(r *Record) { r.Primary = id40("2") })
	}
	own(m)
	for _, n := range m.order {
		if n != m.self {
			m.LinkUp(m.now, n.id, Boot{1, 1}, "10.0.0.1", "10.0.0.2")
		}
	}
	m.Ready()
	m.at(m.now + 2*time.Second) // no lease of 2 is left
	m.markFailed(m.nodes[id40("2")])
	return m
}

// voting is a machine that others ask for votes.
func voting() *Machine {
	return electorate(func(m *Machine) { _ = m.AddSlots(0, []slots.Range{{First: 0, Last: 9}}) })
}

// standing is a machine that has asked for the place of 2.
func standing() *Machine {
	return electorate(func(m *Machine) {
		_ = m.Replicate(0, id40("2"), true)
		m.SetData(Data{Offset: 9, Synced: true})
	})
}

func goodAsk() *ask {
	a := &ask{epoch: 200, of: failure{id40("2"), Boot{1, 1}}, claimed: 102}
	a.slots.Add('2')
	return a
}

// TestElectionMessagesAreWhole: what is cut off or too long is no message, and changes nothing.
func TestElectionMessagesAreWhole(t *testing.T) {
	for name, whole := range map[string][]byte{
		"ask":      goodAsk().append(nil),
		"vote":     (&vote{epoch: 105, current: 105, granted: true}).append(nil),
		"handover": (&manualFailoverMessage{step: stepPause, attempt: 77}).append(nil),
	} {
		for _, m := range []*Machine{voting(), standing()} {
			m.Ready()
			before := string(m.conf())
			for n := 1; n <= len(whole); n++ {
				body := whole[:n]
				if n == len(whole) {
					body = append(whole[:n:n], 0)
				}
				require.ErrorIs(t, m.Step(m.now, id40("7"), body), ErrWire, "%s of %d bytes", name, len(body))
				require.Empty(t, m.Ready().Send)
			}
			require.Equal(t, before, string(m.conf()), name)
		}
	}
}

// appendFrom packs a message for FuzzElection: sender 1 | length 2 | message.
func appendFrom(b []byte, sender byte, message []byte) []byte {
	b = append(b, sender)
	b = binary.BigEndian.AppendUint16(b, uint16(len(message)))
	return append(b, message...)
}

// FuzzElection lets members send whatever asks, votes and manual failovers they like, each twice: an
// epoch's vote goes to one node, and nobody wins without a majority.
func FuzzElection(f *testing.F) {
	a := goodAsk()
	f.Add(appendFrom(appendFrom(nil, 7, a.append(nil)), 8, a.append(nil)))
	wins := standing().epochs.current
	v := vote{epoch: wins, current: wins, granted: true}
	f.Add(appendFrom(appendFrom(appendFrom(nil, 3, v.append(nil)), 4, v.append(nil)), 5, v.append(nil)))
	f.Add(appendFrom(appendFrom(nil, 3, v.append(nil)), 7, v.append(nil)))
	a.epoch, a.forced = maxEpoch, true
	f.Add(appendFrom(appendFrom(nil, 7, a.append(nil)), 2, (&manualFailoverMessage{step: stepTake}).append(nil)))
	f.Add(appendFrom(nil, 2, (&manualFailoverMessage{stepPaused, 1, Position{7, 5}}).append(nil)))
	f.Fuzz(func(t *testing.T, script []byte) {
		voter, candidate := voting(), standing()
		given, yes := map[uint64]string{}, map[string]bool{}
		for messages := 0; len(script) >= 3 && messages < 20; messages++ {
			from := id40(string('0' + script[0]%10)) // some are non-members
			n := min(int(binary.BigEndian.Uint16(script[1:])), len(script)-3)
			body := append([]byte(nil), script[3:3+n]...)
			script = script[3+n:]
			if n == 0 {
				continue
			}
			body[0] = byte(kindAsk) + (body[0]-byte(kindAsk))%3
			if v, err := parseVote(body[1:]); err == nil && kind(body[0]) == kindVote && v.granted && v.epoch == candidate.election.epoch {
				yes[from] = true
			}
			for range 2 {
				checkVoter(t, voter, from, body, given)
				_ = candidate.Step(candidate.now, from, body)
				candidate.Ready()
				if candidate.self.primary() {
					require.GreaterOrEqual(t, len(yes), 3, "won")
					return
				}
			}
		}
		_, err := ParseConf(voter.conf())
		require.NoError(t, err)
	})
}

// checkVoter gives a message to a voter. given has whom it gave the vote of an epoch.
func checkVoter(t *testing.T, m *Machine, from string, body []byte, given map[uint64]string) {
	epoch, last := m.epochs.current, m.epochs.lastVote
	_ = m.Step(m.now+time.Millisecond, from, body)
	require.GreaterOrEqual(t, m.epochs.current, epoch)
	require.GreaterOrEqual(t, m.epochs.lastVote, last)
	require.LessOrEqual(t, m.epochs.current, epoch+maxLeap, "epochs are used up")
	r := m.Ready()
	for _, out := range r.Send {
		if kind(out.Body[0]) != kindVote {
			continue
		}
		v, err := parseVote(out.Body[1:])
		require.NoError(t, err)
		if !v.granted {
			continue
		}
		require.Contains(t, []string{"", out.To}, given[v.epoch], "two votes for epoch %d", v.epoch)
		require.True(t, given[v.epoch] != "" || r.Save != nil && r.Save.Sync, "a vote that is not on the disk")
		given[v.epoch] = out.To
	}
}
