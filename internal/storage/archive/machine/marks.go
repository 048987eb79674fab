package machine

import (
	"cmp"
	"math"
	"time"

	"clusternode/internal/storage/archive/format"
	"clusternode/slots"
)

const (
	// idleFactor times archive-max-delay is the length of a segment without writes.
	idleFactor = 10
	// leaseLapse is the time without a lease after which other nodes may have served this one's slots.
	leaseLapse = time.Second
)

func (b *Branch) noteServing(in *Input) {
	lost := b.layout.Slots.Set
	lost.Subtract(&in.Slots)
	if in.Serving && lost.Empty() {
		b.servedAt = in.Now
	}
}

// timeOf returns the time for a mark. A node that may have been replaced must not claim to know its slots' later state.
func (b *Branch) timeOf(now time.Time) int64 {
	if latest := b.servedAt.Add(TickInterval); now.After(latest) {
		now = latest
	}
	return max(b.markTime, MarkTime(now))
}

// MarkTime rounds up, so that no write before a mark is later than it.
func MarkTime(t time.Time) int64 { return t.UnixMilli() + 1 }

// release is that of a layout or an end that gives up slots.
func (b *Branch) release(in *Input) (r format.Release) {
	if in.Now.Sub(b.servedAt) > leaseLapse {
		return r
	}
	r.ReleaseEpoch = in.CurrentEpoch
	for slot := range b.layout.Slots.Without(&in.Slots) {
		to := short(in.ShardOf(slot))
		if to == b.layout.Shard { // a failover, or a key-by-key migration in which it still takes writes
			return format.Release{}
		}
		if to == "" || r.ReleasedTo != "" && to != r.ReleasedTo {
			r.ReleasedTo = ""
			break
		}
		r.ReleasedTo = to
	}
	return r
}

// nextLayout returns nil if the current one still holds.
func (b *Branch) nextLayout(in *Input) *format.Layout {
	next := *b.layout
	lost, gained := next.Slots.Set, in.Slots
	lost.Subtract(&in.Slots)
	absent := *slots.Full()
	absent.Subtract(&in.Slots)
	if in.Changing != nil {
		gained.Subtract(in.Changing)
		absent.Subtract(in.Changing)
	}
	b.absent.Union(&absent)
	next.Slots.Subtract(&lost)
	if lost.Empty() && in.Serving {
		next.Slots.Union(&gained)
	}
	next.PinnedFrom, next.Shared, next.Retention = int64(in.Pinning), in.SharedID, in.Retention.Milliseconds()
	next.IdleInterval = idleFactor * in.MaxDelay.Milliseconds()
	if next == *b.layout {
		return nil
	}
	next.Number++
	added := next.Slots.Set
	added.Subtract(&b.layout.Slots.Set)
	kept := added
	kept.Subtract(&b.absent)
	next.Kept = next.Number > 0 && !added.Empty() && kept == added
	next.Time, next.Epoch, next.Release = b.timeOf(in.Now), in.Epoch, b.release(in)
	return new(next)
}

func (b *Branch) message(in *Input) Message {
	return Message{Time: b.timeOf(in.Now), Uploaded: b.chain.uploaded, Committed: min(in.Stream.Offset, in.Stream.Committed)}
}

// mark appends a mark if one is due. With force, one is, and it ends the segment.
func (m *Machine) mark(in *Input, force bool) {
	b, now := m.branch, in.Now
	b.noteServing(in)
	wrote := in.Stream.Offset != b.markEnd
	if wrote && b.dirtySince.IsZero() {
		b.dirtySince = now
	}
	next := b.nextLayout(in)
	cuts := force || next != nil || b.cutIsDue(in)
	if !cuts && (!wrote || now.Sub(b.markedAt) < TickInterval/2) {
		return
	}
	a := Append{Message: b.message(in), branch: b, first: force || next != nil}
	last := format.Mark{Offset: in.Stream.Offset, Time: max(in.Stream.LastWrite, b.markTime)}
	if wrote && last.Time < a.Message.Time {
		a.Message.LastWrite = last
	}
	a.event = Event{LastWrite: a.Message.LastWrite, NewShared: next != nil && next.Shared != b.layout.Shared}
	if cuts {
		b.layout, b.cutAt, b.dirtySince = cmp.Or(next, b.layout), now, time.Time{}
		a.event.Layout = b.layout
		a.Message.Cut = &Cut{
			Store: m.options.URL, StoreIDs: m.tasks.storeIDs, Layout: *b.layout, NewLayout: next != nil, Base: b.chain.base,
			Async: in.Stream.Committed == math.MaxInt64, ForkTime: b.forkTime,
		}
		b.forkTime = 0
		if c := a.Message.Cut; m.announced {
			c.Base, c.HiddenBase = Base{}, c.Base
		}
	}
	if a.first { // it is no restore point until a segment follows
		b.dirtySince = now
	}
	b.markTime, b.markedAt = a.Message.Time, now
	m.emit(a)
}

// Appended takes the offsets before and after the PING of a mark. It returns the event for the recorder, if there is one.
func (m *Machine) Appended(a Append, offset, end int64) (Event, bool) {
	b, e := a.branch, a.event
	if b == nil {
		return e, false
	}
	if e.Last {
		e.Offset = min(e.Offset, offset)
		e.End.Offset = e.Offset
		return e, true
	}
	e.Mark = format.Mark{Offset: offset, Time: a.Message.Time}
	if c := a.Message.Cut; c != nil {
		b.cutOffset = offset
		if c.NewLayout {
			e.Layout.Offset = offset
		}
	}
	if a.first {
		b.written = end
	} else if offset != b.markEnd {
		b.written = offset
	}
	b.markEnd = end
	return e, true
}

func (b *Branch) cutIsDue(in *Input) bool {
	delay := in.MaxDelay
	if b.dirtySince.IsZero() {
		return in.Serving && in.Now.Sub(b.cutAt) >= idleFactor*delay
	}
	// Segments are uploaded one by one, so a store that works but is slower than the delay needs longer ones.
	if !in.Spool.Failing && in.Spool.Waited > 2*delay {
		delay = min(in.Spool.Waited/2, idleFactor*delay)
	}
	return in.Now.Sub(b.dirtySince) >= delay-TickInterval*3/2 // the first write came up to a tick earlier
}

// Flushing makes a restore point just before a FLUSHALL or FLUSHDB that is not in the stream yet.
func (m *Machine) Flushing(in *Input) {
	b := m.branch
	if !m.leads() || b.markTime > MarkTime(in.Now) { // many flushes must not push the time ahead
		return
	}
	b.markedAt = time.Time{}
	m.mark(in, false)
	// The flush gets a later time than the present, also if no mark was due. It would otherwise hide this point.
	b.markTime = b.timeOf(in.Now) + 1
}

// Owns reports whether a primary's layout has a slot.
func (m *Machine) Owns(slot slots.Slot) bool { return m.leads() && m.branch.layout.Slots.Has(slot) }

// SlotLost takes a slot out of the layout, before its keys are deleted.
func (m *Machine) SlotLost(in *Input, slot slots.Slot) {
	if m.Owns(slot) {
		in.Slots.Remove(slot)
		m.mark(in, true)
	}
}

// Hurry reports whether a primary has yet to upload the stream up to an offset, and ends the open segment early for that.
func (m *Machine) Hurry(offset int64) (pending bool) {
	b := m.branch
	if !m.leads() || b.chain.uploaded >= offset {
		return false
	}
	if b.cutWanted < offset {
		b.cutWanted = offset
		m.emit(Wake{})
	}
	return true
}
