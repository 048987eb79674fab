package commit

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/sys/chans"
)

// queuingTracker has a replica that has applied 100 bytes and received 200.
func queuingTracker() (*Tracker, *Link) {
	end := int64(0)
	t := NewTracker(func() int64 { return end })
	t.Apply(Rule{Primary: true, Synchronous: true, Replicas: []string{"r"}}, false)
	l := t.Connect("r")
	end = 1 << 20
	l.Receipt(100, 200)
	return t, l
}

func TestReceiptsCommitButAreNotArchived(t *testing.T) {
	tracker, _ := queuingTracker()
	require.EqualValues(t, 200, tracker.Offset())
	require.EqualValues(t, 100, tracker.Committed())
	tracker.Apply(Rule{}, false)
	require.EqualValues(t, 100, tracker.Committed())
}

func TestOnlyAccountsThatFillTheQueueWait(t *testing.T) {
	for name, end := range map[string]func(*Tracker, *Link){
		"applied":      func(_ *Tracker, l *Link) { l.Receipt(900, 1000) },
		"disconnected": func(_ *Tracker, l *Link) { l.Close() },
		"reconnected":  func(t *Tracker, _ *Link) { t.Connect("r") },
		"removed":      func(t *Tracker, _ *Link) { t.Apply(Rule{Primary: true, Synchronous: true}, false) },
		"demoted":      func(t *Tracker, _ *Link) { t.Apply(Rule{}, false) },
	} {
		const limit = 1000
		tracker, l := queuingTracker()
		require.Nil(t, tracker.Charge(1, Cost{Bytes: 300}, 500, limit), "the queue has room")
		large := tracker.Charge(1, Cost{Bytes: 300}, 800, limit)
		slow := tracker.Charge(2, Cost{10, 2 * time.Second}, 810, limit)
		require.Nil(t, tracker.Charge(3, Cost{Bytes: 10}, 820, limit), "a neighbor")
		l.Receipt(500, 820)
		require.False(t, chans.IsClosed(large) || chans.IsClosed(slow))
		end(tracker, l)
		require.True(t, chans.IsClosed(large) && chans.IsClosed(slow), name)
		require.Empty(t, tracker.accounts, name)
	}
}

func TestSteadyWriterDoesNotWait(t *testing.T) {
	tracker, l := queuingTracker()
	for offset := int64(300); offset < 20000; offset += 100 {
		require.Nil(t, tracker.Charge(1, Cost{100, queuedTime / 10}, offset, maxQueue))
		l.Receipt(offset-200, offset)
	}
}
