package keyspace

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

// thirdSample is the last of three samples, with a call of between after each of the others.
func thirdSample(p *Probe, between func()) Standstill {
	for range 2 {
		p.Sample(time.Second)
		between()
	}
	return p.Sample(time.Second)
}

func TestProbeTellsAHeldSlotFromABusyOne(t *testing.T) {
	ks := newTest(t, Options{})
	p := ks.NewProbe()
	require.True(t, ks.TryLock(5))
	require.Equal(t, Standstill{Slot: 5, SlotFor: 2 * time.Second}, thirdSample(p, func() {}))
	ks.Unlock(5)
	ks.idle(t)

	require.True(t, ks.TryLock(5))
	require.Zero(t, thirdSample(p, func() {
		ks.Unlock(5)
		require.True(t, ks.TryLock(5))
	}))
}

// Batches still get a reserved slot with TryLock, which is no progress for its queue.
func TestProbeFindsAnUnusedReservation(t *testing.T) {
	ks := newTest(t, Options{})
	p, a := ks.NewProbe(), newWoken()
	require.True(t, ks.TryLock(5))
	for range lostTurns + 1 {
		require.False(t, ks.LockOrWait(5, &a.w))
		ks.Unlock(5)
		require.True(t, ks.TryLock(5))
	}
	ks.Unlock(5)
	require.Equal(t, Standstill{Slot: 5, SlotFor: 2 * time.Second}, thirdSample(p, func() {
		require.True(t, ks.TryLock(5))
		ks.Unlock(5)
	}))
	ks.CancelWait(&a.w)
	require.Zero(t, p.Sample(time.Second))
	ks.idle(t)
}

func TestProbeSeesWhoWorks(t *testing.T) {
	ks := newTest(t, Options{})
	p, x := ks.NewProbe(), ks.NewExecutor("worker")
	defer x.Close()
	x.Enter()
	defer x.Leave()
	require.True(t, thirdSample(p, x.Yield).Working)
	require.False(t, thirdSample(p, func() { x.Leave(); x.Enter() }).Working)
}

func TestProbeTimesTheGate(t *testing.T) {
	ks := newTest(t, Options{})
	p := ks.NewProbe()
	for range 2 { // each time from zero
		ks.Gate(func() {
			require.Equal(t, Standstill{GateFor: 2 * time.Second, GateRaised: true, Working: true}, thirdSample(p, func() {}))
		})
	}

	x, done := ks.NewExecutor("worker"), make(chan struct{})
	defer x.Close()
	x.Pin()
	go ks.Gate(func() { close(done) })
	poll.Until(t, ks.GateWanted)
	p = ks.NewProbe()
	require.Equal(t, Standstill{GateFor: 2 * time.Second}, thirdSample(p, func() {}))
	x.Unpin()
	<-done
}
