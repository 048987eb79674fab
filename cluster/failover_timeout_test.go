package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// pausedShard has a replica that has the timeout, and lacks writes. Its primary has the default, and has paused writes.
func pausedShard(t *testing.T, timeout time.Duration) manualFailoverShard {
	h := newManualFailoverShard(t)
	h.replica.m.cfg.ManualFailoverTimeout = timeout
	h.has(h.primary, 7, 200)
	h.failover()
	h.awaitPause()
	return h
}

func TestLongManualFailoverTimeout(t *testing.T) {
	h := pausedShard(t, time.Minute)
	h.run(4 * manualFailoverTimeout)
	require.Greater(t, h.primary.held, h.now, "the primary takes writes while its replica may win")
	h.takesOverOnlyWith(7, 200)
}

func TestPauseEndsSoonAfterALongTimeout(t *testing.T) {
	h := pausedShard(t, time.Minute)
	h.crash(h.replica.i)
	h.run(time.Minute)
	require.Greater(t, h.primary.held, h.now, "a replica that is only cut off could still win")
	h.run(10 * time.Second)
	require.LessOrEqual(t, h.primary.held, h.now)
	require.Len(t, h.serving(0), 1)
}

func TestShortManualFailoverTimeout(t *testing.T) {
	h := pausedShard(t, time.Second)
	require.LessOrEqual(t, h.primary.held, h.now+2*time.Second)
	h.run(1500 * time.Millisecond)
	require.False(t, h.replica.m.failingOver())
	h.has(h.replica, 7, 200)
	h.run(5 * time.Second)
	require.Equal(t, h.primary, h.primaryOf(0))
}

// A primary of 0.5.0 pauses for 10 seconds whatever the request says, and replies with stepPaused.
func TestManualFailoverTimeoutWithOlderPrimary(t *testing.T) {
	h := newManualFailoverShard(t)
	p, r := h.primary.m, h.replica.m
	r.cfg.ManualFailoverTimeout = time.Minute
	h.has(h.primary, 7, 200)
	h.mute[[2]int{h.replica.i, h.primary.i}] = true
	h.failover()
	h.until(time.Second, "the request", func() bool { return r.failover.manual.stage == manualWaiting })
	reply := manualFailoverMessage{stepPaused, r.failover.attempt, p.data.End()}
	h.arrive(h.replica, h.replica.life, p.ID(), reply.append(nil))
	require.True(t, r.failover.manual.paused)
	require.LessOrEqual(t, r.failover.manual.until, r.now+manualFailoverTimeout)
}

func TestShortTimeoutDoesNotEndThePauseForAnotherReplica(t *testing.T) {
	h := pausedShard(t, time.Minute)
	until := h.primary.held
	h.call(h.primary, func(m *Machine) {
		m.failover.yielding.to["other"] = &Pause{Replica: "other", timeout: time.Millisecond}
		m.tickYielding()
	})
	h.run(time.Second)
	require.GreaterOrEqual(t, h.primary.held, until)
}
