package server

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// reserveSlot sends a pipeline whose first command needs the slot, and lets it lose so many
// turns that the slot is reserved for it. The node has one loop.
func (n *testNode) reserveSlot(c *testClient, slot slots.Slot, pipeline ...string) {
	s, l := n.s, n.s.loops[0]
	attempts := func() int64 { return (&collector{s: s}).Totals().Parked }
	before := attempts()
	require.True(n.t, s.ks.TryLock(slot))
	var request string
	for _, line := range pipeline {
		request += encode(strings.Split(line, ",")...)
	}
	c.raw(request)
	for lost := range int64(5) {
		poll.Until(n.t, func() bool { return attempts() > before+lost })
		s.onLoop(nil, l, func() {
			s.ks.Unlock(slot)
			assert.True(n.t, s.ks.TryLock(slot))
		})
	}
	poll.Until(n.t, func() bool { return attempts() > before+5 })
}

// A batch takes its slots without using the connection's turn. Whatever the connection
// waits for next, the turn must not wait with it.
func TestParkedConnectionKeepsNoTurn(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	if !haveLoops {
		t.Skip("only event loops park connections")
	}
	for name, rest := range map[string][]string{
		"global lock":       {"MULTI", "INFO,keyspace", "EXEC"},
		"global lock alone": {"SWAPDB,1,2"},
		"another slot":      {"GET,busy"},
		"pause":             {"SET,other,v"},
		"offload":           {"DEBUG,DIGEST"},
		"blocked":           {"BLPOP,list,0"},
		"script":            {"EVAL,return 1,1,busy"},
		"wait":              {"WAIT,1,0"},
		"close":             {"QUIT"},
		"nothing":           nil,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := startNode(t, false, "--io-threads", "1")
			ks, slot, busy := n.s.ks, n.slotOf("k"), n.slotOf("busy")
			parked, other := n.dial(), n.dial()
			if name == "pause" {
				require.Equal(t, "+OK", other.do("CLIENT", "PAUSE", "3600000", "WRITE"))
			}
			n.reserveSlot(parked, slot, append([]string{"GET,k", "GET,k"}, rest...)...)

			long := ks.NewExecutor("long command")
			defer long.Close()
			long.Pin()
			defer long.Unpin()
			require.True(t, ks.TryLock(busy))
			defer ks.Unlock(busy)
			ks.Unlock(slot)
			assert.Equal(t, parked.read(), parked.read())
			assert.Equal(t, ":0", other.do("EXISTS", "k"))
		})
	}
}

// Paused commands must leave the pool's places to others, one of which may end the pause.
func TestPausedOffloadedCommandsKeepNoPlaceInThePool(t *testing.T) {
	t.Parallel()
	n := startNode(t, false)
	c := n.dial()
	require.Equal(t, "+OK", c.do("CLIENT", "PAUSE", "3600000", "WRITE"))
	var paused []*testClient
	for range maxWaiting + 1 {
		paused = append(paused, n.dial())
		paused[len(paused)-1].send("MIGRATE", "127.0.0.1", "1", "missing", "0", "1000")
	}
	poll.Until(t, func() bool { return n.s.pause.Blocked.Load() == maxWaiting+1 })
	assert.Equal(t, "+OK", c.do("CONFIG", "SET", "hz", "20"))
	require.Equal(t, "+OK", c.do("CLIENT", "UNPAUSE"))
	for _, p := range paused {
		assert.Equal(t, "+NOKEY", p.read())
	}
}
