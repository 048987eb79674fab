package primary

import (
	"clusternode/replication"
	"clusternode/replication/replstate"
)

// Sync starts to serve a new replica. want is its PSYNC request, or nil after SYNC. The caller holds the gate.
func (p *Primary) Sync(r *Replica, want *replication.Request) {
	p.classify(r)
	if !r.about.RDBOnly && !r.about.Filtered() {
		r.commits = p.repl.Commits.Connect(r.about.Member)
	}
	if want != nil {
		if start, partial := p.tryPartial(r, *want); partial {
			r.give(start)
			p.addReplica(r)
			if p.online(r) {
				p.pingReplicas()
			}
			return
		}
	}
	p.syncFull.Add(1)
	p.settleExtendedWrites() // the snapshot covers them
	p.settleTypes()
	if p.ReplicaCount() == 0 {
		p.BeginBacklog()
	}
	p.addReplica(r)
	p.requestSync(r)
}

// tryPartial decides whether the replica can go on where it was, and finds what it
// lacks.
func (p *Primary) tryPartial(r *Replica, want replication.Request) (st syncStart, ok bool) {
	stream := p.repl.Stream
	d := replication.Decide(want, r.name, p.repl.Identity(), stream.Offset(), stream.Backlog())
	if d.Partial && p.missedExtendedStreamCommand(r, want.Offset-1) {
		p.log.Notice("Partial resynchronization not accepted: replica %s has missed stream commands of Redis 8.8, which it does not support", r.name)
		p.syncPartialErr.Add(1)
		return st, false
	}
	if d.Partial && p.missedType(r, want.Offset-1) {
		p.log.Notice("Partial resynchronization not accepted: replica %s has missed values of a data type that it does not support", r.name)
		p.syncPartialErr.Add(1)
		return st, false
	}
	if d.Partial {
		st.cursor, d.Partial = stream.CursorAt(d.From)
	}
	for _, l := range d.Log {
		p.logLine(l)
	}
	if !d.Partial {
		if d.Failed {
			p.syncPartialErr.Add(1)
		}
		return st, false
	}
	p.syncPartialOK.Add(1)
	st.head = []byte("+CONTINUE\r\n")
	if r.about.PSYNC2 {
		st.head = []byte("+CONTINUE " + p.repl.Identity().ID + "\r\n")
	}
	return st, true
}

// logLine logs what package replication has to say.
func (p *Primary) logLine(l replication.Line) {
	if l.Warning {
		p.log.Warning("%s", l.Text)
		return
	}
	p.log.Notice("%s", l.Text)
}

// BeginBacklog keeps what changes the data from now on, if that is not done yet.
// What was before is not known, so the history is a new one. The world is stopped.
func (p *Primary) BeginBacklog() {
	if p.repl.Stream.Backlog().On || p.repl.Replica.Load() {
		return
	}
	id := p.NewID()
	p.repl.Stream.Begin(p.backlogSize.Load())
	p.snaps.RefuseJoins() // what changed since it began is in no stream
	p.log.Notice("Replication backlog created, my new replication IDs are '%s' and '%s'", id, replication.NoID)
}

// NewID begins a history without a past. The world is stopped, or
// nothing changes the stream.
func (p *Primary) NewID() string {
	id := replstate.RandomID()
	p.repl.SetIdentity(replication.NewIdentity(id))
	p.askAnew()
	p.host.IDChanged(id, p.repl.Stream.Offset())
	return id
}

// ShiftID is for a replica that becomes a primary: its data goes its own way
// from here, but whoever followed the same primary can go on with this node. The
// world is stopped.
func (p *Primary) ShiftID(reason string) {
	r := p.repl
	now := r.Identity().Shift(replstate.RandomID(), r.Stream.Offset())
	r.SetIdentity(now)
	r.Stream.MarkSelect()
	p.askAnew()
	p.host.IDChanged(now.ID, r.Stream.Offset())
	p.watchBacklog()
	p.log.Notice("Setting secondary replication ID to %s, valid up to offset: %d. New replication ID is %s", now.ID2, now.Second, now.ID)
	p.log.Verbose("The replication ID changed because %s", reason)
}
