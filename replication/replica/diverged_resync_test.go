package replica

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/datasafety/discard"
	"clusternode/internal/observe/health"
)

func TestResyncBackoff(t *testing.T) {
	var b resyncBackoff
	now := time.Now()
	pauses := []time.Duration{10, 20, 40, 80, 160, 320, 640, 1280, 2560}
	for i := range 100 {
		pause := time.Hour
		if i < len(pauses) {
			pause = pauses[i] * time.Second
		}
		require.True(t, b.due(now))
		b.attempted(now)
		require.False(t, b.due(now.Add(pause-1)), "attempt %d", i)
		now = now.Add(pause)
	}
	now = now.Add(time.Hour + time.Second)
	b.attempted(now)
	require.True(t, b.due(now.Add(10*time.Second)), "the series begins again")
}

func TestOnlyAFailedCommandStartsAResync(t *testing.T) {
	for cause, want := range map[string]bool{"lpush": true, health.EditedFile: false, repairCommand: false} {
		var l Link
		l.diverged.command.Store(&cause)
		require.False(t, l.resyncsItself(), "without the autopilot")
		l.resync.piloted = func() bool { return true }
		require.Equal(t, want, l.resyncsItself(), cause)
	}
}

type fixedSender discard.Sender

func (s fixedSender) Sender(time.Time) discard.Sender { return discard.Sender(s) }
func (s fixedSender) RefusesPrimary() bool            { return s.WentBack }

func TestResyncNeedsAPrimaryThatHasTheData(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, sender := range []fixedSender{
			{}, {Current: true, WentBack: true}, {Current: true, RolledBack: true}, {Current: true, Unconfirmed: true},
		} {
			require.False(t, (&Link{cluster: sender}).primaryMayReplaceData(t.Context()), "%+v", sender)
		}
		l := &Link{cluster: fixedSender{Current: true}}
		connected, disconnect := context.WithCancel(t.Context())
		require.True(t, l.primaryMayReplaceData(connected))
		disconnect()
		require.False(t, l.primaryMayReplaceData(connected))
	})
}
