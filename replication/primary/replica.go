package primary

import (
	"net"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/commit"
	"clusternode/internal/netx"
	"clusternode/internal/snapshot"
	"clusternode/replication"
)

// Replica is a connection on which somebody follows this node. What it says is
// read and run like that of every client; what it gets is written by the
// connection's writer, see feed.go.
type Replica struct {
	// ClientID identifies its connection for CutOff. Set it before Sync.
	ClientID int64
	// Covered is replication.Answer.Covers. Set it before Sync, and only for a replica that has sent its last write.
	Covered bool

	p      *Primary
	hangUp func() // lets the connection end

	// Set by Feed, before a Sender exists.
	peer Peer
	nc   net.Conn
	tls  *netx.TLSConn   // nc, if it uses TLS
	bell <-chan struct{} // peer.Changed()

	writeUntil time.Time // the deadline that is set; its writer's

	// Constant, from REPLCONF and PSYNC or SYNC.
	about   replication.Replconf
	ip      string       // where it says, or seems, to be
	name    string       // for the log
	commits *commit.Link // nil unless it may join the in-sync set
	old     bool         // it sent SYNC: it acknowledges nothing

	state    atomic.Int32  // a replicaState
	indexes  atomic.Uint32 // an indexstate.State
	acked    atomic.Int64  // offset that it has
	fsynced  atomic.Int64  // offset that its append-only file has
	ackedAt  atomic.Int64  // when it said so last, ns since p.start
	wroteAt  atomic.Int64  // when it took bytes last
	sent     atomic.Int64  // bytes written to it
	waited   atomic.Int64  // since when it waits for a snapshot
	cursor   atomic.Pointer[replication.Cursor]
	released atomic.Bool // it is not among the replicas any more
	standby  atomic.Bool // see standby.go
	counted  bool        // it is in the ackBook, whose mutex guards this

	compresses atomic.Bool // it has value-compression on

	file atomic.Pointer[snapshot.FileRequest] // of a full resynchronization from disk, or nil

	catchUp catchUp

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

// NewReplica describes a client at addr that asks for synchronization; pass it to Sync. about is what it sent
// with REPLCONF, if anything. old means that it sent SYNC. hangUp closes its connection and must not block.
func (p *Primary) NewReplica(about *replication.Replconf, addr string, old bool, hangUp func()) *Replica {
	r := &Replica{p: p, hangUp: hangUp, old: old, begun: make(chan syncStart, 1), acks: make(chan struct{}, 1)}
	if about != nil {
		r.about = *about
	}
	r.compresses.Store(r.about.Compresses)
	r.ip = r.about.IP
	if r.ip == "" {
		r.ip, _, _ = net.SplitHostPort(addr)
	}
	r.name = replicaName(r.ip, r.about.Port)
	r.grace = p.replicas.graceOf(r.name)
	now := p.sinceStart()
	r.ackedAt.Store(now)
	r.wroteAt.Store(now)
	r.waited.Store(now)
	return r
}

// Name is what the log calls the replica.
func (r *Replica) Name() string { return r.name }

// MayJoinInSyncSet reports whether its acknowledgements can count toward the commit offset.
func (r *Replica) MayJoinInSyncSet() bool { return r.commits != nil }

// SetUnread says that this node is busy with the replica's input, and reads no more. The replica is not silent then.
func (r *Replica) SetUnread(on bool) { r.commits.SetUnread(on) }

// replicaName is what the log calls a replica.
func replicaName(ip string, port int) string {
	if port == 0 {
		return ip + ":<unknown-replica-port>"
	}
	return net.JoinHostPort(ip, strconv.Itoa(port))
}

func (r *Replica) is(t replicaState) bool { return replicaState(r.state.Load()) == t }

func (r *Replica) isDead() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.dead
}

// give hands it what it gets. It reports false if the replica has gone.
func (r *Replica) give(st syncStart) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.dead {
		return false
	}
	r.cursor.Store(st.cursor)
	r.begun <- st
	return true
}

// End is for a replica whose connection has ended, or could not go on: it counts
// no more. Its writer, or who knows that there is none, calls it.
func (r *Replica) End() {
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
	r.p.forgetReplica(r)
}

// lag is how many bytes of the stream are kept in memory for it.
func (r *Replica) lag() int64 {
	if c := r.cursor.Load(); c != nil {
		return c.Lag()
	}
	return 0
}

// replicas are those who follow this node.
type replicas struct {
	n  atomic.Int32
	mu sync.Mutex
	// guarded by mu
	list    []*Replica // in the order in which they came
	leftAt  int64      // when the last one left, ns since p.start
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
func (t *replicas) all() []*Replica {
	if t.n.Load() == 0 {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.list)
}

// addReplica counts it in.
func (p *Primary) addReplica(r *Replica) {
	t := &p.replicas
	t.mu.Lock()
	t.list = append(t.list, r)
	t.n.Store(int32(len(t.list)))
	p.startCronLocked()
	t.mu.Unlock()
	p.classify(r) // again, because SetStandbys did not see it until now
	p.notePresence(r, false)
	p.CountGoodReplicas()
}

// forgetReplica counts it out.
func (p *Primary) forgetReplica(r *Replica) {
	if r.released.Swap(true) {
		return
	}
	p.notePresence(r, true)
	t := &p.replicas
	t.mu.Lock()
	t.list = slices.DeleteFunc(t.list, func(o *Replica) bool { return o == r })
	t.n.Store(int32(len(t.list)))
	t.leftAt = p.sinceStart()
	t.mu.Unlock()
	p.acks.review(p, r)
	r.commits.Close()
	if nobodys := p.queue.leave(r); nobodys != nil {
		p.snaps.Cancel(nobodys)
	}
	if file := r.file.Load(); file != nil {
		p.snaps.WithdrawFile(file)
	}
	p.CountGoodReplicas()
	p.log.Notice("Connection with replica %s lost.", r.name)
}

// ReplicasBehind is how many replicas have not everything, of how many. It leaves out standbys that do not respond.
func (p *Primary) ReplicasBehind() (behind, all int) {
	offset := p.repl.Stream.Offset()
	for _, r := range p.replicas.all() {
		if r.standby.Load() && !r.responds() {
			continue
		}
		all++
		if !r.is(replicaOnline) || r.acked.Load() != offset {
			behind++
		}
	}
	return behind, all
}

// LogShutdown names the replicas that may lack writes when the node exits, in the words of Redis.
func (p *Primary) LogShutdown() {
	offset := p.repl.Stream.Offset()
	replicas := p.replicas.all()
	inSync := 0
	for _, r := range replicas {
		status := r.Status()
		if status.Online && status.Acked == offset {
			inSync++
			continue
		}
		p.log.Notice("Lagging replica %s reported offset %d behind master, lag=%d, state=%s.", r.name, offset-status.Acked, status.Lag, status.State)
	}
	if len(replicas) > 0 {
		p.log.Notice("%d of %d replicas are in sync when shutting down.", inSync, len(replicas))
	}
}

// ReplicaCount is how many replicas are connected.
func (p *Primary) ReplicaCount() int { return int(p.replicas.n.Load()) }

// DisconnectReplicas lets all replicas go: what they follow is no more. They come
// back and ask again.
func (p *Primary) DisconnectReplicas(why string) {
	all := p.replicas.all()
	if len(all) > 0 {
		p.log.Notice("Disconnecting %d replicas: %s", len(all), why)
	}
	for _, r := range all {
		if c := r.cursor.Load(); c != nil {
			c.Part() // the connection ends later
		}
		r.hangUp()
	}
}

// DisconnectStandalone disconnects the replicas that cannot select a tenant's database. They would apply its writes to
// another one.
func (p *Primary) DisconnectStandalone() {
	for _, r := range p.replicas.all() {
		if r.about.Standalone() {
			p.log.Warning("Disconnecting replica %s: it cannot hold the databases of tenants", r.name)
			if c := r.cursor.Load(); c != nil {
				c.Part()
			}
			r.hangUp()
		}
	}
}

// CutOff keeps later writes and snapshots from the replica on a connection, if there is one. The caller closes the
// connection.
func (p *Primary) CutOff(clientID int64) {
	for _, r := range p.replicas.all() {
		if r.ClientID != clientID {
			continue
		}
		r.mu.Lock()
		r.dead = true
		r.mu.Unlock()
		if c := r.cursor.Load(); c != nil {
			c.Part()
		}
	}
}
