package machine

import (
	"bytes"
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/slots"
)

// testPrimary is a standalone server whose uploads succeed at once.
type testPrimary struct {
	*Machine
	in      Input
	started []Run
	marks   []Message
}

func newTestPrimary() *testPrimary {
	p := &testPrimary{Machine: New(Options{ReplID: "id"}), in: Input{
		Now: time.UnixMilli(1e12), Node: Node{Serving: true, Slots: *slots.Full()},
		Settings: Settings{MaxDelay: time.Second, Retention: 7 * 24 * time.Hour, BaseInterval: 24 * time.Hour, Keys: "digest"},
		Stream:   Stream{ID: "id", Backlog: true, Pinned: true, Committed: math.MaxInt64},
	}}
	for p.branch == nil {
		p.tick(0)
	}
	return p
}

func (p *testPrimary) tick(after time.Duration) {
	p.in.Now = p.in.Now.Add(after)
	p.Tick(&p.in)
	p.execute()
}

func (p *testPrimary) execute() {
	for _, action := range p.Actions() {
		switch a := action.(type) {
		case Append:
			offset := p.in.Stream.Offset
			p.in.Stream.Offset += 100
			p.Appended(a, offset, p.in.Stream.Offset)
			p.marks = append(p.marks[:0], a.Message)
			p.branch.lastUploaded.Offset, p.branch.lastUploaded.To = offset, offset
		case Run:
			p.started = append(p.started, a)
		}
	}
}

// The event of a flush has the time MarkTime, so that must restore the point before it.
func TestAFlushOfAnIdleShardIsLaterThanThePresent(t *testing.T) {
	p := newTestPrimary()
	p.tick(300 * time.Millisecond)
	p.in.Now = p.in.Now.Add(10 * time.Millisecond)
	p.Flushing(&p.in)
	p.execute()
	flushed := MarkTime(p.in.Now)
	p.in.Stream.Offset += 10
	p.in.Stream.LastWrite = flushed
	p.tick(TickInterval)
	require.Equal(t, flushed+1, p.marks[0].LastWrite.Time)
}

func TestAReplicaWithOtherDataTakesNoBase(t *testing.T) {
	replica := Stream{Replica: true}
	require.True(t, canSnapshot(&Input{Node: Node{Mismatch: true}}), "a promoted replica serves its data")
	require.True(t, canSnapshot(&Input{Stream: replica}))
	require.False(t, canSnapshot(&Input{Stream: replica, Node: Node{Diverged: true}}))
	require.False(t, canSnapshot(&Input{Stream: replica, Node: Node{Mismatch: true}}))
}

// A search of the store, or an upload, can end after RenewBase although it began before.
func TestOnlyALaterSnapshotRenewsTheBase(t *testing.T) {
	p := newTestPrimary()
	task, base := Run{Task: TakeBase, Branch: p.branch}, Base{Offset: 1, Size: 1, Keys: "digest"}

	p.RenewBase()
	p.Done(&p.in, task, Result{Base: base})
	require.Empty(t, p.branch.chain.base.Keys, "a base is still due")

	_, ok := p.BaseBegins(&p.in, task)
	require.True(t, ok)
	p.Done(&p.in, task, Result{Base: base})
	require.Equal(t, base, p.branch.chain.base)
}

// A single node draws the ID of its cluster some time after it has met another node.
func TestOnlyClusterCreateAbandonsTheLineageOfASingleNode(t *testing.T) {
	type step struct {
		alone bool
		slots int
	}
	const all, half = slots.Count, slots.Count / 2
	for name, c := range map[string]struct {
		steps []step
		keeps bool
	}{
		"cluster create":        {steps: []step{{true, all}, {true, half}, {false, half}}},
		"a quick create":        {steps: []step{{true, all}, {false, half}}},
		"an added node":         {steps: []step{{true, all}, {false, all}}, keeps: true},
		"a migration at once":   {steps: []step{{true, all}, {false, all}, {false, half}}, keeps: true},
		"without full coverage": {steps: []step{{true, half}, {false, half}}, keeps: true},
	} {
		t.Run(name, func(t *testing.T) {
			p := newTestPrimary()
			p.Machine = New(Options{Clustered: true, ReplID: "id"})
			p.in.ID = "node"
			p.in.Cluster = "node"
			p.in.ShardOf = func(slots.Slot) string { return "" }
			for i, s := range c.steps {
				p.in.Alone = s.alone
				p.in.Slots = slots.Set{}
				p.in.Slots.AddRange(slots.Range{Last: slots.Slot(s.slots - 1)})
				p.tick(TickInterval)
				for i == 0 && p.branch == nil {
					p.tick(0)
				}
				p.in.Cluster = ""
			}
			p.in.Cluster = "cluster"
			p.Tick(&p.in)
			require.Equal(t, c.keeps, p.progress.renamed == "node")
		})
	}
}

// The documented number of requests depends on these.
func TestTasksOfADay(t *testing.T) {
	p := newTestPrimary()
	day := func() map[Task]int {
		counts := map[Task]int{}
		for range 24 * 60 {
			p.tick(time.Minute)
			for len(p.started) > 0 {
				r := p.started[0]
				p.started = p.started[1:]
				counts[r.Task]++
				result := Result{StoreIDs: []string{"one"}}
				if r.Task == TakeBase {
					result.Base = Base{Offset: p.in.Stream.Offset, Time: p.in.Now.UnixMilli(), Size: 1, Keys: p.in.Keys}
				}
				p.Done(&p.in, r, result)
				p.execute()
			}
		}
		return counts
	}
	day()
	require.Equal(t, map[Task]int{Probe: 4, Audit: 24, Expire: 4, SeekBase: 1, TakeBase: 1}, day())
}

func FuzzMessage(f *testing.F) {
	argument := func(m Message) []byte { return bytes.Split(m.Command(), []byte("\r\n"))[4] }
	f.Add(argument(newTestPrimary().marks[0]))
	f.Add(argument(Message{Time: 1, Uploaded: 5, End: true, Replaced: true}))
	f.Add(argument(Message{Time: 1, End: true}))
	f.Fuzz(func(t *testing.T, text []byte) {
		SkimMessage(text)
		m, ok := ParseMessage(text)
		if !ok {
			return
		}
		again, _ := ParseMessage(argument(m))
		require.Equal(t, m.Command(), again.Command())
		skimmed, ok := SkimMessage(argument(m))
		require.True(t, ok)
		require.Equal(t, Message{Time: m.Time, Uploaded: m.Uploaded, End: m.End, Replaced: m.Replaced}, skimmed)
		require.Equal(t, m.Cut != nil, HasCut(argument(m)))
	})
}

func TestAPrimaryLeavesNoBaseToItsStandbys(t *testing.T) {
	for standbys, takes := range []bool{false, false, true} {
		p := newTestPrimary()
		p.in.Replicas, p.in.Standbys, p.started = 2, standbys, nil
		p.Done(&p.in, Run{Task: SeekBase, Branch: p.branch}, Result{})
		p.execute()
		require.Equal(t, takes, len(p.started) == 1 && p.started[0].Task == TakeBase, "%d standbys", standbys)
	}
}
