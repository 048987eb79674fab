package cluster

import (
	"slices"

	"clusternode/slots"
)

// Backlog lets a driver go on with the machine while a Save takes long, so that a slow disk does not look like a crash.
//
// Heartbeats and failure reports leave at once, and tell only what was saved before (see told). A view takes effect at
// once if it lets the node serve nothing new. Everything else waits for the Saves before it, and keeps its order.
type Backlog struct {
	m      *Machine
	stages []*stage
	saves  uint64
	queued int // messages in the stages

	shown    *View // in effect
	withheld *View // the newest, if it is another one
}

// stage is a series of Readys that wait for the same write.
type stage struct {
	awaits *Save // nil once it is written
	last   *Save // the last one in the series
	view   *View // the newest at its end
	finish []func()
}

const (
	// maxStages lets Saves that come faster than the disk takes them share a stage.
	maxStages = 3
	// maxQueued bounds the messages behind a disk that hangs. Later ones are lost, and the machine repeats what still matters.
	maxQueued = 1 << 14
)

// NewBacklog begins a backlog with r, whose Save is being written. shown is the view in effect, and before the Save that
// preceded that of r. finish does the rest of r, as for Add.
func NewBacklog(m *Machine, shown *View, before *Save, r *Ready, finish func()) *Backlog {
	b := &Backlog{m: m, shown: shown}
	b.tell(&before.state)
	b.take(r, true)
	b.stages[0].finish = []func(){finish}
	return b
}

// Add takes a later Ready, removes the messages that need not wait from it, and returns them. urgent means that its
// Save must be written first. finish is called in its turn, to do what is left in r besides Save and View. It is
// dropped if nothing is left, unless awaited is set.
func (b *Backlog) Add(r *Ready, urgent, awaited bool, finish func()) []Send {
	var now Ready
	r.Send = slices.DeleteFunc(r.Send, func(s Send) bool {
		passes := slices.Contains([]kind{kindPing, kindPong, kindOrigin, kindReports, kindLate, kindFail, kindShared}, kind(s.Body[0])) || measuresLag(s.Body)
		if passes || endsPause(s.Body) { // that one is sent again in its turn, behind any request for the pause
			now.Send = append(now.Send, s)
		}
		return passes
	})
	now.DropBinding()
	if b.queued >= maxQueued {
		r.Send, r.Broadcast = nil, nil
	}
	b.queued += len(r.Send) + len(r.Broadcast)
	if s := b.take(r, urgent); awaited || !r.Empty() {
		s.finish = append(s.finish, finish)
	}
	return now.Send
}

// endsPause reports whether a message lets a primary resume its writes.
func endsPause(body []byte) bool {
	return kind(body[0]) == kindManualFailover && manualFailoverStep(body[1]) == stepResume
}

// take moves the Save and the View of r into the stage that it belongs to.
func (b *Backlog) take(r *Ready, urgent bool) *stage {
	if urgent && len(b.stages) < maxStages {
		b.stages = append(b.stages, new(stage))
	}
	s := b.stages[len(b.stages)-1]
	if urgent {
		s.awaits = r.Save
	}
	if r.Save != nil {
		b.saves++
		s.last, r.Save.state.serial = r.Save, b.saves
	}
	if r.View != nil && r.View != b.shown {
		s.view, b.withheld = r.View, r.View
	}
	r.Save, r.View = nil, nil
	return s
}

// Written reports the end of the write of a Save, which covers those before it. After a failure, the driver calls
// Ready.DropBinding as usual.
func (b *Backlog) Written(save *Save) {
	for _, s := range b.stages {
		if s.awaits != nil && s.awaits.state.serial <= save.state.serial {
			s.awaits = nil
		}
	}
}

// Advance does what need not wait any longer, in place of steps 2 and 3 of Ready. Call it after NewBacklog, Add and
// Written. It reports whether the backlog has ended.
func (b *Backlog) Advance(publish func(*View)) (ended bool) {
	written := 0
	for written < len(b.stages) && b.stages[written].awaits == nil {
		written++
	}
	ended = written == len(b.stages)
	// The end of restart recovery rests on the replication ID that is being saved.
	recovering := b.m.lease.published.Load() == returning
	// Only the newest view is ever published, because the lease belongs to it.
	if v := b.withheld; v != nil && (ended || v.IsReplica() || !recovering && b.allows(v, written)) {
		b.shown, b.withheld = v, nil
		publish(v)
	}
	switch v := b.withheld; {
	case v == nil && (ended || !recovering || b.shown.IsReplica()), v != nil && !recovering && b.shown.servesWithin(v):
		b.m.Published()
	}
	if b.withheld != nil {
		return false
	}
	done := b.stages[:written]
	b.stages = b.stages[written:]
	for _, s := range done {
		b.tell(&s.last.state)
		for _, finish := range s.finish {
			finish()
		}
		b.queued = 0
	}
	if ended {
		b.tell(nil)
	}
	return ended
}

// allows reports whether a view gives the node no more than the one in effect, or that of one of the first stages.
func (b *Backlog) allows(v *View, stages int) bool {
	within := func(o *View) bool {
		return o != nil && v.servesWithin(o) && slices.Equal(v.importing, o.importing) && slices.Equal(v.migrating, o.migrating)
	}
	return within(b.shown) || slices.ContainsFunc(b.stages[:stages], func(s *stage) bool { return within(s.view) })
}

func (b *Backlog) tell(state *savedState) { b.m.saving.before, b.m.dirty.digest = state, true }

// servesWithin reports whether the node is a primary in both views, and serves no slot by v that it does not serve by o.
func (v *View) servesWithin(o *View) bool {
	if v.IsReplica() || o.IsReplica() {
		return false
	}
	more := v.served()
	more.Subtract(o.served())
	return more.Empty()
}

func (v *View) served() *slots.Set {
	set := new(slots.Set)
	for _, r := range v.nodes[v.self].ranges {
		set.AddRange(r)
	}
	if v.Held != nil {
		set.Subtract(v.Held)
	}
	return set
}
