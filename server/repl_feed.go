package server

import (
	"errors"
	"os"
	"time"

	"clusternode/internal/osproc"
	"clusternode/replication"
)

// The writer of a replica's connection sends what the replica gets, in order: the
// head of the answer to PSYNC, a snapshot unless it can go on where it was, and the
// stream from there on, straight from the stream's blocks (repl_sender.go). A
// replica that falls behind beyond client-output-buffer-limit, or takes nothing
// for repl-timeout, is let go by its own writer; one that does not acknowledge, by
// the replicas' cron.

// syncStart is what a replica gets from one moment on.
type syncStart struct {
	head   []byte              // what comes first
	cursor *replication.Cursor // where it goes on in the stream
	body   syncBody            // nil: it has everything up to there
}

// drop is for one that nobody takes.
func (st *syncStart) drop() {
	st.cursor.Close()
	if st.body != nil {
		st.body.drop()
	}
}

// syncBody is a snapshot on its way to one replica.
type syncBody interface {
	// send sends it. It reports false if the replica did not get all of it, or
	// shall be closed.
	send(r *replica) bool
	drop()
	// asks reports whether the replica has to acknowledge that it has read the end
	// before anything may follow.
	asks() bool
}

// feed is the writer's work from the moment in which the client is a replica.
func (r *replica) feed() {
	defer r.end()
	st, ok := receive(r, r.begun)
	if !ok {
		return
	}
	if st.body != nil {
		defer st.body.drop()
	}
	goesOn := r.write(st.head)
	if goesOn && st.body != nil {
		osproc.Aside(func() { goesOn = st.body.send(r) })
	}
	if !goesOn {
		return
	}
	r.s.online(r)
	if st.body != nil {
		if st.body.asks() && !r.await(r.acks) {
			return
		}
		r.s.log.Notice("Synchronization with replica %s succeeded", r.name)
	}
	r.follow(st.cursor)
}

// online lets the replica count: its data is there, and what changes it comes.
func (s *Server) online(r *replica) {
	now := s.sinceStart()
	r.ackedAt.Store(now)
	if r.state.Swap(int32(replicaOnline)) != int32(replicaOnline) {
		s.repl.acks.join(s, r, now)
		s.countGoodReplicas()
		if s.bus != nil && s.repl.Stream.Offset() == 0 {
			s.pingReplicas() // at offset 0 a replica counts as one without data, and clients do not hear of it
		}
	}
}

// rang reports whether the connection's bell has rung.
func (r *replica) rang() bool {
	select {
	case <-r.k.bell:
		return true
	default:
		return false
	}
}

// awaitBytes waits for something to send. It reports false when the connection
// ends.
func (r *replica) awaitBytes(c *replication.Cursor) bool {
	for {
		select {
		case <-c.Ready():
			return true
		case <-r.k.bell:
			if r.gone() {
				return false
			}
		}
	}
}

// receive waits for what the replica gets next, and lets it know that it is not
// forgotten. ok is false if the connection ends before.
func receive[T any](r *replica, next <-chan T) (v T, ok bool) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case v, ok = <-next:
			return v, ok
		case <-r.k.bell:
			if r.gone() {
				return v, false
			}
		case <-tick.C:
			if !r.write([]byte("\n")) {
				return v, false
			}
		}
	}
}

// gone reports whether the connection ends. That of a replica on which a reply was
// made does: it could not tell it from what it follows.
func (r *replica) gone() bool {
	k := r.k
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.closed || k.closing || k.ended {
		return true
	}
	if k.out.size == 0 {
		return false
	}
	name := "<unknown>"
	if k.lastCmd != nil {
		name = k.lastCmd.FullName()
	}
	r.s.log.Warning("Replica generated a reply to command '%s', disconnecting it: %s", name, k.view(r.s).String())
	return true
}

// writeStep is how long a write waits before the replica's limits are looked at.
const writeStep = 100 * time.Millisecond

// write sends b. It reports false when the connection ends, or shall end because
// too much waits for the replica.
func (r *replica) write(b []byte) bool {
	if r.overLimit() {
		return false
	}
	for len(b) > 0 {
		if now := time.Now(); r.k.writeUntil.Sub(now) < writeStep/2 {
			r.k.writeUntil = now.Add(writeStep)
			_ = r.k.nc.SetWriteDeadline(r.k.writeUntil) // fails on a closed connection: so will the write
		}
		n, err := r.k.nc.Write(b)
		if n > 0 {
			r.took(n)
		}
		b = b[n:]
		switch {
		case errors.Is(err, os.ErrDeadlineExceeded):
			if r.stalled() || r.overLimit() || r.gone() {
				return false
			}
		case err != nil:
			return false
		}
	}
	return true
}

// took counts bytes that the replica, or the system for it, has taken.
func (r *replica) took(n int) {
	r.wroteAt.Store(r.s.sinceStart())
	r.s.repl.netOut.Add(int64(n))
	r.sent.Add(int64(n))
}

// stalled reports whether a replica that gets its snapshot takes nothing any more.
func (r *replica) stalled() bool {
	if r.is(replicaOnline) || r.s.sinceStart()-r.wroteAt.Load() <= r.s.repl.timeout.Load()*int64(time.Second) {
		return false
	}
	r.s.log.Warning("Disconnecting timedout replica (full sync): %s", r.name)
	return true
}

// overLimit applies client-output-buffer-limit to what is kept for the replica.
// What the backlog keeps anyway is no reason to let it go: it would come back and
// get the same bytes. One that exceeds the limit while its snapshot is on its way
// gets twice as much at its next try, so that it does not try for ever; when it has
// caught up, that is over.
func (r *replica) overLimit() bool {
	hard, soft, softFor := r.s.lim.output(outputReplica)
	if hard == 0 && soft == 0 {
		return false
	}
	lag, kept := r.lag(), r.s.repl.backlogSize.Load()
	over := hard > 0 && lag > max(hard<<r.grace, kept)
	if soft > 0 && lag > max(soft<<r.grace, kept) {
		now := max(r.s.sinceStart(), 1)
		if r.softSince == 0 {
			r.softSince = now
		}
		over = over || now-r.softSince > softFor
	} else {
		r.softSince = 0
	}
	if r.grace > 0 && r.is(replicaOnline) && (hard == 0 || lag <= hard/2) && r.softSince == 0 {
		r.grace = 0
		r.s.repl.replicas.setGrace(r.name, 0)
	}
	if over {
		if !r.is(replicaOnline) {
			r.s.repl.replicas.setGrace(r.name, min(r.grace+1, maxGrace))
		}
		r.s.counters.outputDisconnects.Add(1)
		r.k.mu.Lock()
		line := r.k.view(r.s).String()
		r.k.mu.Unlock()
		r.s.log.Warning("Client %s closed for overcoming of output buffer limits.", line)
	}
	return over
}
