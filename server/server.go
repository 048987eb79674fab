package server

import (
	"fmt"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"clusternode/command"
	"clusternode/config"
	"clusternode/internal/acl"
	"clusternode/internal/netx"
	"clusternode/internal/netx/listen"
	"clusternode/internal/netx/tlsstate"
	"clusternode/internal/observe/watchdog"
	"clusternode/internal/observe/web"
	"clusternode/internal/proxy"
	"clusternode/internal/redislog"
	"clusternode/internal/script"
	"clusternode/internal/script/store"
	"clusternode/internal/sentinel"
	"clusternode/internal/sharedstate/sharing"
	"clusternode/internal/snapshot"
	"clusternode/internal/sys/heaptrim"
	"clusternode/internal/sys/wallclock"
	"clusternode/internal/vfs"
	"clusternode/keyspace"
	"clusternode/metrics"
	"clusternode/migration/transfer"
	"clusternode/replication/failover"
	"clusternode/replication/primary"
	"clusternode/replication/replica"
	"clusternode/replication/replstate"
	"clusternode/slots"
)

// Options are what a server is made of.
type Options struct {
	Config *config.Config
	Log    *redislog.Logger
	// Goroutines serves every connection with a goroutine, as on systems
	// without event loops.
	Goroutines bool
	// FS is what the append-only file, the dump file and nodes.conf are written
	// through; nil: the system's files.
	FS vfs.FS
	// DialControl is net.Dialer's Control for each connection to another node, which
	// may be refused there; nil: none.
	DialControl func(network, address string, c syscall.RawConn) error
}

// Server is one node.
type Server struct {
	// Constant after New.
	cfg         *config.Config
	log         *redislog.Logger
	fs          vfs.FS
	ks          *keyspace.Keyspace
	env         command.Env
	execSpec    *command.Spec
	unwatchSpec *command.Spec
	migrateSpec *command.Spec
	loops       []*loop
	pool        *pool
	janitor     *janitor
	bus         *bus               // nil without cluster support
	sentinel    *sentinel.Sentinel // nil outside sentinel mode
	hub         *hub
	start       time.Time
	startMemory int64 // used_memory of the empty node
	runID       string
	goroutines  bool
	dialControl func(network, address string, c syscall.RawConn) error

	access acl.Store
	shared *sharing.Service
	routes sharing.Routes
	lim    limits
	obs    observation
	pause  pause

	repl     replicationState
	primary  *primary.Primary
	link     replica.Link
	failover *failover.Failover
	// roleWatchers are constant after Start.
	roleWatchers []func(replica bool)
	// denials are the denial bits: what the node refuses as a whole now.
	denials atomic.Uint32

	aof       appendOnly
	barrier   barrier
	scripting scripting
	keyMoves  transfer.Keys
	snaps     *snapshot.Service
	slotMoves slotMoves
	leaving   shutdown
	loaded    chan struct{} // closed when the start's load is over

	scripts   script.Cache
	functions *store.Libraries
	proxy     *proxy.Proxy // nil without a proxy port

	memory     memoryLimit
	clients    clientLimit
	accounting clientAccounting // of goroutine connections

	// table is the slot table that commands are routed by; nil without
	// cluster support.
	table    atomic.Pointer[slots.Table]
	clock    wallclock.Clock
	outBytes busyCounter // unread replies of all clients
	nextID   atomic.Int64
	byID     clientIDs
	blocked  atomic.Int64 // clients that wait for keys
	tracking trackings
	counters counters
	// subscribers are the connections that listen to channels.
	subscribers atomic.Int64

	page     web.Server
	rates    rates
	watching atomic.Int64 // connections with watched keys

	cronPaused atomic.Bool // DEBUG PAUSE-CRON
	stoppedSet atomic.Bool // CONFIG SET runs with the world stopped

	tls        *tlsstate.State
	handshakes *netx.Handshakes

	listeners *listen.Set

	streams streamSet
	tasks   sync.WaitGroup // goroutines that end by themselves
	life    life
}

// counters are the node's own; what is counted per command is in the workers.
type counters struct {
	clients           atomic.Int64 // connected now
	blockedFor        atomic.Int64 // blocked clients that have a timeout
	accepted          atomic.Int64
	rejected          atomic.Int64
	outputDisconnects atomic.Int64
	queryDisconnects  atomic.Int64
	unexpectedErrors  atomic.Int64 // of commands that the primary sent

	peak      metrics.Peak                        // of used_memory, as INFO and cron saw it
	houseBase atomic.Pointer[keyspace.HouseStats] // when statistics began anew; nil: never
}

// New builds a node and opens its sockets. Nothing is served before Start.
func New(o Options) (*Server, error) {
	s := &Server{cfg: o.Config, log: o.Log, fs: o.FS, start: time.Now(), goroutines: o.Goroutines || !haveLoops, dialControl: o.DialControl}
	if s.fs == nil {
		s.fs = vfs.OS
	}
	s.runID = replstate.RandomID()
	s.clock.Init(s.sinceStart)
	s.life.init()
	s.tls = tlsstate.New(s.cfg, s.log, &s.tasks, s.life.stopping)
	s.listeners = listen.NewSet(s.cfg, s.log, func() bool { return s.tls.ServerConfig() != nil })
	s.loaded = make(chan struct{})
	s.functions = store.NewLibraries(s.log)
	s.shared = sharing.New(sharing.Options{Config: s.cfg, Log: s.log, FS: s.fs, Host: sharingHost{s}, Stopping: s.life.stopping, SetStaleAOFAside: s.aof.SetStaleAside})
	s.pause.Freeze = s.holdExpiry
	s.keyMoves.Init(transferHost{s}, &s.repl.State, s.life.stopping)
	ks, err := keyspace.New(s.initDatabases())
	if err != nil {
		return nil, fmt.Errorf("reserving memory: %w", err)
	}
	s.ks = ks
	s.startMemory = ks.Memory().Used()
	s.snaps = s.newSnapshots()
	s.bindPrimary()
	if err := s.build(); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// build makes what New can still take back.
func (s *Server) build() error {
	table, err := s.commandTable()
	if err != nil {
		return err
	}
	s.env.KS, s.env.Table, s.env.Node, s.env.Sentinel = s.ks, table, s, s.cfg.Sentinel()
	if err := s.access.Open(s.cfg, s.log, table); err != nil {
		return err
	}
	s.env.Access = s
	s.env.Config = configStore{s.cfg, s}
	s.hub = newHub()
	s.env.Topics = topicCosts{s.hub}
	s.env.Files = dumpFiles{s}
	s.env.Replicas = streamReplicas{s}
	s.env.Events = keyEvents{s}
	if err := s.files().Fit(s.log); err != nil {
		return err
	}
	s.initScripting(table)
	s.execSpec = table.Original("exec")
	s.unwatchSpec = table.Original("unwatch")
	s.migrateSpec = table.Original("migrate")
	s.initReplication(s.cfg)
	s.bindLimits(s.cfg)
	s.obs.latency.Bind(s.cfg, s.env.Table)
	s.bindTracking(s.cfg)
	if err := s.shared.RestoreSettings(); err != nil {
		return err
	}
	s.bindAOF()
	s.failover = s.newFailover()
	s.bindLink()
	s.pool = newPool(s)
	s.janitor = newJanitor(s.ks)
	if err := s.openSentinel(); err != nil {
		return err
	}
	if err := s.openTLS(); err != nil {
		return err
	}
	if err := s.listeners.Open(); err != nil {
		return err
	}
	if err := s.makeLoops(); err != nil {
		return err
	}
	s.applyPort()
	s.openProxy()
	if err := s.openBus(); err != nil {
		return err
	}
	return s.openHTTP()
}

// makeLoops makes the event loops and gives them the listeners.
func (s *Server) makeLoops() error {
	if s.goroutines {
		return nil
	}
	for i := range int(s.cfg.Int("io-threads")) {
		l, err := newLoop(s, i)
		if err != nil {
			return err
		}
		s.loops = append(s.loops, l)
	}
	for _, ln := range s.listeners.All() {
		if ln.NeedsGoroutine() {
			continue
		}
		if err := s.loops[0].listenOn(ln); err != nil {
			return err
		}
	}
	return nil
}

// Start serves. A small dataset is loaded first, a larger one in the background: see Loaded.
func (s *Server) Start() {
	if s.sentinel != nil {
		s.startSentinel()
	} else {
		s.startData()
	}
	for _, ln := range s.listeners.All() { // the first client may replace them
		if s.goroutines || ln.NeedsGoroutine() {
			s.tasks.Go(func() { s.acceptStreams(ln) })
		}
	}
	for _, l := range s.loops {
		go l.run()
	}
	s.life.started.Store(true)
	if s.bus != nil {
		s.tasks.Go(s.followTopology)
		s.tasks.Go(s.shared.Run)
		s.tasks.Go(s.bus.FollowSeeds)
		s.bus.ServeAutopilot(pilotHost{s}, s.fs)
	}
	s.page.Serve()
	s.tasks.Go(s.cron)
	go s.life.watchdog.Run(watchdogHost{s}, s.ks, s.cfg, s.log, s.life.done) // it also watches the teardown
	close(s.life.begun)
}

// startData starts the keyspace and loads the dataset.
func (s *Server) startData() {
	s.log.Notice("Server initialized")
	s.ks.Start(keyspace.HousekeepingOptions{Expired: s.housekeepingRemoved, FieldsExpired: s.housekeepingFields, NameFields: s.feedsReplicas, Held: s.slotHeld})
	s.apply(func() error {
		s.ks.SetPace(int(s.cfg.Int("hz")), int(s.cfg.Int("active-expire-effort")))
		return nil
	}, "hz", "active-expire-effort")
	s.loadAtStart()
}

// teardown releases everything, in the order opposite to New. No command runs
// any more.
func (s *Server) teardown() {
	if s.sentinel != nil {
		s.sentinel.Close()
	}
	s.link.Stop()
	s.snaps.Stop()
	s.page.Close()
	s.closeBus()
	s.listeners.Close()
	if s.handshakes != nil {
		s.handshakes.Close() // before the loops, to which they hand connections
	}
	for _, l := range s.loops {
		l.stop()
	}
	s.streams.close()
	s.pause.Close()
	s.slotMoves.holds.Lot.Close()
	s.tasks.Wait()
	s.aof.Close()
	s.keyMoves.Close()
	if s.janitor != nil {
		s.janitor.stop()
	}
	if s.pool != nil {
		s.pool.close()
	}
	s.ks.Close()
}

// The rhythm of the node's and the loops' cron, and of a node without work:
// each wake-up of an idle process costs far more than what it then does, since
// the Go scheduler starts watching again.
const (
	tickEvery = 100 * time.Millisecond
	idleTick  = time.Second
)

// cron does what has to be done now and then.
func (s *Server) cron() {
	next := time.NewTimer(tickEvery)
	defer next.Stop()
	var heap heaptrim.Trimmer
	for {
		select {
		case <-next.C:
			s.counters.peak.Raise(s.usedMemory())
			s.muteBus()
			if !s.cronPaused.Load() {
				s.snaps.SaveIfDue()
				s.aof.RewriteIfDue()
			}
			s.throttleForAOF()
			s.keyMoves.CloseIdle()
			s.repl.Stream.ReleaseSpare(time.Now())
			if !s.snaps.Running() { // a collection would wait for its low-priority thread
				heap.Tick(s.clientMemory(), s.tasks.Go)
			}
			if s.sampleRates() && s.sentinel == nil { // the pings of other sentinels never stop
				next.Reset(tickEvery)
			} else {
				next.Reset(idleTick)
			}
		case <-s.life.stopping:
			return
		}
	}
}

// initConn fills in a new connection.
func (s *Server) initConn(c *conn, tr transport, from *listener, addr, laddr string) {
	c.s, c.tr, c.owner, c.addr, c.laddr = s, tr, tr.owner(), addr, laddr
	c.weight.accounting = &s.accounting
	c.ID = s.nextID.Add(1)
	c.Proto = 2
	c.Owner = c
	c.Listener = from.Number
	c.created = time.Now()
	c.active = s.sinceStart()
	c.waiter.Wake = c.Resume
	s.logOut(c)
	if from.Network == "unix" {
		c.Flags |= command.ClientUnixSocket
	}
	if c.tls != nil {
		s.initTLS(c)
	}
	s.byID.add(c)
}

// release forgets a connection that is closed; its owner calls it.
func (s *Server) release(c *conn) {
	s.stopWaiting(c) // first: a worker that retries its command reads its state
	s.byID.remove(c)
	s.forgetTracking(c)
	s.ks.CancelWait(&c.waiter)
	s.unweigh(c)
	if c.parked == parkPause {
		s.pause.Forget(c)
		s.slotMoves.holds.Lot.Forget(c)
	}
	if c.imports != nil {
		s.slotMoves.EndImport(c.imports, "the connection to the source was lost")
	}
	s.dropOut(c)
	c.leaveHub()
	c.in, c.multi, c.queue = nil, nil, nil
	s.ks.Pool().FreeBuffer(&c.inBuf)
	s.abandonWatches(c)
	s.endMonitor(c)
}

// connOf is the connection that a command came from.
func connOf(x *command.Ctx) *conn { return x.C.Owner.(*conn) }

// workerOf is the worker that runs a command.
func workerOf(x *command.Ctx) *worker { return x.Owner.(*worker) }

// life is the state of the process' end.
type life struct {
	started  atomic.Bool
	begun    chan struct{}         // closed when Start is done
	failure  atomic.Pointer[error] // why it came, nil if somebody wanted it
	stopping chan struct{}         // closed when the end begins
	once     sync.Once
	done     chan struct{} // closed when everything is released, or the watchdog has given up on that
	end      func()        // closes done, once
	watchdog watchdog.Watchdog
}

func (l *life) init() {
	l.begun, l.stopping = make(chan struct{}), make(chan struct{})
	l.done = make(chan struct{})
	l.end = sync.OnceFunc(func() { close(l.done) })
}

// Close ends the node in good order and returns when everything is released. If the node
// cannot execute commands, it returns after shutdown-timeout without that; see Err.
func (s *Server) Close() {
	s.life.once.Do(func() {
		close(s.life.stopping)
		go func() {
			s.teardown()
			s.life.end()
		}()
	})
	<-s.life.done
}

// Done is closed when the node has ended, by Close or SHUTDOWN.
func (s *Server) Done() <-chan struct{} { return s.life.done }

// busyCounter is a counter that all loops change for every reply. The padding keeps it
// out of the cache lines of fields that they read for every command.
type busyCounter struct {
	_ [56]byte
	atomic.Int64
	_ [56]byte
}
