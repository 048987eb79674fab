package raftdoc

import (
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// group has the running members by ID.
type group map[uint64]*Node

func newGroup(t *testing.T) group {
	g, first := group{}, Version{Position{1, 1}, Members{Voters: []uint64{1, 2, 3}}, []byte("first")}
	for _, id := range first.Voters {
		g[id] = Start(id, first)
	}
	g[1].Campaign()
	g.run(t, nil)
	require.True(t, g[1].CanPropose())
	return g
}

// run delivers messages until there are none, or until stop holds after a Drain.
func (g group) run(t *testing.T, stop func() bool) {
	for busy := true; busy; {
		busy = false
		for _, id := range slices.Sorted(maps.Keys(g)) {
			messages, _ := g[id].Drain()
			if require.NoError(t, g[id].Err()); stop != nil && stop() {
				return
			}
			for _, msg := range messages {
				if to := g[msg.To]; to != nil {
					require.NoError(t, to.Step(id, msg.Body))
					busy = true
				}
			}
		}
	}
}

func TestRestartedMemberCatchesUp(t *testing.T) {
	g := newGroup(t)
	state := g[3].Encode()
	delete(g, 3)
	for _, data := range []string{"second", "third"} {
		g[1].Propose([]byte(data), g[1].Applied().Members)
		g.run(t, nil)
	}
	_, err := Load(2, state)
	require.Error(t, err)
	g[3], err = Load(3, state)
	require.NoError(t, err)
	require.False(t, g[1].Current(3))
	g[1].Heartbeat()
	g.run(t, nil)
	require.Equal(t, "third", string(g[3].Applied().Data))
	require.True(t, g[1].Current(3))
}

// The outgoing voters may go before the others have heard that the joint configuration has ended.
func TestInstallEndsJointConfiguration(t *testing.T) {
	g := newGroup(t)
	for _, learners := range [][]uint64{{4}, {4, 5}} {
		g[1].Propose([]byte("learner"), Members{Voters: []uint64{1, 2, 3}, Learners: learners})
		g.run(t, nil)
		id := learners[len(learners)-1]
		g[id] = Start(id, g[1].Applied())
		g[1].Heartbeat()
		g.run(t, nil)
	}
	final := Members{Voters: []uint64{3, 4, 5}}
	g[1].Propose([]byte("joint"), Members{Voters: final.Voters, Outgoing: []uint64{1, 2, 3}})
	g.run(t, nil)
	g[1].Propose([]byte("final"), final)
	g.run(t, func() bool { return string(g[1].Applied().Data) == "final" })
	committed := g[1].Applied()
	require.Equal(t, final.Voters, committed.Voters)
	delete(g, 1)
	delete(g, 2)
	g[4].Campaign()
	g.run(t, nil)
	require.False(t, g[4].CanPropose())
	g[4].Install(committed)
	g[4].Campaign()
	g.run(t, nil)
	require.True(t, g[4].CanPropose())
	require.Equal(t, "final", string(g[5].Applied().Data))
}

func TestOutdatedStateIsAnError(t *testing.T) {
	g := newGroup(t)
	old, err := Load(2, g[2].Encode())
	require.NoError(t, err)
	g[1].Propose([]byte("second"), g[1].Applied().Members)
	g.run(t, nil)
	g[1].Heartbeat()
	messages, _ := g[1].Drain()
	require.ErrorIs(t, old.Step(3, messages[0].Body), ErrMessage)
	require.NoError(t, old.Step(1, messages[0].Body))
	require.Error(t, old.Err())
}
