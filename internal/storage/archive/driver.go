package archive

import (
	"context"
	"math"
	"sync"

	"clusternode/internal/storage/archive/format"
	"clusternode/internal/storage/archive/machine"
	"clusternode/internal/storage/archive/spool"
	"clusternode/replication"
)

// driver calls a machine, and executes its actions on a stream and a spool.
type driver struct {
	// Constant.
	stream    *replication.Stream
	queue     *spool.Queue
	seal      sealer
	committed func() int64
	other     func(machine.Action) // executes the actions that concern neither

	mu       sync.Mutex // also stops the recorder
	machine  *machine.Machine
	pinned   *replication.Cursor // or nil
	recorder *recorder           // the last that was started, or nil
	shared   sharedState
}

// sealer finishes an object.
type sealer func(b *format.Builder, name string, marks []format.Mark) ([]byte, error)

// complete adds what the driver knows to an input. The caller holds mu until it has called execute.
func (d *driver) complete(in *machine.Input) {
	in.SharedID = d.shared.id
	in.Stream.Offset, in.Stream.Committed = d.stream.Boundary(), d.committed()
	in.Stream.Backlog, in.Stream.Pinned = d.stream.HasBacklog(), d.pinned != nil && !d.pinned.Lost()
	waited, err := d.queue.State()
	in.Spool = machine.Spool{Waited: waited, Failing: err != nil}
	if d.recorder != nil {
		in.Spool.RecorderErr = d.recorder.failure()
	}
}

func (d *driver) execute() {
	for _, action := range d.machine.Actions() {
		switch a := action.(type) {
		case machine.Pin:
			cursor, _ := d.stream.CursorAt(a.Offset) // the next input reports a failure
			d.pin(cursor)
		case machine.Unpin:
			d.pin(nil)
		case machine.Start:
			d.start(a)
		case machine.Append:
			d.append(a)
		case machine.Event:
			d.recorder.add(event{Event: a})
		case machine.Abandon:
			d.recorder.cancel(context.Canceled)
		default:
			d.other(a)
		}
	}
}

func (d *driver) pin(cursor *replication.Cursor) {
	if d.pinned != nil {
		d.pinned.Close()
	}
	d.pinned = cursor
}

// cursorAt returns a lost cursor if the stream no longer has the offset.
func (d *driver) cursorAt(offset int64) *replication.Cursor {
	if c := d.pinned; c != nil && !c.Lost() && c.Offset() == offset {
		d.pinned = nil
		return c
	}
	c, ok := d.stream.CursorAt(offset)
	if !ok { // only on a replica, whose stream does not grow meanwhile
		c, _ = d.stream.CursorAt(d.stream.Offset())
		c.Part()
	}
	return c
}

func (d *driver) start(s machine.Start) {
	r := &recorder{
		mu: &d.mu, stream: d.stream, cursor: d.cursorAt(s.Offset), tail: s.Tail, queue: d.queue, seal: d.seal,
		held: s.Held, continues: s.Continues, committed: everything,
	}
	if !s.Held {
		r.committed = d.committed
		r.uploaded = func(segment format.Name) {
			d.mu.Lock()
			defer d.mu.Unlock()
			s.Branch.Uploaded(segment)
		}
	}
	r.start(d.recorder, s)
	d.recorder = r
}

// everything is the commit offset of a stream that is not waited for.
func everything() int64 { return math.MaxInt64 }

func (d *driver) append(a machine.Append) {
	command := a.Message.Command()
	end := d.stream.Append(-1, -1, command)
	if a.Message.Cut != nil && d.shared.state.UsesTenants() { // so that a segment shows whose database a FLUSHDB deletes
		d.stream.MarkSelect()
	}
	d.stream.Wake()
	if e, ok := d.machine.Appended(a, end-int64(len(command)), end); ok {
		d.recorder.add(event{e, d.shared.encoded})
	}
}

// suspend ends the recording, and returns where a later process can continue it. The caller holds mu.
func (d *driver) suspend(input func() *machine.Input) machine.Stop {
	d.machine.Close(input())
	d.execute()
	defer d.execute()
	var pinned []byte
	for d.pinned != nil && len(pinned) <= machine.MaxTail {
		b := d.pinned.Peek()
		if b == nil {
			break
		}
		pinned = append(pinned, b...)
		d.pinned.Advance(len(b))
	}
	return d.machine.Suspend(input(), pinned)
}
