package archive

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"iter"
	"time"

	"clusternode/internal/appendonly"
	"clusternode/internal/storage/archive/machine"
	"clusternode/internal/sys/chans"
	"clusternode/replication"
)

// After a crash, the AOF has writes that were not uploaded. It has their marks too, so a second machine records them
// as a replica would, from a private stream. Its segments are those that the node would have written. A replica's own
// recorder completes the last one, because its primary may go on with it.

// aofTail is an *appendonly.Tail.
type aofTail interface {
	From(offset int64) iter.Seq2[appendonly.Command, error]
	Modified() time.Time
	Close()
}

// loadedAOF is what the marks of an AOF say.
type loadedAOF struct {
	tail                aofTail          // nil if it has none
	uploaded            int64            // the last announced offset
	firstMark, lastMark int64            // times
	began               map[string]int64 // for each replication ID, a time that no earlier write exceeds
	replaced            bool             // the node's data has changed without the AOF
	lastCut             []byte           // the argument of that mark; empty if its branch has ended
	lastCutOffset       int64
	wrote               bool // after the last mark
}

// scan reports whether a command is a mark.
func (l *loadedAOF) scan(c appendonly.Command) bool {
	l.wrote = true
	text, ok := pingArgument(c.Bytes)
	if !ok {
		return false
	}
	m, ok := machine.SkimMessage(text)
	if !ok {
		return false
	}
	if l.began == nil {
		l.began, l.firstMark = map[string]int64{}, m.Time
	}
	if l.began[c.ID] == 0 {
		l.began[c.ID] = m.Time
		if whole, ok := machine.ParseMessage(text); ok && whole.Cut != nil {
			l.began[c.ID] = cmp.Or(whole.Cut.ForkTime, m.Time)
			if b := &whole.Cut.Layout; b.Parent == "" && b.Restarted { // the earlier commands may have been edited
				l.uploaded = b.Fork
			}
		}
	}
	if m.Uploaded > 0 || c.Offset < l.uploaded { // the spool uploads in order, also across branches
		l.uploaded = m.Uploaded
	}
	l.lastMark, l.replaced = m.Time, l.replaced || m.Replaced
	l.wrote = false
	if m.End {
		l.lastCut = nil
	} else if machine.HasCut(text) {
		l.lastCut = append(l.lastCut[:0], text...)
		l.lastCutOffset = c.Offset
	}
	return true
}

// cut returns the last cut, or nil.
func (l *loadedAOF) cut() *machine.Cut {
	if m, ok := machine.ParseMessage(l.lastCut); ok {
		return m.Cut
	}
	return nil
}

func (l *loadedAOF) openSegment() machine.OpenSegment {
	s := machine.OpenSegment{Cut: l.cut(), CutOffset: l.lastCutOffset, LastMark: l.lastMark}
	if l.wrote {
		s.LastWrite = l.written()
	}
	return s
}

func pingArgument(command []byte) ([]byte, bool) {
	rest, ok := bytes.CutPrefix(command, []byte("*2\r\n$4\r\nPING\r\n"))
	if !ok {
		return nil, false
	}
	_, rest, _ = bytes.Cut(rest, []byte("\r\n"))
	return bytes.CutSuffix(rest, []byte("\r\n"))
}

// written is a time that no write exceeds.
func (l *loadedAOF) written() int64 {
	const fileClockLag = 10 * time.Millisecond
	return l.tail.Modified().Add(fileClockLag).UnixMilli()
}

func (l *loadedAOF) close() {
	if l.tail != nil {
		l.tail.Close()
	}
}

// resume tells the machine what the node has loaded, and closes the file when it is done with it. The caller holds mu.
func (d *driver) resume(in *machine.Input, at machine.Stop, file *loadedAOF, o machine.Options, failed func(error)) {
	var written int64
	if file.tail != nil && in.Now.Sub(time.UnixMilli(file.lastMark)) <= in.Retention { // otherwise the rest of its branch may be gone
		written = file.written()
		d.machine.LoadedCut(file.cut())
	}
	if !d.machine.Resume(in, at, written) {
		file.close()
		return
	}
	// The next recorder waits for this one. It needs no base from before the restart, so a failure does not concern it.
	r := &recorder{done: make(chan struct{})}
	r.ctx, r.cancel = context.WithCancelCause(context.Background())
	d.recorder = r
	v := &recovery{file: file, end: in.Stream.Offset}
	v.openFrom, v.leavesOpen = d.machine.Reopen(in, file.openSegment())
	go func() {
		defer close(r.done)
		defer file.close()
		v.stream, v.queue, v.seal, v.machine = replication.NewStream(), d.queue, d.seal, machine.New(o)
		v.committed, v.other = everything, func(machine.Action) {}
		if err := v.run(r.ctx); err != nil {
			failed(err)
		}
		if v.recorder != nil {
			r.safe, r.recovered = v.recorder.safe, v.last
			r.leftOpen = v.recorder.leftOpen
		}
	}()
}

// recovery records the end of an AOF.
type recovery struct {
	driver
	file   *loadedAOF
	replID string
	wrote  bool // since the last mark
	last   machine.LastWrites

	end        int64 // the offset of the loaded data
	leavesOpen bool  // the node's recorder completes the last segment
	openFrom   int64 // where that segment begins
}

func (v *recovery) decide(f func(*machine.Input)) {
	v.mu.Lock()
	defer v.mu.Unlock()
	in := &machine.Input{Stream: machine.Stream{Replica: true, ID: v.replID}}
	v.complete(in)
	f(in)
	v.execute()
}

func (v *recovery) run(ctx context.Context) error {
	v.stream.Begin(machine.MaxForkLag)
	defer v.stream.End()
	err := v.feed(ctx)
	v.decide(v.machine.Close)
	v.pin(nil)
	if v.recorder == nil {
		return err
	}
	return cmp.Or(err, v.recorder.await(ctx))
}

func (v *recovery) feed(ctx context.Context) error {
	from := v.file.uploaded
	if s, ok := v.queue.Reloaded(); ok && s.End >= v.file.firstMark && s.End <= v.file.lastMark {
		from = max(from, s.To)
	}
	if v.leavesOpen {
		from = min(from, v.openFrom)
	}
	for c, err := range v.file.tail.From(from) {
		if err != nil {
			return err
		}
		if c.ID != v.replID || c.Offset != v.stream.Offset() {
			v.interrupt(ctx, c)
		}
		text, _ := pingArgument(c.Bytes)
		if m, ok := machine.ParseMessage(text); ok {
			v.decide(func(in *machine.Input) { v.machine.Received(in, m) })
			v.wrote = false
		} else {
			v.wrote = true
		}
		v.stream.AppendRaw(c.Bytes)
		if err := v.keepPace(ctx); err != nil {
			return err
		}
	}
	if v.leavesOpen && v.stream.Offset() == v.end {
		v.decide(v.machine.LeaveOpen)
	} else {
		v.interrupt(ctx, appendonly.Command{Offset: v.stream.Offset()})
	}
	return nil
}

// interrupt ends the branch before a command that does not continue it.
func (v *recovery) interrupt(ctx context.Context, next appendonly.Command) {
	var lastWrite int64
	if v.wrote {
		lastWrite = cmp.Or(v.file.began[next.ID], v.file.written())
	}
	v.decide(func(in *machine.Input) { v.last = v.machine.Interrupted(in, lastWrite) })
	v.replID = next.ID
	if next.Offset == v.stream.Offset() {
		return
	}
	if v.recorder != nil {
		_ = v.recorder.await(ctx) // keepPace returns the error
	}
	v.stream.Reset(next.Offset)
}

// keepPace bounds the memory of the stream.
func (v *recovery) keepPace(ctx context.Context) error {
	if v.pinned != nil && v.pinned.Lag() > machine.MaxForkLag {
		v.pin(nil)
	}
	r := v.recorder
	for r != nil && !r.ended() && r.cursor.Lag() > maxLag/4 && ctx.Err() == nil {
		chans.Notify(r.wake)
		time.Sleep(time.Millisecond)
	}
	if r != nil && r.ended() && !errors.Is(context.Cause(r.ctx), context.Canceled) {
		return cmp.Or(context.Cause(r.ctx), ctx.Err())
	}
	return ctx.Err()
}
