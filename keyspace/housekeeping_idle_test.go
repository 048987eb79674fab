package keyspace

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/slots"
)

// lockedSet is setKey beside running housekeeping.
func (ks *Keyspace) lockedSet(t *testing.T, key string, at int64) {
	t.Helper()
	x := ks.NewExecutor("test")
	defer x.Close()
	x.Enter()
	defer x.Leave()
	s := slots.Of([]byte(key))
	x.LockSlot(s)
	defer ks.Unlock(s)
	ks.setKey(t, 0, key, at)
}

func (ks *Keyspace) startCounting(t *testing.T) (told *atomic.Int64) {
	t.Helper()
	told = new(atomic.Int64)
	ks.Start(HousekeepingOptions{Hz: 500, Expired: func(int, slots.Slot, []byte) { told.Add(1) }})
	return told
}

// TestRest: housekeeping rests unless a deadline is near.
func TestRest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ks := newTest(t, Options{})
		told := ks.startCounting(t)
		resting := func() bool {
			synctest.Wait() // a run at the same instant may set the flag and clear it again
			return ks.house.resting.Load()
		}
		for n := range int64(3) {
			poll.Until(t, resting)
			ks.lockedSet(t, "for ever", 0)
			require.True(t, resting())
			ks.lockedSet(t, "gone", unixMillis()-1)
			poll.Until(t, func() bool { return told.Load() == n+1 })
		}
		ks.lockedSet(t, "stays", unixMillis()+1_000_000)
		time.Sleep(restPeriod)
		require.True(t, resting())
		require.InDelta(t, 1_000_000, ks.AvgTTL(0), 1000)
		time.Sleep(1000*time.Second - restPeriod)
		require.EqualValues(t, 3, told.Load())
		time.Sleep(5 * time.Millisecond)
		require.EqualValues(t, 4, told.Load())
	})
}

// TestHoldExpiry: what SetActiveExpire says holds again afterwards.
func TestHoldExpiry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ks := newTest(t, Options{})
		told := ks.startCounting(t)
		ks.HoldExpiry(true)
		ks.SetActiveExpire(true)
		ks.lockedSet(t, "gone", unixMillis()-1)
		require.Never(t, func() bool { return told.Load() > 0 }, 20*time.Millisecond, time.Millisecond)
		ks.HoldExpiry(false)
		poll.Until(t, func() bool { return told.Load() == 1 })
		ks.SetActiveExpire(false)
		ks.HoldExpiry(true)
		ks.HoldExpiry(false)
		ks.lockedSet(t, "gone", unixMillis()-1)
		require.Never(t, func() bool { return told.Load() > 1 }, 20*time.Millisecond, time.Millisecond)
	})
}
