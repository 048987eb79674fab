package snapshot

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/config"
)

func TestPacerStopsWaiting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := config.New()
		setDelay := func(micros string) {
			require.NoError(t, cfg.Set([]config.Pair{{Name: "rdb-key-save-delay", Value: micros}}, true))
		}
		var canceled atomic.Bool
		p := pacer{delay: cfg.Var("rdb-key-save-delay"), canceled: canceled.Load}
		// waited returns how long a key with a delay of a minute takes if event happens after a second.
		waited := func(event func()) time.Duration {
			setDelay("60000000")
			began := time.Now()
			time.AfterFunc(time.Second, event)
			p.wait()
			return time.Since(began)
		}
		require.Equal(t, time.Minute, waited(func() {}))
		require.InDelta(t, time.Second, waited(func() { setDelay("0") }), float64(sleepAtMost))
		require.InDelta(t, time.Second, waited(func() { canceled.Store(true) }), float64(sleepAtMost))
	})
}
