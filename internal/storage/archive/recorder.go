package archive

import (
	"context"
	"errors"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/storage/archive/format"
	"clusternode/internal/storage/archive/machine"
	"clusternode/internal/storage/archive/spool"
	"clusternode/internal/sys/chans"
	"clusternode/internal/sys/osproc"
	"clusternode/replication"
)

const (
	// busyPause is the time between two reads of a fast stream, which then keeps few blocks in memory.
	busyPause = 20 * time.Millisecond
	// A stream is fast from this many bytes per segment on. It is then compressed with Snappy, which takes less CPU time.
	fastSegment = 1 << 20
	// A recorder gives up if it is behind by more than both of these, because its cursor keeps the stream in memory.
	maxLag     = 32 << 20
	maxLagTime = 5 * time.Second
)

var (
	errBehind   = errors.New("writes arrive faster than they can be compressed and stored")
	errReplaced = errors.New("the dataset was replaced")
	errNotOpen  = errors.New("the last segment of the AOF was not recorded")
)

// event is a mark for a recorder.
type event struct {
	machine.Event
	shared []byte // the encoded shared state
}

// recorder cuts one branch into segments, on its own goroutine. The first event must have a layout, unless it takes
// over an open segment.
type recorder struct {
	// Constant after start.
	stream     *replication.Stream
	cursor     *replication.Cursor
	tail       []byte // the bytes before the cursor
	queue      *spool.Queue
	seal       sealer
	held       bool // a replica uploads nothing yet
	continues  bool // it begins where the previous recorder has ended
	committed  func() int64
	uploaded   func(segment format.Name) // nil if held
	ctx        context.Context
	cancel     context.CancelCauseFunc
	wake, done chan struct{}

	copied atomic.Int64 // the offset of the last ReadOnly event that it has handled

	mu      *sync.Mutex // the driver's
	events  []event
	behind  time.Time // since when the lag exceeds maxLag without shrinking below lagThen, or zero
	lagThen int64

	// Owned by the goroutine.
	openSegment
	leftOpen  *openSegment       // by its last event, for the next recorder; usually nil
	safe      int64              // held objects up to this offset are known to be committed
	recovered machine.LastWrites // only of a recovery
}

// openSegment is the segment that a recorder is filling.
type openSegment struct {
	builder format.Builder
	layout  *format.Layout // nil before the first segment
	segment format.Name
	parts   int64
	marks   []format.Mark
	fast    bool
	flushes format.FlushDetector
	hint    format.Hint // about the previous segment
}

// start takes the previous recorder, or nil.
func (r *recorder) start(previous *recorder, s machine.Start) {
	r.ctx, r.cancel = context.WithCancelCause(context.Background())
	r.wake, r.done = make(chan struct{}, 1), make(chan struct{})
	go func() {
		defer close(r.done)
		defer r.cursor.Close()
		err := r.takeOver(previous, s)
		if previous = nil; err == nil {
			err = r.run()
		}
		if r.builder = (format.Builder{}); err != nil {
			r.cancel(err)
		}
	}()
}

// takeOver deals with the objects that the previous recorder has left held.
func (r *recorder) takeOver(previous *recorder, s machine.Start) error {
	if previous == nil {
		return nil
	}
	err := previous.await(r.ctx)
	switch {
	case errors.Is(err, spool.ErrFull) || errors.Is(err, errBehind): // its primary has them too
		r.queue.Discard(math.MaxInt64)
	case err != nil || !r.continues: // they may be the only copy of an abandoned branch
		r.queue.Release(max(previous.safe, s.Committed, previous.recovered.UploadTo(s.Layout)))
		r.queue.Discard(math.MaxInt64)
	default:
		r.safe = previous.safe
	}
	if s.Reopens && err == nil {
		if previous.leftOpen == nil {
			return errNotOpen
		}
		r.openSegment = *previous.leftOpen
	}
	if r.continues {
		return err
	}
	return nil
}

// await waits for the end of the recorder, which it cancels when ctx ends, and returns its error.
func (r *recorder) await(ctx context.Context) error {
	select {
	case <-r.done:
	case <-ctx.Done():
		r.cancel(errBehind)
		<-r.done
	}
	return context.Cause(r.ctx)
}

func (r *recorder) ended() bool { return chans.IsClosed(r.done) }

// failure returns why the recording is incomplete, or nil. Call it regularly, because it also applies maxLag. The caller holds mu.
func (r *recorder) failure() error {
	if r.ended() || r.cursor == nil { // a recovery has none
		return context.Cause(r.ctx)
	}
	switch lag := r.limit() - r.cursor.Offset(); {
	case lag <= maxLag:
		r.behind = time.Time{}
	case r.behind.IsZero() || lag < r.lagThen:
		r.behind, r.lagThen = time.Now(), lag
	case time.Since(r.behind) > maxLagTime:
		r.cancel(errBehind)
	}
	return context.Cause(r.ctx)
}

// add queues an event. The last one drops the events behind it, which are not committed. The caller holds mu.
func (r *recorder) add(e event) {
	for n := len(r.events); e.Last && n > 0 && r.events[n-1].Offset > e.Offset; n-- {
		e.Time = min(e.Time, r.events[n-1].Time)
		e.LastWrite.Time = min(e.LastWrite.Time, e.Time)
		r.events = r.events[:n-1]
		if e.End != nil {
			e.End.Release = format.Release{}
		}
	}
	r.events = append(r.events, e)
	chans.Notify(r.wake)
}

// limit is the offset up to which the recorder may read. The caller holds mu.
func (r *recorder) limit() int64 {
	if n := len(r.events); n > 0 && r.events[n-1].Last {
		return r.events[n-1].Offset
	}
	return min(r.stream.Offset(), r.committed())
}

// next takes the first event if it is committed. Otherwise it returns the limit, and whether an event waits.
func (r *recorder) next() (e *event, limit int64, waits bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	limit = r.limit()
	if len(r.events) == 0 || r.events[0].Offset > limit {
		return nil, limit, len(r.events) > 0
	}
	e, r.events = new(r.events[0]), r.events[1:]
	return e, limit, false
}

func (r *recorder) run() error {
	timer := time.NewTimer(busyPause)
	defer timer.Stop()
	for r.ctx.Err() == nil {
		e, limit, waits := r.next()
		if e != nil {
			if err := r.handle(e); err != nil || e.Last {
				return err
			}
			continue
		}
		if r.layout != nil {
			// A full resynchronization resets the stream before the last event arrives. That is no error if all was read.
			err := r.read(limit, false)
			if complete := errors.Is(err, errReplaced) && r.cursor.Offset() == r.copied.Load(); err != nil && !complete {
				return err
			}
		}
		var poll <-chan time.Time
		if waits || r.fast {
			timer.Reset(busyPause)
			poll = timer.C
		}
		select {
		case <-poll:
		case <-r.wake:
		case <-r.ctx.Done():
		}
	}
	return context.Cause(r.ctx)
}

func (r *recorder) handle(e *event) error {
	if e.ReadOnly {
		err := r.read(e.Offset, true)
		r.copied.Store(e.Offset)
		if e.Last && err == nil {
			r.leftOpen = new(r.openSegment)
		}
		return err
	}
	r.safe = max(r.safe, e.Committed)
	if e.Release > 0 {
		r.queue.Release(e.Release)
	}
	if r.layout == nil {
		if e.Last {
			return nil
		}
		if !r.held { // the predecessor's last writes are committed now
			r.queue.Release(math.MaxInt64)
		}
		r.segment = format.Name{Folder: e.Layout.Folder, Kind: format.Segment, ID: randomID()}
		err := r.beginSegment(e)
		r.segment.Offset -= int64(len(r.tail))
		r.builder.Add(r.tail, format.Zstd)
		return err
	}
	r.queue.Discard(e.Uploaded)
	for _, m := range []format.Mark{e.LastWrite, e.Mark} {
		if last := r.marks[len(r.marks)-1]; m.Offset > last.Offset || m == e.Mark {
			r.marks = append(r.marks, format.Mark{Offset: m.Offset, Time: max(m.Time, last.Time)})
		}
	}
	if e.Layout == nil && !e.Last {
		return nil
	}
	if err := r.endSegment(e.Offset); err != nil {
		return err
	}
	if e.End != nil {
		return r.putManifest(format.Name{Folder: r.layout.Folder, Kind: format.EndManifest}, e.End)
	} else if e.Last {
		return nil
	}
	return r.beginSegment(e)
}

// read compresses the stream up to an offset. Unless exact is set, it leaves the last block for later.
func (r *recorder) read(to int64, exact bool) error {
	for r.ctx.Err() == nil {
		left := to - r.cursor.Offset()
		if r.cursor.Lost() && !(exact && left == 0) {
			return errReplaced
		}
		if left <= 0 || !exact && left < format.FrameSize {
			break
		}
		if r.builder.Len() == format.PartSize {
			if err := r.putData(r.segment.Part(r.parts), nil, nil); err != nil {
				return err
			}
			r.parts++
		}
		codec := format.Zstd
		if r.fast = r.fast || to-r.segment.Offset >= fastSegment; r.fast {
			codec = format.Snappy
		}
		b := r.cursor.Peek()
		b = b[:min(int64(len(b)), left, int64(format.PartSize-r.builder.Len()))]
		r.builder.Add(b, codec)
		r.flushes.Scan(b)
		r.cursor.Advance(len(b))
		if r.cursor.Lag() < maxLag/8 { // a recorder that falls behind needs its full share of the CPU
			osproc.Yield() // an event loop may be waiting for this processor
		}
	}
	return context.Cause(r.ctx)
}

func (r *recorder) beginSegment(e *event) error {
	r.segment.Offset, r.segment.Number, r.segment.Start = r.cursor.Offset(), e.Layout.Number, e.Time
	r.parts, r.marks = 0, append(r.marks[:0], e.Mark)
	r.segment.ID = format.SegmentID(r.segment.ID, r.hint)
	r.flushes = format.FlushDetector{}
	if r.layout == nil { // the first segment begins with the tail
		r.flushes.Scan(r.tail)
	}
	if r.layout = e.Layout; e.Layout.Offset != e.Offset {
		return nil
	}
	if e.NewShared && e.shared != nil {
		r.builder.Add(e.shared, format.Zstd)
		if err := r.putData(format.Name{Folder: e.Layout.Folder, Kind: format.SharedState, ID: e.Layout.Shared}, nil, nil); err != nil {
			return err
		}
	}
	return r.putManifest(e.Layout.Name(), e.Layout)
}

func (r *recorder) endSegment(offset int64) error {
	if err := r.read(offset, true); err != nil {
		return err
	}
	if r.cursor.Offset() != offset {
		return errReplaced
	}
	name := r.segment
	name.To, name.End = offset, r.marks[len(r.marks)-1].Time
	if r.fast = name.To-name.Offset >= fastSegment; name.To == name.Offset {
		return nil
	}
	if r.flushes.Clean() && r.parts == 0 {
		name.ID = format.SegmentID(name.ID, r.hint|format.NoFlush)
	}
	r.hint = 0
	if r.flushes.Clean() && r.parts > 0 { // the parts have fixed this segment's ID
		r.hint = format.NoFlushInPrevious
	}
	if r.held {
		return r.putData(name, r.marks, nil)
	}
	return r.putData(name, r.marks, func() { r.uploaded(name) })
}

func (r *recorder) putData(name format.Name, marks []format.Mark, uploaded func()) error {
	data, err := r.seal(&r.builder, name.String(), marks)
	if err != nil {
		return err
	}
	return r.put(spool.Object{Name: name.String(), Data: data, Part: name.Kind == format.SegmentPart, Offset: r.cursor.Offset(), Uploaded: uploaded})
}

// putManifest queues an object that counts as uploaded once the following segment is.
func (r *recorder) putManifest(name format.Name, m format.Manifest) error {
	return r.put(spool.Object{Name: name.String(), Data: format.EncodeManifest(name, m), Offset: r.cursor.Offset() + 1})
}

func (r *recorder) put(o spool.Object) error {
	o.Held = r.held
	for began := time.Now(); ; {
		ctx, cancel := context.WithTimeout(r.ctx, maxLagTime/10)
		err := r.queue.Add(ctx, o)
		final := ctx.Err() != context.DeadlineExceeded || time.Since(began) >= maxLagTime
		if cancel(); err == nil || final || errors.Is(err, spool.ErrFull) && r.cursor.Lag() > maxLag {
			return err
		}
	}
}
