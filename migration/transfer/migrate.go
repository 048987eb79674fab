package transfer

import (
	"context"
	"errors"
	"net"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	keycmd "clusternode/internal/command/keys"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/netx"
	"clusternode/internal/netx/reserve"
	"clusternode/internal/observe/activity"
	"clusternode/keyspace"
	"clusternode/slots"
)

// MIGRATE moves keys to another node. Redis stands still meanwhile; here clients may read and
// change the keys while they travel: one that has changed is sent again, and it is deleted here
// only in the state that the other side has. So there is no moment in which it is on neither
// side, and what was written is never lost.
//
// A short value is copied under its slot's lock, and sent without it. A long one is read
// in pieces (migrate_long.go), so that nobody waits for more than one of them, and no second copy
// of it is ever in memory.
//
// What the connection's end, a timeout or a crash leaves: before the other side has the whole
// command it has nothing of the key. If the reply is lost, the key is on both sides, as in Redis.

// MigrateAttempts is how often keys that change all the time are sent. The last time, and from then on,
// whoever wants to write to their slots waits; reads go on.
const MigrateAttempts = 3

// migration is one MIGRATE.
type migration struct {
	s    *Keys
	x    *core.Ctx
	w    Executor
	call core.MigrateCall
	keys []movingKey
	out  []byte // what is sent next
	// replies are those to out: of which key each is, -1 if it does not matter.
	replies []int
	long    []int       // keys that are sent next, each in pieces
	piece   []movingKey // the one of them that is being sent; nil: out is
	follows bool        // the node was a replica already when the command came
	reached bool        // keys were written to a connection
	guard   *slotGuard  // nil: writes go on meanwhile
}

// movingKey is a key on its way.
type movingKey struct {
	key     core.Key
	watcher *keyspace.Watcher // since it was copied; nil: it is not on its way
	sent    bool              // the other side has had it from here
	torn    bool              // it changed before all of it was sent
	deleted bool              // it was deleted here, and the other side is being told
	other   bool              // the other side has refused the payload's version: see core.Restore.OtherFormat
	text    string            // the other side's error
}

// Migrate is MIGRATE. The executor has left the keyspace, unless it holds the gate.
func (s *Keys) Migrate(x *core.Ctx, w Executor) {
	x.PropagateNothing() // the deletions are what replicas have to know
	call, problem := core.ParseMigrate(x.Args)
	if problem != "" {
		x.W.Error(problem)
		return
	}
	m := &migration{s: s, x: x, w: w, call: call, follows: s.repl.Replica.Load()}
	seen := make(map[string]bool, len(x.Keys))
	for _, k := range x.Keys {
		if name := string(k.Bytes); !seen[name] {
			seen[name] = true
			m.keys = append(m.keys, movingKey{key: k})
		}
	}
	m.findMember()
	if problem := m.beginGuard(); problem != "" {
		x.W.Error(problem)
		return
	}
	defer m.endGuard()
	if m.w.InGate() && s.flights.tryClaim(m.keys) != nil {
		x.W.Error(errAnotherMove)
		return
	} else if !m.w.InGate() && !s.flights.claim(m.keys, time.After(call.Timeout), s.stopping) {
		x.W.Error(errMoveRead)
		return
	}
	defer s.flights.release(m.keys)
	defer func() { m.locked(m.keys, m.letGo) }()
	for i := range m.keys {
		m.locked(m.keys[i:i+1], func([]movingKey) { m.copy(i) })
	}
	if !m.more() {
		x.W.SimpleString("NOKEY")
		return
	}
	if problem := m.awaitCommitted(); problem != "" {
		x.W.Error(problem)
		return
	}
	for try := 1; m.more(); try++ {
		if try == MigrateAttempts && !m.w.InGate() {
			defer m.holdWrites()()
		}
		if text := m.sendAll(); text != "" {
			if m.reached {
				m.doubt()
			}
			x.W.Error(text)
			return
		}
		if text := m.conclude(); text != "" {
			m.doubt()
			x.W.Error(text)
			return
		}
	}
	for i := range m.keys {
		if text := m.keys[i].text; text != "" {
			x.W.Error("ERR Target instance replied with error: " + safetext.HideArguments(text))
			return
		}
	}
	x.W.OK()
}

// findMember replaces the address at which the client reaches a member by the one that the nodes use. The client's
// may exist only outside, as with the published port of a container.
func (m *migration) findMember() {
	if m.s.open == nil {
		return
	}
	v, c := m.s.open.view.Load(), m.x.C
	by := cluster.Entrance{TLS: c.Has(core.ClientTLS), Listener: c.Listener, IPv6: c.Has(core.ClientIPv6)}
	port, _ := strconv.Atoi(m.call.Port) // no member has port 0
	secure := m.s.host.Dialer(m.call.Timeout, "tls-cluster").TLS != nil
	if host, port := v.ClientAddress(v.MemberAnnouncing(by, m.call.Host, port), secure); port != 0 {
		m.call.Host, m.call.Port = host, strconv.Itoa(port)
	}
}

// locked calls f with the slots of the keys locked.
func (m *migration) locked(keys []movingKey, f func([]movingKey)) {
	if m.w.InGate() {
		m.bind(keys)
		f(keys)
		return
	}
	set := make([]slots.Slot, len(keys))
	for i := range keys {
		set[i] = keys[i].key.Slot
	}
	slices.Sort(set)
	m.w.Locked(slices.Compact(set), func() {
		m.bind(keys)
		f(keys)
	})
}

// bind finds the partitions again: a database may have been swapped.
func (m *migration) bind(keys []movingKey) {
	for i := range keys {
		k := &keys[i].key
		k.Part = m.x.KS.Part(k.DB, k.Slot)
	}
}

// holdWrites lets writes to the slots of the keys wait until release.
func (m *migration) holdWrites() (release func()) {
	var set slots.Set
	for i := range m.keys {
		set.Add(m.keys[i].key.Slot)
	}
	release = m.s.host.HoldWrites(&set)
	m.x.KS.Gate(func() {}) // those that have begun are through
	return release
}

// more reports whether there is something to send.
func (m *migration) more() bool { return len(m.out)+len(m.long) > 0 }

// copy copies a key into out, or notes that it is long. It reports false if there is no such key.
func (m *migration) copy(i int) bool {
	k := &m.keys[i]
	sending := m.x.SendingOf(&k.key)
	if sending == core.SendNothing {
		return false
	}
	m.s.flights.set(k.id(), true)
	if sending == core.SendPieces {
		m.long = append(m.long, i)
		return true
	}
	m.out = m.x.AppendRestore(m.out, &k.key, m.form(k))
	m.replies = append(m.replies, i)
	m.watch(k)
	return true
}

// land ends a key's way.
func (m *migration) land(k *movingKey) { m.s.flights.set(k.id(), false) }

// form is how a key is to be restored.
func (m *migration) form(k *movingKey) core.Restore {
	return core.Restore{
		Asking: m.s.host.ClusterEnabled(), Replace: m.call.Replace || k.sent, OtherFormat: k.other,
		AbsoluteTTL: m.guard != nil, // a copy must not outlive the key
	}
}

// watch begins to look for changes of a key.
func (m *migration) watch(k *movingKey) {
	k.watcher, k.torn = &keyspace.Watcher{Strict: true}, false
	m.x.Watch(&k.key, k.watcher)
}

func (m *migration) unwatch(k *movingKey) {
	if k.watcher != nil {
		m.x.Unwatch(&k.key, k.watcher)
		k.watcher = nil
	}
}

// sendAll sends out, and then the long keys. It returns an error that ends the command.
func (m *migration) sendAll() (problem string) {
	if len(m.out) > 0 {
		problem = m.send()
		m.out = m.out[:0]
	}
	for _, i := range m.long {
		if problem == "" {
			m.piece, m.replies = m.keys[i:i+1], append(m.replies[:0], i)
			problem = m.send()
		}
	}
	m.piece, m.replies, m.long = nil, m.replies[:0], m.long[:0]
	return problem
}

// conclude calls arrived once the node may write to the keys. It returns an error that ends the command.
func (m *migration) conclude() (problem string) {
	for {
		paused := false
		m.locked(m.keys, func(keys []movingKey) {
			if paused, problem = m.readmit(); !paused && problem == "" {
				m.arrived(keys)
			}
		})
		if !paused || problem != "" {
			return problem
		}
		if !netx.Sleep(m.s.stopping, time.Millisecond) {
			return errMoveRead
		}
	}
}

// readmit checks what may have changed while the keys were in transit. A failover or an atomic migration would not
// pass on a later deletion, and the keys of a lost slot disappear without a client's DEL.
func (m *migration) readmit() (paused bool, problem string) {
	if node, ok := m.w.(readmitter); ok && !m.w.InGate() && !m.call.Copy && !m.follows {
		for i := range m.keys {
			waits, lost := node.Readmit(m.keys[i].key.Slot)
			if paused = paused || waits; lost {
				problem = errMoveOwner
			}
		}
	}
	if !m.follows && m.s.repl.Replica.Load() {
		return false, errtext.Demoted
	}
	return paused, problem
}

// arrived deletes what the other side has, and copies what has changed since it was sent.
func (m *migration) arrived(keys []movingKey) {
	for i := range keys {
		k := &keys[i]
		if k.deleted {
			if k.deleted = false; !m.copy(i) { // else it is there again
				m.land(k)
			}
			continue
		}
		if k.watcher == nil {
			continue
		}
		changed := k.watcher.Dirty() || k.torn
		m.unwatch(k)
		if !k.other && keycmd.IsPayloadRefused(k.text) && (changed || m.x.HasOtherFormat(&k.key)) {
			// Redis and Valkey reject each other's hash field TTLs. The key is sent again like one that never arrived.
			k.other, k.text, k.torn, changed = true, "", true, true
		}
		switch {
		case k.text != "" || m.call.Copy && !k.torn:
			m.land(k)
		case changed:
			k.sent = k.sent || !k.torn
			if m.copy(i) {
				continue
			}
			if k.sent { // it was deleted here, and shall not live on there
				m.appendDeletion(k)
				k.sent, k.deleted = false, true
				continue
			}
			m.land(k)
		default:
			m.x.RemoveMigrated(&k.key)
			m.land(k)
		}
	}
}

// letGo ends all watches.
func (m *migration) letGo(keys []movingKey) {
	for i := range keys {
		m.unwatch(&keys[i])
	}
}

// Errors of the conversation, as Redis has them.
const (
	errMoveConnect = "IOERR error or timeout connecting to the client"
	errMoveWrite   = "IOERR error or timeout writing to target instance"
	errMoveRead    = "IOERR error or timeout reading from target instance"
	errAnotherMove = "TRYAGAIN Another MIGRATE is transferring some of these keys" // in a transaction, which cannot wait
)

const errMoveOwner = "ERR The slot changed its owner during MIGRATE. The target may have copies of the keys"

var errReplaced = errors.New("this node may have been replaced")

// send sends what was copied and takes the replies. It returns an error that ends the
// command. A connection that was kept may have been closed by the other side: then a new one
// is tried, once. As in Redis, there is no retry after the target has answered a key's first
// RESTORE. The update of a key in flight may be repeated, because it replaces the whole value.
func (m *migration) send() string {
	dialer := m.s.host.Dialer(m.call.Timeout, "tls-cluster")
	dialer.Source = nil // Redis does not apply bind-source-addr to MIGRATE
	ctx, cancel := m.s.untilStopping()
	defer cancel()
	for again := true; ; again = false {
		c, fresh, err := m.s.moves.take(ctx, dialer, &m.call, again)
		if err != nil {
			m.s.host.LogHandshakeFailure("MIGRATE to "+net.JoinHostPort(m.call.Host, m.call.Port)+" failed", err)
			return errMoveConnect
		}
		c.accepted = !fresh
		if fresh && m.s.host.ClusterEnabled() {
			reserve.Request(c.nc)
		}
		c.answered = false
		release := context.AfterFunc(ctx, func() { c.nc.Close() })
		text, err := m.talk(c)
		release()
		switch {
		case err == nil && text == "":
			m.s.moves.keep(c)
			return ""
		case errors.Is(err, errTorn): // the other side has nothing of it
			c.nc.Close()
			return ""
		case err == nil: // AUTH or SELECT was refused
			c.nc.Close()
			return "ERR Target instance replied with error: " + safetext.HideArguments(text)
		}
		c.nc.Close()
		if m.reached {
			m.doubt()
		}
		if fresh || c.answered || errors.Is(err, errReplaced) || errors.Is(err, os.ErrDeadlineExceeded) {
			return text
		}
	}
}

// untilStopping returns a context that ends with the node, whose exit must not wait for the timeout of a MIGRATE.
func (s *Keys) untilStopping() (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		select {
		case <-s.stopping:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, cancel
}

// talk sends and receives. With an error, text is what the client reads.
func (m *migration) talk(c *moveConn) (text string, err error) {
	replies := 0
	var head []byte
	if m.call.Auth {
		replies++
		if m.call.User != nil {
			head = netx.AppendCommand(head, "AUTH", string(m.call.User), string(m.call.Password))
		} else {
			head = netx.AppendCommand(head, "AUTH", string(m.call.Password))
		}
	}
	// If SELECT failed, keys sent behind it would overwrite those of another database. A guard needs any reply first.
	selects := c.db != m.call.DB || m.guard != nil && !c.accepted
	if selects {
		replies++
		head = netx.AppendCommand(head, "SELECT", strconv.FormatInt(m.call.DB, 10))
	}
	_ = c.nc.SetDeadline(time.Now().Add(m.call.Timeout)) // fails on a closed connection: so will the write
	if selects {
		if text, err := c.prepare(head, replies); text != "" {
			return text, err
		}
		head, replies = nil, 0
	}
	if m.refusesToSend() {
		return errMoveOwner, errReplaced
	}
	m.reached = true
	sent := make(chan error, 1)
	go func() { // the other side may answer before it has read everything
		if m.piece != nil {
			sent <- activity.FileErr(func() error { return m.sendPieces(c, head) })
			return
		}
		bufs := net.Buffers{head, m.out}
		_, err := bufs.WriteTo(c.nc.Conn)
		sent <- err
	}()
	for range replies {
		v, err := c.nc.ReadReply()
		if err != nil {
			return m.failed(c, sent, err)
		}
		if v.IsError() {
			text = v.Str
		}
	}
	if text != "" {
		c.nc.Close()
		<-sent
		return text, nil
	}
	c.db = m.call.DB
	if err := m.read(c); err != nil {
		return m.failed(c, sent, err)
	}
	return "", <-sent
}

// failed says whether writing or reading has failed.
func (m *migration) failed(c *moveConn, sent <-chan error, err error) (string, error) {
	c.nc.Close()
	if e := <-sent; e != nil && !errors.Is(e, net.ErrClosed) {
		return errMoveWrite, e
	}
	return errMoveRead, err
}

// read reads the reply to each command in out.
func (m *migration) read(c *moveConn) error {
	for _, i := range m.replies {
		v, err := c.nc.ReadReply()
		if err != nil {
			return err
		}
		if i < 0 {
			continue
		}
		c.answered = c.answered || !m.keys[i].sent
		if k := &m.keys[i]; v.IsError() {
			k.text = v.Str
		} else {
			k.text = ""
		}
	}
	return nil
}

// moveConn is a connection to another node, kept for the next MIGRATE.
type moveConn struct {
	nc       *netx.Conn
	addr     string
	db       int64 // that is selected
	used     time.Time
	accepted bool // the target has replied on it before this batch
	answered bool // the target has replied to a key's first RESTORE in this batch
}

// prepare sends commands and waits for their replies. It returns the first error reply as text;
// with an error, text is what the client reads.
func (c *moveConn) prepare(commands []byte, replies int) (text string, err error) {
	if _, err := c.nc.Write(commands); err != nil {
		return errMoveWrite, err
	}
	for range replies {
		v, err := c.nc.ReadReply()
		if err != nil {
			return errMoveRead, err
		}
		if v.IsError() {
			return v.Str, nil
		}
	}
	return "", nil
}

const (
	// MaxCachedSockets is how many connections are kept, and moveKeep for how long without use.
	MaxCachedSockets = 64
	moveKeep         = 10 * time.Second
)

// moveConns are the connections that wait for the next MIGRATE.
type moveConns struct {
	shortfall atomic.Int64 // how many of MaxCachedSockets the open files limit has no room for

	mu   sync.Mutex
	list []*moveConn // guarded by mu, the last used at the end
}

// take returns a connection to the target: one that was kept, if that will do, or a fresh one.
func (t *moveConns) take(
	ctx context.Context, dialer netx.Dialer, call *core.MigrateCall, kept bool,
) (c *moveConn, fresh bool, err error) {
	addr := net.JoinHostPort(call.Host, call.Port)
	t.mu.Lock()
	for i, c := range t.list {
		if _, secure := c.nc.Conn.(*netx.TLSConn); kept && c.addr == addr && secure == (dialer.TLS != nil) {
			t.list = slices.Delete(t.list, i, i+1)
			t.mu.Unlock()
			return c, false, nil
		}
	}
	t.mu.Unlock()
	nc, err := dialer.Dial(ctx, addr)
	if err != nil {
		return nil, true, err
	}
	return &moveConn{nc: netx.NewConn(nc), addr: addr}, true, nil
}

// keep keeps a connection for the next time.
func (t *moveConns) keep(c *moveConn) {
	c.used = time.Now()
	t.mu.Lock()
	t.list = append(t.list, c)
	t.mu.Unlock()
	t.sweep(MaxCachedSockets - int(t.shortfall.Load()))
}

// sweep closes connections that nobody has used for a while, and all but the latest most.
func (t *moveConns) sweep(most int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for len(t.list) > 0 && (len(t.list) > most || time.Since(t.list[0].used) > moveKeep) {
		t.list[0].nc.Close()
		t.list = slices.Delete(t.list, 0, 1)
	}
}

func (t *moveConns) len() int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return int64(len(t.list))
}
