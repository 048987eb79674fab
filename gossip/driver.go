package gossip

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/cluster"
	"clusternode/internal/timeline"
	"clusternode/internal/vfs"
)

const (
	// inboxSize bounds what waits for the driver. Readers of links wait for room, so a flood on one link holds up that link.
	inboxSize = 128
	// batchSize bounds the calls of the machine between two executions of Ready, which saves disk syncs.
	batchSize = 64
	// stateEvery bounds how often the state for push/pull is built.
	stateEvery = 500 * time.Millisecond
	// saveRetry is the pause after nodes.conf could not be written.
	saveRetry = time.Second
	// twinLogEvery keeps a twin loud without flooding the log.
	twinLogEvery = 10 * time.Second
)

// driver owns the machine: one goroutine calls it and executes what it asks for.
type driver struct {
	// Constant.
	log     logger
	stats   *linkStats
	mesh    *mesh
	store   *store
	busPort int
	pubsub  *pubsubState
	lease   *atomic.Int64 // see cluster.Machine.Lease
	inbox   chan func()
	calls   chan func() // of do: they come through while the machine is held
	ctx     context.Context
	cancel  context.CancelFunc
	loop    sync.WaitGroup
	once    sync.Once

	view    atomic.Pointer[cluster.View]
	carrier atomic.Pointer[members] // the current memberlist

	timeline timeline.Log

	saveError   atomic.Pointer[error] // of the last write of nodes.conf, or nil
	lastTwinLog atomic.Int64          // clock of the last log line about a twin
	refusedAt   atomic.Int64          // clock of the last refusal as a duplicate
	isolated    atomic.Bool           // see duplicate.go

	// Owned by the driver goroutine.
	cfg       Config
	machine   *cluster.Machine
	listeners []net.Listener
	self      peerName
	peers     []cluster.Peer // as the machine named them last
	waiting   []waiter
	held      <-chan struct{}  // closed when who holds the machine lets go; nil: nobody does
	unwritten *cluster.Save    // the newest content of nodes.conf, if it is not in the file
	lastSave  *cluster.Save    // the newest content
	raft      []byte           // a content of the Raft file that no write has taken yet
	due       urgency          // of what has come since the last write began
	writing   *write           // under way beside the driver; nil: none is
	lastErr   error            // of the last urgent write
	backlog   *cluster.Backlog // what waits for a slow write; nil: nothing does
	unsafe    bool             // what others would rely on is not in the file: see save.go
	retrySave time.Duration    // when a failed save is repeated; 0: none failed
	unsaved   *unsavedBoot     // nil once this process has written nodes.conf
	stale     bool             // the state for push/pull is older than what the machine knows
	nextState time.Duration
	ticker    *time.Ticker
	tickEvery time.Duration

	sharedDone <-chan error // ends the write of the shared state; nil: none is under way
}

// waiter is an admin call whose effects are being executed.
type waiter struct {
	done chan error
	err  error
}

func newDriver(cfg Config, log logger, st *store, saved *cluster.Saved, secret []byte, others [][]byte) (*driver, error) {
	source, err := sourceAddr(cfg.SourceAddr)
	if err != nil {
		return nil, err
	}
	if err := cfg.Cluster.CheckPinning(saved); err != nil {
		return nil, err
	}
	now := clock()
	cfg.Cluster.Wall = time.Now().UnixMilli() - now.Milliseconds()
	d := &driver{
		log: log, stats: new(linkStats), store: st, busPort: cfg.Cluster.BusPort,
		inbox: make(chan func(), inboxSize), calls: make(chan func()), cfg: cfg,
		machine: cluster.New(cfg.Cluster, saved, now, rand.Uint64()),
	}
	d.lease = d.machine.Lease()
	d.ctx, d.cancel = context.WithCancel(context.Background())
	d.self = d.name()
	d.mesh = newMesh(identity{self: d.self, secret: secret, others: others}, source, log, d.stats, d)
	d.mesh.dialControl = cfg.DialControl
	d.mesh.serverTLS, d.mesh.clientTLS = cfg.TLS.Server, cfg.TLS.Client
	d.mesh.tlsRequired.Store(cfg.TLS.Required)
	if saved != nil {
		for i := range saved.Nodes {
			r := &saved.Nodes[i].Record
			d.mesh.savedAddrs = append(d.mesh.savedAddrs, address(cluster.Address{Host: r.Host, Port: r.BusPort}))
		}
	}
	d.pubsub = newPubsubState(d.mesh, cfg.Message)
	d.mesh.sendLimit.Store(cfg.SendLimit)
	d.mesh.setDeadAfter(cfg.Cluster.NodeTimeout)
	d.tellAuthentication()
	err = d.renew()
	if err == nil {
		// The life that begins is on disk before anybody hears of it, unless the disk has no room: see unsaved.go.
		if err = d.execute(); saved != nil && vfs.NoRoom(err) {
			d.startUnsaved(err)
			err = nil
		}
	}
	if err != nil {
		d.cancel()
		d.mesh.close()
		if list := d.carrier.Load(); list != nil {
			list.close()
		}
		return nil, err
	}
	return d, nil
}

func (d *driver) name() peerName {
	b := d.machine.Boot()
	return peerName{id: d.machine.ID(), boot: bootID{counter: b.Counter, nonce: b.Nonce}}
}

// renew starts a memberlist under the current name, in place of the one before.
func (d *driver) renew() error {
	next, err := newMembers(d.mesh, d.self, d)
	if err != nil {
		return err
	}
	if old := d.carrier.Swap(next); old != nil {
		old.close()
	}
	d.stale, d.nextState = true, 0
	return nil
}

func (d *driver) start(listeners []net.Listener) {
	d.listeners = listeners
	for _, ln := range listeners {
		d.mesh.listen(ln)
	}
	d.tickEvery = d.machine.TickEvery()
	d.ticker = time.NewTicker(d.tickEvery)
	d.loop.Go(d.run)
}

func (d *driver) close() {
	d.once.Do(func() {
		d.cancel()
		d.loop.Wait()
		d.mesh.close()
		d.carrier.Load().close()
		d.store.close()
	})
}

func (d *driver) run() {
	defer d.ticker.Stop()
	for {
		inbox, ticks := d.inbox, d.ticker.C
		if d.held != nil {
			inbox, ticks = nil, nil
		}
		select {
		case f := <-inbox:
			f()
			d.drain()
		case f := <-d.calls:
			f()
		case <-d.held:
			d.held = nil
		case <-d.writeDone():
			_ = d.wrote() // logged and repeated there
		case err := <-d.sharedDone:
			d.sharedSaved(err)
		case <-ticks:
			d.tick(clock())
		case <-d.ctx.Done():
			d.writeLast()
			d.saveSharedLast()
			return
		}
		err := d.execute()
		d.saveShared()
		answer(d.waiting, err)
		clear(d.waiting)
		d.waiting = d.waiting[:0]
	}
}

// answer ends admin calls. err is that of their save.
func answer(waiting []waiter, err error) {
	for _, w := range waiting {
		if w.err == nil {
			w.err = err
		}
		w.done <- w.err
	}
}

// drain runs what else is in the inbox. Behind a RESET HARD there may be something for the old
// name, which is told apart when execute has made the new one known.
func (d *driver) drain() {
	for range batchSize {
		if d.machine.ID() != d.self.id || d.held != nil {
			return
		}
		select {
		case f := <-d.inbox:
			f()
		default:
			return
		}
	}
}

func (d *driver) tick(now time.Duration) {
	d.tellAuthentication()
	if d.cfg.Data != nil {
		d.machine.SetData(d.cfg.Data())
	}
	if d.cfg.Usage != nil && d.cfg.Cluster.Autopilot.Mode != cluster.AutopilotOff {
		d.machine.SetUsage(d.cfg.Usage())
	}
	if d.cfg.Progress != nil {
		d.machine.SetProgress(d.cfg.Progress(now))
	}
	if d.lease.Load() < 0 { // restart recovery
		d.machine.SetStalled(d.mesh.stalledPeers())
	}
	d.machine.SetDuplicate(d.isDuplicate())
	d.machine.Tick(now)
	if now >= d.retrySave {
		d.writeLate()
	}
	if d.stale && now >= d.nextState && !d.unsafe && d.backlog == nil {
		d.stale, d.nextState = false, now+stateEvery
		d.carrier.Load().setState(d.machine.State())
	}
}

// do is Node.Do.
func (d *driver) do(f func(m *cluster.Machine, now time.Duration) error) error {
	done := make(chan error, 1)
	select {
	case d.calls <- func() {
		d.tellAuthentication()
		d.waiting = append(d.waiting, waiter{done, f(d.machine, clock())})
	}:
	case <-d.ctx.Done():
		return ErrClosed
	}
	select {
	case err := <-done:
		return err
	case <-d.ctx.Done():
		return ErrClosed
	}
}

// hold is Node.Hold. Who comes second waits in the inbox.
func (d *driver) hold() (release func()) {
	holding, free := make(chan struct{}), make(chan struct{})
	if d.post(func() { d.held = free; close(holding) }) {
		select {
		case <-holding:
		case <-d.ctx.Done():
		}
	}
	return func() { close(free) }
}

// post hands f to the driver goroutine, waiting for room; false when the node is closed.
func (d *driver) post(f func()) bool {
	select {
	case d.inbox <- f:
		return true
	case <-d.ctx.Done():
		return false
	}
}

// offer is post for those who must not wait.
func (d *driver) offer(f func()) {
	select {
	case d.inbox <- f:
	default:
		d.stats.droppedLate.Add(1)
	}
}

func (d *driver) configure(c cluster.Config, now time.Duration) {
	c.BusPort, c.Wall, c.Listen = d.busPort, d.cfg.Cluster.Wall, d.cfg.Cluster.Listen
	d.cfg.Cluster = c
	d.mesh.setDeadAfter(c.NodeTimeout)
	d.machine.Configure(now, c)
	if every := d.machine.TickEvery(); every != d.tickEvery {
		d.tickEvery = every
		d.ticker.Reset(every)
	}
}

func (d *driver) stuck() bool { return d.cfg.Stuck != nil && d.cfg.Stuck() || d.unannounced() }

// sourceAddr is the local end of outgoing connections; "" leaves it to the system.
func sourceAddr(ip string) (*net.TCPAddr, error) {
	if ip == "" {
		return nil, nil
	}
	addr, err := netip.ParseAddr(ip)
	if err != nil {
		return nil, fmt.Errorf("bind-source-addr: %w", err)
	}
	return net.TCPAddrFromAddrPort(netip.AddrPortFrom(addr, 0)), nil
}

// address is where the machine says that a node is, "" if it does not know.
func address(a cluster.Address) string {
	if a.Host == "" || a.Port == 0 {
		return ""
	}
	return net.JoinHostPort(a.Host, strconv.Itoa(a.Port))
}
