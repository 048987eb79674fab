package commit

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func waitingFor(replicas ...string) Rule {
	return Rule{Primary: true, Synchronous: true, Replicas: replicas}
}

func TestOffsetIsTheLowestAcknowledgement(t *testing.T) {
	end := int64(100)
	tr := NewTracker(func() int64 { return end })
	require.Nil(t, tr.Connect("a"), "a replica has no members")
	elected := waitingFor("a", "b")
	elected.Unconfirmed = true
	tr.Apply(elected, false)
	a, b := tr.Connect("a"), tr.Connect("b")
	require.False(t, a.Acknowledge(100) || b.Acknowledge(90))
	require.EqualValues(t, Unknown, tr.Offset())
	tr.Apply(waitingFor("a", "b"), false)
	require.EqualValues(t, 90, tr.Offset())
	require.False(t, b.Acknowledge(101), "beyond the stream")

	again := tr.Connect("b")
	b.Close()
	require.False(t, b.Acknowledge(100) || again.Acknowledge(50))
	require.EqualValues(t, 90, tr.Offset(), "it never decreases")
	require.True(t, again.Acknowledge(100))
	tr.Apply(waitingFor(), false)
	require.EqualValues(t, All, tr.Offset())
}

func TestWritesDoNotWaitForAResignedReplica(t *testing.T) {
	end := int64(100)
	tr := NewTracker(func() int64 { return end })
	tr.Apply(waitingFor("a", "b"), false)
	replaced, a, b := tr.Connect("a"), tr.Connect("a"), tr.Connect("b")
	b.Acknowledge(90)
	require.False(t, replaced.Resign())
	require.True(t, a.Resign())
	a.Close()
	require.EqualValues(t, 90, tr.Offset())
	require.True(t, b.Resign())
	require.EqualValues(t, All, tr.Offset())

	end = 200
	tr.Apply(waitingFor("a", "b", "c"), false)
	end = 300
	require.EqualValues(t, 200, tr.Offset(), "later writes wait for a new member")
	require.True(t, tr.Connect("c").Acknowledge(300))
}

func TestUnreadReplicaIsNotSilent(t *testing.T) {
	tr := NewTracker(func() int64 { return 100 })
	tr.Apply(waitingFor("a"), false)
	a := tr.Connect("a")
	a.Acknowledge(100)
	tr.Progress(KeepAlive)
	a.SetUnread(true)
	require.Zero(t, tr.Progress(2 * KeepAlive)[0].Silent)
	a.SetUnread(false)
	require.Equal(t, KeepAlive, tr.Progress(3 * KeepAlive)[0].Silent)
}

func TestReplicaCatchesUpWithEarlierWrites(t *testing.T) {
	end := int64(100)
	tr := NewTracker(func() int64 { return end })
	tr.Apply(waitingFor(), false)
	a := tr.Connect("a")
	a.Acknowledge(100)
	require.Equal(t, []Progress{{Name: "a", Online: true}}, tr.Progress(time.Second))
	end = 200
	tr.Apply(waitingFor("a"), false)
	require.EqualValues(t, 200, tr.Offset())
	end = 300
	tr.Progress(2 * time.Second)
	require.Equal(t, []Progress{{Name: "a", Online: true, Stalled: time.Second, Silent: 2 * KeepAlive}},
		tr.Progress(3*time.Second))
	a.Acknowledge(300)
	require.Equal(t, []Progress{{Name: "a", Online: true, CaughtUp: true}}, tr.Progress(4*time.Second))
	a.Close()
	require.Equal(t, []Progress{{Name: "a", Stalled: time.Second}}, tr.Progress(5*time.Second))
}

func TestReplicaCatchesUpWhileItGains(t *testing.T) {
	const mib = 1 << 20
	end, now := int64(100*mib), time.Second
	tr := NewTracker(func() int64 { return end })
	tr.Apply(waitingFor(), false)
	link := tr.Connect("a")
	tr.Progress(now)
	// lap acknowledges the previous end of the stream, which has grown meanwhile.
	lap := func(written int64) bool {
		link.Acknowledge(end)
		end += written
		now += time.Second
		return tr.Progress(now)[0].CatchingUp
	}
	require.True(t, lap(1000*mib), "it has loaded its snapshot")
	require.True(t, lap(100*mib), "it gains")
	require.False(t, lap(mib), "it is nearly current")
	require.True(t, lap(50*mib), "it was held up once")
	require.False(t, lap(60*mib), "it needs slower writes")
	link = tr.Connect("a")
	require.True(t, lap(1000*mib), "it has started over")

	link.Acknowledge(end - 970*mib)
	end += 50 * mib
	slow := tr.Progress(now + time.Second)[0]
	require.False(t, slow.CatchingUp, "a slow replica is recognized before its lag has grown much")
	require.Equal(t, 34*time.Second, slow.Backlog, "1020 MiB at 30 MiB/s")
	link.Acknowledge(end)
	require.Zero(t, tr.Progress(now + 2*time.Second)[0].Backlog)
}

func TestDemotionIsALossUnlessDrained(t *testing.T) {
	for _, c := range []struct {
		acked  int64
		paused bool
		losses uint32
	}{{100, true, 0}, {100, false, 1}, {99, true, 1}} {
		tr := NewTracker(func() int64 { return 100 })
		tr.Apply(waitingFor("a"), false)
		tr.Connect("a").Acknowledge(c.acked)
		tr.Apply(Rule{}, c.paused)
		require.Equal(t, c.losses, tr.Losses(), c)
		require.False(t, tr.Synchronous())
	}
}

func TestLastWrite(t *testing.T) {
	tr := NewTracker(func() int64 { return 10 })
	tr.Apply(waitingFor("a"), false)
	tr.Wrote(7, 30)
	require.EqualValues(t, 10, tr.LastWrite(6))
	tr.WroteAll(20)
	tr.WroteAll(15)
	require.EqualValues(t, 20, tr.LastWrite(6))
	require.EqualValues(t, 30, tr.LastWrite(7))
}

func TestNoReplicaCatchesUpAtOffsetZero(t *testing.T) {
	tr := NewTracker(func() int64 { return 0 })
	tr.Apply(waitingFor("a"), false)
	tr.Connect("a").Acknowledge(0)
	require.Equal(t, []Progress{{Name: "a", Online: true}}, tr.Progress(time.Second))
}

func TestReadsWhileWritesAreRefused(t *testing.T) {
	end := int64(100)
	tr := NewTracker(func() int64 { return end })
	rule := waitingFor("a")
	rule.Refuses = true
	tr.Apply(rule, false)
	require.False(t, tr.Readable(tr.LastWrite(1)), "a successor does not know which of its data was committed")

	tr.Apply(waitingFor("a"), false)
	end = 200
	tr.Wrote(1, 150)
	tr.Connect("a").Acknowledge(150)
	require.EqualValues(t, All, tr.LastWriteToAny())
	tr.Apply(rule, false)
	require.EqualValues(t, 150, tr.LastWriteToAny(), "without the heartbeats")
	require.True(t, tr.Readable(tr.LastWriteToAny()))

	tr.Wrote(2, 180) // it began before the refusal
	require.True(t, tr.Readable(tr.LastWrite(1)))
	require.False(t, tr.Readable(tr.LastWrite(2)) || tr.Readable(tr.LastWriteToAny()))
	tr.WroteAll(190)
	require.False(t, tr.Readable(tr.LastWrite(1)))

	rule.Unconfirmed = true
	tr.Apply(rule, false)
	require.False(t, tr.Readable(0))
}
