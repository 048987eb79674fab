package primary

import (
	"errors"
	"os"
	"time"

	"clusternode/config"
	"clusternode/internal/netx"
	"clusternode/internal/sys/osproc"
	"clusternode/replication"
)

// The writer of a replica's connection sends what the replica gets, in order: the
// head of the answer to PSYNC, a snapshot unless it can go on where it was, and the
// stream from there on, straight from the stream's blocks (sender.go). A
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
	send(r *Replica) bool
	drop()
	// asks reports whether the replica has to acknowledge that it has read the end
	// before anything may follow.
	asks() bool
}

// Feed is the writer's work from the moment in which the client is a replica. When it
// returns, the caller closes the connection.
func (r *Replica) Feed(peer Peer) {
	defer r.End()
	r.peer, r.nc, r.bell = peer, peer.Conn(), peer.Changed()
	r.tls, _ = r.nc.(*netx.TLSConn)
	st, ok := receive(r, r.begun)
	if !ok {
		return
	}
	if st.body != nil {
		defer st.body.drop()
		defer r.abandonBuffer()
		r.keepStream(st.cursor)
	}
	goesOn := r.write(st.head)
	if goesOn && st.body != nil {
		osproc.Aside(func() { goesOn = st.body.send(r) })
	}
	if !goesOn {
		return
	}
	if r.p.online(r) {
		r.p.host.InKeyspace(r.p.pingReplicas)
	}
	if st.body != nil {
		if st.body.asks() && !r.await(r.acks) {
			return
		}
		r.p.log.Notice("Synchronization with replica %s succeeded", r.name)
	}
	if r.drainBuffer(false) {
		r.follow(st.cursor)
	}
}

// keepStream decides where the stream waits while the replica receives a snapshot.
func (r *Replica) keepStream(c *replication.Cursor) {
	switch {
	case r.about.RDBOnly: // it will never read the stream
		r.cursor.Store(nil)
		c.Close()
	case !r.old: // without acknowledgments, the end of the catch-up would be unknown
		r.catchUp.active.Store(true)
		r.startBuffer(c)
	}
}

// online lets the replica count: its data is there, and what changes it comes.
// If it reports true, the caller pings the replicas: in a cluster, a replica at
// offset 0 counts as one without data, and clients do not hear of it.
func (p *Primary) online(r *Replica) (needsPing bool) {
	now := p.sinceStart()
	r.ackedAt.Store(now)
	if r.state.Swap(int32(replicaOnline)) == int32(replicaOnline) {
		return false
	}
	p.acks.review(p, r)
	p.CountGoodReplicas()
	return p.cluster && p.repl.Stream.Offset() == 0
}

// rang reports whether the connection's bell has rung.
func (r *Replica) rang() bool {
	select {
	case <-r.bell:
		return true
	default:
		return false
	}
}

// awaitBytes waits for something to send. It reports false when the connection
// ends.
func (r *Replica) awaitBytes(c *replication.Cursor) bool {
	for {
		select {
		case <-c.Ready():
			return true
		case <-r.bell:
			if r.peer.Gone() {
				return false
			}
		}
	}
}

// receive waits for what the replica gets next, and lets it know that it is not
// forgotten. ok is false if the connection ends before.
func receive[T any](r *Replica, next <-chan T) (v T, ok bool) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case v, ok = <-next:
			return v, ok
		case <-r.bell:
			if r.peer.Gone() {
				return v, false
			}
		case <-tick.C:
			if !r.write([]byte("\n")) {
				return v, false
			}
		}
	}
}

// writeStep is how long a write waits before the replica's limits are looked at.
const writeStep = 100 * time.Millisecond

// write sends b. It reports false when the connection ends, or shall end because
// too much waits for the replica.
func (r *Replica) write(b []byte) bool {
	if r.overLimit() {
		return false
	}
	for len(b) > 0 {
		if now := time.Now(); r.writeUntil.Sub(now) < writeStep/2 {
			r.writeUntil = now.Add(writeStep)
			_ = r.nc.SetWriteDeadline(r.writeUntil) // fails on a closed connection: so will the write
		}
		n, err := r.nc.Write(b)
		if n > 0 {
			r.took(n)
		}
		b = b[n:]
		switch {
		case errors.Is(err, os.ErrDeadlineExceeded):
			if r.stalled() || r.overLimit() || r.peer.Gone() {
				return false
			}
		case err != nil:
			return false
		}
	}
	return true
}

// took counts bytes that the replica, or the system for it, has taken.
func (r *Replica) took(n int) {
	r.wroteAt.Store(r.p.sinceStart())
	r.p.netOut.Add(int64(n))
	r.sent.Add(int64(n))
}

// stalled reports whether a replica that gets its snapshot takes nothing any more.
func (r *Replica) stalled() bool {
	if r.is(replicaOnline) || r.p.sinceStart()-r.wroteAt.Load() <= r.p.timeout.Load()*int64(time.Second) {
		return false
	}
	r.p.log.Warning("Disconnecting timedout replica (full sync): %s", r.name)
	return true
}

// defaultLimit is the default of client-output-buffer-limit for replicas. Only other values count as the operator's
// choice, because the stock redis.conf and CONFIG REWRITE spell these out.
var defaultLimit = config.OutputLimit{Hard: 256 << 20, Soft: 64 << 20, SoftSeconds: 60}

// overLimit applies client-output-buffer-limit to what is kept for the replica.
// What the backlog keeps anyway is no reason to let it go: it would come back and
// get the same bytes. One that exceeds the limit while its snapshot is on its way
// gets twice as much at its next try, so that it does not try for ever; when it has
// caught up, that is over.
func (r *Replica) overLimit() bool {
	hard, soft, softFor := r.peer.OutputLimit()
	if hard == 0 && soft == 0 {
		return false
	}
	limit := config.OutputLimit{Hard: uint64(hard), Soft: uint64(soft), SoftSeconds: softFor / int64(time.Second)}
	lag, kept := r.limitedLag(limit == defaultLimit), r.p.backlogSize.Load()
	over := hard > 0 && lag > max(hard<<r.grace, kept)
	if soft > 0 && lag > max(soft<<r.grace, kept) {
		now := max(r.p.sinceStart(), 1)
		if r.softSince == 0 {
			r.softSince = now
		}
		over = over || now-r.softSince > softFor
	} else {
		r.softSince = 0
	}
	if r.grace > 0 && r.is(replicaOnline) && (hard == 0 || lag <= hard/2) && r.softSince == 0 {
		r.grace = 0
		r.p.replicas.setGrace(r.name, 0)
	}
	if over {
		if !r.is(replicaOnline) {
			r.p.replicas.setGrace(r.name, min(r.grace+1, maxGrace))
		}
		if r.catchUp.active.Load() {
			r.failSync(r.catchUp.overflowCause())
		}
		r.peer.OutputLimitExceeded()
	}
	return over
}
