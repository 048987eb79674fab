package server

import (
	"net"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"

	"clusternode/replication"
	"clusternode/replication/failover"
)

// replica is a connection on which somebody follows this node. What it says is
// read and run like that of every client; what it gets is written by the
// connection's writer, see repl_feed.go.
type replica struct {
	s *Server
	c *conn   // the connection that asked; its letters find the way to k
	k *stream // where it goes on; set before its goroutines see it

	// Constant, from REPLCONF and PSYNC or SYNC.
	about replication.Replconf
	ip    string // where it says, or seems, to be
	name  string // for the log
	old   bool   // it sent SYNC: it acknowledges nothing

	state    atomic.Int32 // a replicaState
	acked    atomic.Int64 // offset that it has
	fsynced  atomic.Int64 // offset that its append-only file has
	ackedAt  atomic.Int64 // when it said so last, ns since s.start
	wroteAt  atomic.Int64 // when it took bytes last
	sent     atomic.Int64 // bytes written to it
	waited   atomic.Int64 // since when it waits for a snapshot
	cursor   atomic.Pointer[replication.Cursor]
	released atomic.Bool // it is not among the replicas any more

	grace     int   // how often its limit is doubled; its writer's
	softSince int64 // when it first exceeded the soft limit, ns; its writer's. 0: it does not

	begun chan syncStart // what it gets; capacity 1
	acks  chan struct{}  // capacity 1: it acknowledged something

	mu   sync.Mutex
	dead bool // guarded by mu: nobody will look into begun
}

// replicaState is how far a replica is.
type replicaState int32

const (
	replicaWaits  replicaState = iota // for its snapshot to begin
	replicaServed                     // its snapshot is written, or sent as it comes
	replicaLoads                      // the file is sent to it
	replicaOnline                     // it gets the stream
)

// word is the state as INFO calls it.
func (t replicaState) word() string {
	switch t {
	case replicaLoads:
		return "send_bulk"
	case replicaOnline:
		return "online"
	}
	return "wait_bgsave"
}

// newReplica makes the connection's client a replica.
func (s *Server) newReplica(c *conn, old bool) *replica {
	r := &replica{s: s, c: c, old: old, begun: make(chan syncStart, 1), acks: make(chan struct{}, 1)}
	if c.talk != nil {
		r.about = *c.talk
	}
	r.ip = r.about.IP
	if r.ip == "" {
		r.ip, _, _ = net.SplitHostPort(c.addr)
	}
	r.name = replicaName(r.ip, r.about.Port)
	r.grace = s.repl.replicas.graceOf(r.name)
	now := s.sinceStart()
	r.ackedAt.Store(now)
	r.wroteAt.Store(now)
	r.waited.Store(now)
	return r
}

// replicaName is what the log calls a replica.
func replicaName(ip string, port int) string {
	if port == 0 {
		return ip + ":<unknown-replica-port>"
	}
	return net.JoinHostPort(ip, strconv.Itoa(port))
}

func (r *replica) is(t replicaState) bool { return replicaState(r.state.Load()) == t }

// give hands it what it gets. It reports false if the replica has gone.
func (r *replica) give(st syncStart) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.dead {
		return false
	}
	r.cursor.Store(st.cursor)
	r.begun <- st
	return true
}

// end is for a replica whose connection has ended, or could not go on: it counts
// no more. Its writer, or who knows that there is none, calls it.
func (r *replica) end() {
	r.mu.Lock()
	r.dead = true
	select {
	case st := <-r.begun:
		st.drop()
	default:
	}
	r.mu.Unlock()
	if c := r.cursor.Load(); c != nil {
		c.Close()
	}
	r.s.forgetReplica(r)
}

// lag is how many bytes of the stream are kept for it.
func (r *replica) lag() int64 {
	if c := r.cursor.Load(); c != nil {
		return c.Lag()
	}
	return 0
}

// hangUp lets the connection end.
func (r *replica) hangUp() { r.c.outlet.post(letter{kind: letterHangUp, c: r.c}) }

// replicas are those who follow this node.
type replicas struct {
	n  atomic.Int32
	mu sync.Mutex
	// guarded by mu
	list    []*replica // in the order in which they came
	leftAt  int64      // when the last one left, ns since s.start
	working bool       // the replicas' cron runs
	// grace is how often the limits of some replicas are doubled, by name: of those
	// that exceeded them while a snapshot was on its way to them.
	grace map[string]int
}

const (
	maxGrace  = 2 // doublings
	maxGraces = 1024
)

func (t *replicas) graceOf(name string) int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.grace[name]
}

// setGrace changes how often the limit of a replica is doubled.
func (t *replicas) setGrace(name string, n int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case n == 0:
		delete(t.grace, name)
	case t.grace == nil:
		t.grace = map[string]int{name: n}
	case len(t.grace) < maxGraces:
		t.grace[name] = n
	}
}

// all returns the replicas of this moment.
func (t *replicas) all() []*replica {
	if t.n.Load() == 0 {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.list)
}

// addReplica counts it in.
func (s *Server) addReplica(r *replica) {
	t := &s.repl.replicas
	t.mu.Lock()
	t.list = append(t.list, r)
	t.n.Store(int32(len(t.list)))
	s.startCronLocked()
	t.mu.Unlock()
	s.countGoodReplicas()
}

// forgetReplica counts it out.
func (s *Server) forgetReplica(r *replica) {
	if r.released.Swap(true) {
		return
	}
	t := &s.repl.replicas
	t.mu.Lock()
	t.list = slices.DeleteFunc(t.list, func(o *replica) bool { return o == r })
	t.n.Store(int32(len(t.list)))
	t.leftAt = s.sinceStart()
	t.mu.Unlock()
	s.repl.acks.leave(r)
	if nobodys := s.repl.queue.leave(r); nobodys != nil {
		s.snaps.Cancel(nobodys)
	}
	s.countGoodReplicas()
	s.log.Notice("Connection with replica %s lost.", r.name)
}

// failoverTargets are the replicas that may take over.
func (s *Server) failoverTargets() (out []failover.Target) {
	for _, r := range s.repl.replicas.all() {
		out = append(out, failover.Target{Host: r.ip, Port: r.about.Port, Online: r.is(replicaOnline), Acked: r.acked.Load()})
	}
	return out
}

// replicasLag is how many replicas have not everything, of how many.
func (s *Server) replicasLag() (behind, all int) {
	offset := s.repl.Stream.Offset()
	for _, r := range s.repl.replicas.all() {
		all++
		if !r.is(replicaOnline) || r.acked.Load() != offset {
			behind++
		}
	}
	return behind, all
}

// replicaCount is how many replicas are connected.
func (s *Server) replicaCount() int { return int(s.repl.replicas.n.Load()) }

// disconnectReplicas lets all replicas go: what they follow is no more. They come
// back and ask again.
func (s *Server) disconnectReplicas(why string) {
	all := s.repl.replicas.all()
	if len(all) > 0 {
		s.log.Notice("Disconnecting %d replicas: %s", len(all), why)
	}
	for _, r := range all {
		if c := r.cursor.Load(); c != nil {
			c.Part() // the connection ends later
		}
		r.hangUp()
	}
}
