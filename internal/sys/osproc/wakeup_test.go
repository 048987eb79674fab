package osproc

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAlignedTimersShareWakeupsAndKeepTheirRate(t *testing.T) {
	defer wakeupOrigin.Store(nil)
	synctest.Test(t, func(t *testing.T) {
		for _, period := range []time.Duration{WakeupPeriod, time.Second} {
			for phase := time.Duration(0); phase < 2*WakeupPeriod; phase += 5 * time.Millisecond {
				origin := time.Now()
				ShareWakeups(origin)
				time.Sleep(phase)
				delay := Aligned(period)
				require.LessOrEqual(t, (delay - period).Abs(), WakeupPeriod/2)
				time.Sleep(delay)
				require.Zero(t, time.Since(origin)%WakeupPeriod)

				const work = 3 * time.Millisecond
				time.Sleep(work)
				require.Equal(t, period-work, Aligned(period))
			}
		}
	})
}

func TestAlignedKeepsPeriodsThatCannotShare(t *testing.T) {
	defer wakeupOrigin.Store(nil)
	require.Equal(t, time.Second, Aligned(time.Second), "there are no shared wakeups")
	ShareWakeups(time.Now().Add(-30 * time.Millisecond))
	for _, period := range []time.Duration{5 * time.Millisecond, 250 * time.Millisecond} {
		require.Equal(t, period, Aligned(period))
	}
}
