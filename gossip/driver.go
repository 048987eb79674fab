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
	// inboxSize limits the events that are queued for the driver. A link's reader blocks while the
	// inbox is full, which slows down a peer that floods it.
	inboxSize = 128
	// batchSize limits the queued events that are handled before the state machine's output is
	// executed. Batching saves disk syncs.
	batchSize = 64
	// stateEvery is the minimum interval between rebuilds of the state for memberlist's push/pull
	// exchange.
	stateEvery = 500 * time.Millisecond
	// saveRetry is the delay before a failed write of nodes.conf is retried.
	saveRetry = time.Second
	// twinLogEvery is the minimum interval between warnings that two processes use one node ID.
	twinLogEvery = 10 * time.Second
)

// driver owns the cluster state machine. A single goroutine passes events to the machine and
// performs the I/O that it requests.
type driver struct {
	// Constant.
	log     logger
	stats   *linkStats
	mesh    *mesh
	store   *store
	busPort int
	pubsub  *pubsubState
	lease   *atomic.Int64 // see cluster.Machine.Lease
	grace   *atomic.Int64 // see cluster.Machine.Grace
	inbox   chan func()
	calls   chan func() // calls from do, which run even during a hold
	ctx     context.Context
	cancel  context.CancelFunc
	loop    sync.WaitGroup
	once    sync.Once

	peerCalls *callTable // constant

	opening atomic.Int64 // when a view with cluster_state:ok was published whose lease is yet to follow, or 0
	view    atomic.Pointer[cluster.View]
	carrier atomic.Pointer[members] // the current memberlist

	timeline timeline.Log

	saveError   atomic.Pointer[error] // error of the last write of nodes.conf, or nil
	lastTwinLog atomic.Int64          // time of the last warning that two processes use one node ID
	refusedAt   atomic.Int64          // time when a peer last refused this process as a duplicate
	isolated    atomic.Bool           // this process is a duplicate and has closed its bus; see duplicate.go

	// Owned by the driver goroutine.
	cfg       Config
	machine   *cluster.Machine
	listeners []net.Listener
	self      peerName
	peers     []cluster.Peer // the machine's latest list of peers
	waiting   []waiter
	held      <-chan struct{}  // closed when the current hold is released; nil if there is none
	unwritten *cluster.Save    // the latest content for nodes.conf, or nil if the file has it
	lastSave  *cluster.Save    // the latest content, whether written or not
	raft      []byte           // content for the Raft file that waits for the next write
	due       urgency          // combined urgency of the changes since the last write began
	writing   *write           // the background write in progress, or nil
	lastErr   error            // result of the last urgent write
	backlog   *cluster.Backlog // the machine's output that waits for a slow write, or nil
	unsafe    bool             // state that peers would rely on could not be saved; see save.go
	retrySave time.Duration    // time at which to retry a failed save, or 0
	unsaved   *unsavedBoot     // nil once this process has written nodes.conf
	stale     bool             // memberlist's push/pull state is older than the machine's
	nextState time.Duration
	ticker    *time.Timer
	tickEvery time.Duration

	sharedDone <-chan error // receives the result of writing the shared state; nil if no write is in progress
}

// waiter is a call of do that waits until its changes are saved and published.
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
	d.lease, d.grace = d.machine.Lease(), d.machine.Grace()
	d.ctx, d.cancel = context.WithCancel(context.Background())
	d.self = d.name()
	d.mesh = newMesh(identity{self: d.self, secret: secret, others: others}, source, log, d.stats, d)
	d.mesh.admission = cfg.Admission
	d.mesh.id.key = st.loadKeys(saved, d.mesh.keys, log)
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
	d.pubsub.direct, d.pubsub.missed = cfg.Direct, cfg.Missed
	d.pubsub.deliverTenant = cfg.TenantMessage
	d.mesh.refused = d.pubsub.refused
	d.peerCalls = newCallTable(d.mesh, cfg.Answer)
	d.mesh.sendLimit.Store(cfg.SendLimit)
	d.mesh.setDeadAfter(cfg.Cluster.NodeTimeout)
	d.tellAuthentication()
	err = d.renew()
	if err == nil {
		// Save the new incarnation (this run of the process) before any peer learns of it. If the
		// disk is full, an existing node starts anyway; see unsaved.go.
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

// renew starts a memberlist instance under the current peer name, and closes the previous one.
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
	d.mesh.tasks.Go(func() { d.store.saveKeys(d.mesh) })
	for _, ln := range listeners {
		d.mesh.listen(ln)
	}
	d.tickEvery = d.machine.TickEvery()
	d.ticker = time.NewTimer(d.tickEvery)
	d.loop.Go(d.run)
}

func (d *driver) close() {
	d.once.Do(func() {
		d.cancel()
		d.loop.Wait()
		d.pubsub.sendFinalTallies()
		d.mesh.close()
		d.carrier.Load().close()
		d.store.close()
	})
}

func (d *driver) run() {
	defer d.ticker.Stop()
	for {
		receipts := d.allowsReceipts()
		saves := cluster.SaveSynced // a change that no command waits for is written at a tick
		inbox, ticks := d.inbox, d.ticker.C
		if d.held != nil {
			inbox, ticks = nil, nil
		}
		select {
		case f := <-inbox:
			d.refreshForRegions()
			f()
			d.drain()
		case f := <-d.calls:
			d.setData(clock()) // a TAKEOVER just after a synchronization must know that it has ended
			f()
			saves = cluster.SaveNew
		case <-d.held:
			d.held = nil
		case <-d.writeDone():
			_ = d.wrote() // wrote logs the error and schedules a retry
		case err := <-d.sharedDone:
			d.sharedSaved(err)
		case <-ticks:
			d.ticker.Reset(d.carrier.Load().untilTick(d.tickEvery))
			d.tick(clock())
			if d.mayWriteLate(clock()) {
				saves = cluster.SaveAll
			}
		case <-d.ctx.Done():
			d.writeLast()
			d.saveSharedLast()
			return
		}
		d.machine.PlanSaves(saves)
		err := d.execute()
		if saves == cluster.SaveAll {
			d.writeLate()
		}
		if receipts && !d.allowsReceipts() { // a candidate must know of its last receipt before it counts votes
			d.setData(clock())
		}
		d.saveShared()
		answer(d.waiting, err)
		clear(d.waiting)
		d.waiting = d.waiting[:0]
	}
}

// answer completes calls of do. Each gets its own error, or else err, the result of the save.
func answer(waiting []waiter, err error) {
	for _, w := range waiting {
		if w.err == nil {
			w.err = err
		}
		w.done <- w.err
	}
}

// drain handles up to batchSize more events from the inbox. It stops at a hold, and after CLUSTER
// RESET HARD: queued events may be meant for the old node ID, and can be recognized only after
// execute has installed the new one.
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

func (d *driver) allowsReceipts() bool {
	v := d.view.Load()
	return v != nil && v.Durability().Receipts
}

// refreshForRegions gives the machine the current offset. A standby's lag and the end of an import are measured by it.
func (d *driver) refreshForRegions() {
	if v := d.view.Load(); v != nil && v.Regions().On() {
		d.setData(clock())
	}
}

func (d *driver) setData(now time.Duration) {
	if d.cfg.Data == nil {
		return
	}
	data := d.cfg.Data()
	if d.writing != nil {
		data.DiskWait = max(data.DiskWait, now-d.writing.began)
	}
	d.machine.SetData(data)
}

func (d *driver) tick(now time.Duration) {
	d.tellAuthentication()
	d.setData(now)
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
	if d.stale && now >= d.nextState && !d.unsafe && d.backlog == nil {
		d.stale, d.nextState = false, now+stateEvery
		d.carrier.Load().setState(d.machine.State())
	}
}

// do runs f on the driver goroutine, and waits until its changes are saved and published.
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

// hold suspends the inbox and the ticks until release is called, so that several calls of do form
// one step. A second hold waits in the inbox until the first is released.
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

// post queues f for the driver goroutine, and blocks while the inbox is full. It returns false if
// it gives up because the node is closed.
func (d *driver) post(f func()) bool {
	select {
	case d.inbox <- f:
		return true
	case <-d.ctx.Done():
		return false
	}
}

// offer is like post, but never blocks. If the inbox is full, it drops f and counts that.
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

// sourceAddr returns the local address for outgoing connections. If ip is empty, it returns nil,
// which lets the system choose.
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

// address formats a as host:port. It returns "" if either part is unknown.
func address(a cluster.Address) string {
	if a.Host == "" || a.Port == 0 {
		return ""
	}
	return net.JoinHostPort(a.Host, strconv.Itoa(a.Port))
}
