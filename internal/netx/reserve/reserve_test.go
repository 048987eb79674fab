package reserve

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestPool(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p Pool
		var refused atomic.Int32
		admitted := make(chan func(), 100)
		offer := func(count int, first string) *atomic.Value {
			sent := new(atomic.Value)
			sent.Store(first)
			for range count {
				p.Offer(Candidate{
					Intent: func() Intent { return IntentOf([]byte(sent.Load().(string))) },
					Admit:  func(release func()) { admitted <- release },
					Refuse: func() { refused.Add(1) },
				})
			}
			return sent
		}
		expect := func(refusals, held int) {
			t.Helper()
			require.EqualValues(t, refusals, refused.Swap(0))
			require.Len(t, admitted, held)
		}
		offer(50, "")
		expect(50-maxWaiting, 0)
		slow := offer(1, Marker[:2])
		offer(50, "*1\r\n")
		expect(51, 0)
		slow.Store(Marker)
		time.Sleep(2 * pollEvery)
		expect(0, 1)
		time.Sleep(patience)
		expect(maxWaiting-1, 1)

		offer(Connections, Marker+"PING")
		expect(1, Connections)
		(<-admitted)()
		offer(1, Marker)
		expect(0, Connections)

		(<-admitted)()
		offer(1, "")
		p.Close()
		offer(1, Marker)
		expect(2, Connections-1)
	})
}
