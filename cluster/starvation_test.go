package cluster

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/slots"
)

// lateTick is an interval between ticks that starves a node whose timeout is a second.
const lateTick = 250 * time.Millisecond

// tickFor ticks at an interval, and returns the messages that were sent.
func tickFor(m *Machine, length, every time.Duration) (sent []Send) {
	for end := m.now + length; m.now < end; {
		m.Tick(m.now + every)
		sent = append(sent, m.Ready().Send...)
	}
	return sent
}

func countSent(sent []Send, to *node, k kind) (count int) {
	for _, s := range sent {
		if s.To == to.id && kind(s.Body[0]) == k {
			count++
		}
	}
	return count
}

// linkedVoter adds a primary with one slot, which answers nothing.
func linkedVoter(m *Machine, slot int) *node {
	id := fmt.Sprintf("%040x", slot)
	r := Record{ID: id, Shard: id, Version: Version{Boot{1, 1}, 1}, ConfigEpoch: uint64(slot)}
	r.Claims.Add(slots.Slot(slot))
	m.mergeMember(memberEntry{id, Membership{Version: 1}})
	m.mergeRecord(&r, r.Append(nil))
	n := m.nodes[id]
	m.LinkUp(m.now, n.id, Boot{1, 1}, "10.0.0.1", "10.0.0.2")
	m.Ready()
	return n
}

func TestStarvedNodeIsSlowerToSuspect(t *testing.T) {
	untilSuspected := func(before func(m *Machine), every time.Duration) time.Duration {
		m := lone(nil)
		before(m)
		n, asked := linkedVoter(m, 1), m.now
		for !n.pfail {
			tickFor(m, every, every)
		}
		return m.now - asked
	}
	const tick = 50 * time.Millisecond
	starve := func(m *Machine) { tickFor(m, time.Minute, lateTick) }
	relieve := func(m *Machine) {
		starve(m)
		tickFor(m, 2*time.Second, tick)
	}
	suspend := func(m *Machine) { m.Tick(m.now + time.Hour) }

	require.Equal(t, time.Second+tick, untilSuspected(func(*Machine) {}, tick))
	require.Equal(t, 3*time.Second+lateTick, untilSuspected(starve, lateTick))
	require.Equal(t, time.Second+tick, untilSuspected(relieve, tick))
	require.Equal(t, time.Second+tick, untilSuspected(suspend, tick))
}

func TestStarvedNodeSuspectsACrashedOneInTime(t *testing.T) {
	m := lone(nil)
	tickFor(m, time.Minute, lateTick)
	n := linkedVoter(m, 1)
	require.NoError(t, m.Step(m.now, n.id, (&heartbeat{token: n.token}).append(nil, kindPong)))
	m.LinkDown(m.now, n.id)
	tickFor(m, time.Second+2*lateTick, lateTick)
	require.True(t, n.pfail || n.fail)
}

func TestStarvationShowsInTheView(t *testing.T) {
	m := lone(nil)
	m.Tick(m.now + time.Hour)
	require.False(t, m.view().Starved(), "a suspension")
	tickFor(m, time.Second, lateTick)
	require.True(t, m.view().Starved())
	require.False(t, m.view().Condition().Starved, "not for long yet")
	tickFor(m, lastingStarvation, lateTick)
	require.True(t, m.view().Condition().Starved)
	tickFor(m, 2*time.Second, m.TickEvery())
	require.False(t, m.view().Starved() || m.view().Condition().Starved)
}

func TestPunctualNodeDoesNotBeginToWarn(t *testing.T) {
	m := lone(func(c *Config) { c.NodeTimeout = 15 * time.Second })
	tickFor(m, 15*time.Second, 5*time.Second)
	tickFor(m, lastingStarvation+time.Second, m.TickEvery())
	require.True(t, m.view().Starved(), "the debt is not paid yet")
	require.False(t, m.view().Condition().Starved)
}

// A voter refuses the lease of a node that it hears, but that does not answer. A starved one may only be behind.
func TestStarvedVoterRenewsLeases(t *testing.T) {
	m := lone(nil)
	tickFor(m, time.Minute, lateTick)
	n := linkedVoter(m, 1)
	tickFor(m, 2*time.Second, lateTick)
	require.True(t, m.clear(n, m.knowledge()))
	require.Equal(t, 900*time.Millisecond, m.heartbeat().promise.lasts())
}

func TestHeartbeatsUnderOverload(t *testing.T) {
	const timeout = 10 * time.Second
	pings := func(nodes int, before func(*Machine, *node)) int {
		m := lone(func(c *Config) { c.NodeTimeout = timeout })
		var n *node
		for slot := 1; slot < nodes; slot++ {
			n = linkedVoter(m, slot)
		}
		before(m, n)
		return countSent(tickFor(m, timeout, m.TickEvery()), n, kindPing)
	}
	starve := func(m *Machine, _ *node) { tickFor(m, 4*timeout, time.Second) }
	answerAfter := func(delay time.Duration) func(*Machine, *node) {
		return func(m *Machine, n *node) {
			tickFor(m, delay, m.TickEvery())
			h := heartbeat{token: n.token, record: m.self.rec.Version, knowledge: m.knowledge(), clear: true}
			require.NoError(t, m.Step(m.now, n.id, h.append(nil, kindPong)))
		}
	}
	require.Greater(t, pings(urgentNodes, answerAfter(0)), 10)
	require.Greater(t, pings(urgentNodes/2, starve), 10, "a small cluster")
	require.InDelta(t, 4, pings(urgentNodes, starve), 2)
	require.InDelta(t, 4, pings(urgentNodes, answerAfter(timeout/5)), 2)
}

func TestStarvedNodeCollectsItsReports(t *testing.T) {
	const timeout, suspects = 10 * time.Second, 10
	m := lone(func(c *Config) { c.NodeTimeout = timeout })
	require.NoError(t, m.AddSlots(0, ranges(t, "0")))
	const every = 500 * time.Millisecond
	tickFor(m, 4*timeout, every)
	first := linkedVoter(m, 1)
	for slot := 2; slot <= suspects; slot++ {
		tickFor(m, every, every)
		linkedVoter(m, slot)
	}
	for !first.pfail {
		tickFor(m, every, every)
	}
	require.InDelta(t, 2, countSent(tickFor(m, suspects*every, every), first, kindReports), 1)
}

func TestStarvedNodeComparesVersionsLessOften(t *testing.T) {
	m := lone(func(c *Config) { c.NodeTimeout = 10 * time.Second })
	n := linkedVoter(m, 1)
	tickFor(m, time.Minute, time.Second)
	var sent []Send
	for range 10 {
		m.compareVersions(n)
		sent = append(sent, tickFor(m, time.Second/2, time.Second/2)...)
	}
	require.Equal(t, 2, countSent(sent, n, kindSync))
}
