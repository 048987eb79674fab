package server

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"clusternode/config"
	"clusternode/internal/access/acl"
	"clusternode/internal/access/fanout"
	"clusternode/internal/access/proxy"
	"clusternode/internal/command/core"
	"clusternode/internal/netx"
	"clusternode/internal/netx/listen"
	"clusternode/internal/netx/reserve"
	"clusternode/internal/netx/tlsstate"
	"clusternode/internal/observe/info"
	"clusternode/internal/observe/watchdog"
	"clusternode/internal/observe/web"
	"clusternode/internal/push/hub"
	"clusternode/internal/push/invalidation"
	"clusternode/internal/redislog"
	"clusternode/internal/script/store"
	"clusternode/internal/search"
	"clusternode/internal/sentinel"
	"clusternode/internal/sharedstate/sharing"
	"clusternode/internal/snapshot"
	"clusternode/internal/sys/osproc"
	"clusternode/internal/tenant/isolation"
	"clusternode/internal/vfs"
	"clusternode/keyspace"
	"clusternode/migration/transfer"
	"clusternode/replication/replstate"
	"clusternode/slots"
)

// Options configures a Server.
type Options struct {
	Config *config.Config
	Log    *redislog.Logger
	// Goroutines serves every connection with a goroutine, as on systems
	// without event loops.
	Goroutines bool
	// FS is the file system for the AOF, the RDB file and nodes.conf. If nil, that of the operating system is used.
	FS vfs.FS
	// DialControl, if not nil, is net.Dialer's Control function for each connection to another node. It
	// may refuse the connection.
	DialControl func(network, address string, c syscall.RawConn) error
	// TenantData lets a server outside cluster mode load the databases of tenants. It is for tools that convert files.
	TenantData bool
}

// Server is one node.
type Server struct {
	// These fields are constant after New.
	cfg      *config.Config
	log      *redislog.Logger
	fs       vfs.FS
	ks       *keyspace.Keyspace
	env      core.Env
	specs    knownSpecs
	loops    []*loop
	pool     *pool
	janitor  *janitor
	bus      *bus               // nil without cluster support
	sentinel *sentinel.Sentinel // nil outside sentinel mode
	hub      *hub.Hub[*conn, connOwner]
	search   *search.Service
	start    startup

	// Commands read these fields all the time, and they rarely change. Keep counters out of their cache lines.
	table atomic.Pointer[slots.Table] // routes commands; nil without cluster support
	clock osproc.WallClock

	access  acl.Store
	shared  *sharing.Service
	routes  sharing.Routes
	lim     limits
	obs     observation
	pause   pause
	repl    replicationState
	denials atomic.Uint32 // the denial bits: the states in which the node refuses commands

	aof       appendOnly
	barrier   barrier
	scripting scripting
	keyMoves  transfer.Keys
	snaps     *snapshot.Service
	slotMoves slotMoves

	memory   memoryLimit
	clients  clientSet
	tracking invalidation.Service[*conn, connOwner]
	counters info.Counters
	rates    info.Rates
	info     *info.Node // constant after New

	net   network
	tasks sync.WaitGroup // goroutines that end by themselves; teardown waits for them
	life  life
}

// knownSpecs are the commands that dispatch recognizes by pointer, even if they are renamed.
type knownSpecs struct{ exec, unwatch, migrate *core.Spec }

// startup holds the values that New records.
type startup struct {
	time   time.Time
	memory int64 // used_memory of the empty node
	runID  string
}

// network holds the node's ports and the means to accept and open connections.
type network struct {
	goroutines  bool // connections are served by goroutines instead of event loops
	dialControl func(network, address string, c syscall.RawConn) error
	proxy       *proxy.Proxy // nil without a proxy port
	sessions    *proxy.Group // its clients, if goroutines serve them
	fanout      *fanout.Node // runs commands on all shards
	page        web.Server   // serves the metrics and the dashboard
	tls         *tlsstate.State
	handshakes  *netx.Handshakes
	reserve     reserve.Pool
	listeners   *listen.Set
	streams     streamSet
	stoppedSet  atomic.Bool // a CONFIG SET, which may replace the listeners, is running under the global lock
}

// New builds a node and opens its sockets. Nothing is served before Start.
func New(o Options) (*Server, error) {
	s := &Server{cfg: o.Config, log: o.Log, fs: o.FS, start: startup{time: time.Now()}}
	s.net.goroutines, s.net.dialControl = o.Goroutines || !haveLoops, o.DialControl
	if s.fs == nil {
		s.fs = vfs.OS
	}
	s.start.runID = replstate.RandomID()
	s.clock.Init(s.sinceStart)
	s.life.init()
	s.life.leaving.drain = drainer{log: s.log, stopping: s.life.stopping, clients: &s.clients.byID}
	s.net.tls = tlsstate.New(s.cfg, s.log, &s.tasks, s.life.stopping)
	s.net.listeners = listen.NewSet(s.cfg, s.log, func() bool { return s.net.tls.ServerConfig() != nil })
	s.scripting.functions = store.NewLibraries(s.log)
	s.scripting.replicator = store.NewReplicator(&s.scripting.cache, s.scriptPeers)
	s.scripting.tenants = store.NewTenants(&s.env.Tenants, s.scripting.replicator)
	s.shared = sharing.New(sharing.Options{Config: s.cfg, Log: s.log, FS: s.fs, Host: sharingHost{s}, Stopping: s.life.stopping, SetStaleAOFAside: s.aof.SetStaleAside})
	s.net.fanout = fanout.New(fanout.Dependencies{Host: fanoutHost{proxyHost{s: s}}, Config: s.cfg, Env: &s.env, Access: &s.access, Repl: &s.repl.State, Diverged: s.repl.link.Diverged})
	s.pause.Freeze = func(on bool) {
		s.holdExpiry(on)
		if !on && !ended(s.life.stopping) {
			s.tasks.Go(s.repl.askAfterPause)
		}
	}
	s.keyMoves.Init(migrateHost{transferHost{s}, &s.slotMoves.holds}, &s.repl.State, s.life.stopping)
	ks, err := keyspace.New(s.initDatabases(o.TenantData))
	if err != nil {
		return nil, fmt.Errorf("reserving memory: %w", err)
	}
	s.ks = ks
	s.start.memory = ks.Memory().Used()
	s.search = newSearch(s)
	s.bindLostWrites()
	s.snaps = s.newSnapshots()
	s.bindPrimary()
	if err := s.build(); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// build runs the steps of New that can fail. Close undoes them after a failure at any point.
func (s *Server) build() error {
	if err := s.buildCommands(); err != nil {
		return err
	}
	if err := s.buildServices(); err != nil {
		return err
	}
	return s.openNetwork()
}

// buildCommands creates the command table, the users and the environment of the handlers.
func (s *Server) buildCommands() error {
	s.hub = hub.New(hubHost{s}, &s.env)
	table, err := s.commandTable()
	if err != nil {
		return err
	}
	s.env.KS, s.env.Table, s.env.Node, s.env.Sentinel = s.ks, table, s, s.cfg.Sentinel()
	if err := s.access.Open(s.cfg, s.log, table); err != nil {
		return err
	}
	s.env.Access = s
	s.search.Definitions.FollowStream(table)
	s.snaps.KeepIndexes(s.search.Definitions)
	if s.cfg.Bool("cluster-enabled") {
		isolation.Install(isolation.Options{Env: &s.env, Users: s.access.Users, Host: aclHost{s}, Change: s.shared.ChangeTenant, Latency: &s.obs.latency, Version: Version})
		s.obs.latency.FollowTenants(&s.env)
		s.net.fanout.Install()
	}
	s.env.Config = configStore{s.cfg, s}
	s.env.Topics = hubCosts{topicCosts{s.hub.Registry}, s.hub}
	s.env.Tenants.Watch(func() { s.hub.Prune(s.env.Tenants.Removed) })
	s.env.Replicas = streamReplicas{s}
	s.env.Events = keyEvents{s}
	s.specs = knownSpecs{exec: table.Original("exec"), unwatch: table.Original("unwatch"), migrate: table.Original("migrate")}
	return nil
}

// buildServices creates the services and binds them to their directives. It needs the command table.
func (s *Server) buildServices() error {
	if err := s.files().Fit(s.log); err != nil {
		return err
	}
	s.initScripting(s.env.Table)
	s.initReplication(s.cfg)
	s.bindLimits(s.cfg)
	s.obs.latency.Bind(s.cfg, s.env.Table)
	s.tracking.Bind(invalidationHost{s}, &s.env, s.cfg)
	if err := s.shared.RestoreSettings(); err != nil {
		return err
	}
	s.bindArchive()
	s.bindAOF()
	s.repl.failover = s.newFailover()
	s.bindLink()
	s.pool = newPool(s)
	s.janitor = newJanitor(s.ks)
	return s.openSentinel()
}

// openNetwork opens the ports. TLS precedes the listeners, which precede the loops.
// The proxy precedes the cluster bus, whose views it receives.
func (s *Server) openNetwork() error {
	if err := s.openTLS(); err != nil {
		return err
	}
	if err := s.net.listeners.Open(); err != nil {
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
	recordChanges(s) // the bus has added the variants of shared commands
	s.info = s.newInfoNode()
	return s.openHTTP()
}

// makeLoops creates the event loops and gives the listeners to the first one.
func (s *Server) makeLoops() error {
	ring := s.cfg.String("io-uring")
	if s.net.goroutines && ring == "yes" {
		return errors.New("io-uring yes needs event loops, which exist only on Linux; set io-uring to auto or no")
	}
	if s.net.goroutines {
		return nil
	}
	for i := range s.cfg.EventLoops() {
		l, err := newLoop(s, i)
		if err != nil {
			return err
		}
		s.loops = append(s.loops, l)
	}
	if err := useRings(s.loops, ring, s.log); err != nil {
		return err
	}
	for _, ln := range s.net.listeners.All() {
		if ln.NeedsGoroutine() {
			continue
		}
		if err := s.loops[0].listenOn(ln); err != nil {
			return err
		}
	}
	return nil
}

// Start begins to serve clients. It loads a small dataset first, and a larger one in the background; see Loaded.
func (s *Server) Start() {
	if s.sentinel != nil {
		s.startSentinel()
	} else {
		s.startData()
	}
	for _, ln := range s.net.listeners.All() { // before the loops run, because a client's CONFIG SET may replace the listeners
		if s.net.goroutines || ln.NeedsGoroutine() {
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
		s.tasks.Go(func() { s.scripting.replicator.Run(s.life.stopping) })
		s.tasks.Go(func() { s.scripting.tenants.Run(s.life.stopping) })
		s.tasks.Go(s.bus.FollowSeeds)
		s.bus.ServeAutopilot(pilotHost{s}, s.fs)
	}
	s.net.page.Serve()
	s.tasks.Go(s.cron)
	s.tasks.Go(func() { s.obs.changes.Run(s.life.stopping) })
	go s.life.watchdog.Run(watchdogHost{s}, s.ks, s.cfg, s.log, s.life.done) // it also watches the teardown
	close(s.life.begun)
}

// startData starts the keyspace and loads the dataset.
func (s *Server) startData() {
	s.log.Notice("Server initialized")
	s.ks.Start(keyspace.HousekeepingOptions{
		Expired: s.housekeepingRemoved, FieldsExpired: s.housekeepingFields, NameFields: s.repl.feedsReplicas,
		HasListeners: s.hasExpiryListeners, Held: s.slotHeld, LinkChanged: s.linkChanged, WantsLinks: s.tracking.Active,
	})
	s.apply(func() error {
		s.ks.SetPace(int(s.cfg.Int("hz")), int(s.cfg.Int("active-expire-effort")))
		return nil
	}, "hz", "active-expire-effort")
	s.loadAtStart()
	if s.bus != nil {
		s.startTenantUpkeep()
	}
}

// teardown releases everything, in the reverse order of New. No command runs afterwards.
func (s *Server) teardown() {
	if s.sentinel != nil {
		s.sentinel.Close()
	}
	s.repl.link.Stop()
	s.snaps.Stop()
	s.net.page.Close()
	s.net.fanout.Close()
	if s.bus != nil {
		s.bus.Close()
	}
	s.life.leaving.drain.linger.Stop()
	s.net.listeners.Close()
	s.net.reserve.Close()
	if s.net.handshakes != nil {
		s.net.handshakes.Close() // before the loops, to which they hand connections
	}
	for _, l := range s.loops {
		l.stop()
	}
	s.net.streams.close()
	if s.net.sessions != nil {
		s.net.sessions.Close()
	}
	s.pause.Close()
	s.slotMoves.holds.Lot.Close()
	s.scripting.tenantHold.Close()
	s.tasks.Wait()
	s.aof.Close()
	s.repl.lost.Close()
	s.proveShutdown()
	s.keyMoves.Close()
	s.search.Close()
	if s.janitor != nil {
		s.janitor.stop()
	}
	if s.pool != nil {
		s.pool.close()
	}
	s.ks.Close()
}

// The periods of the node's and the loops' cron, when busy and when idle. Waking an idle process costs
// far more than the cron's work, because it restarts the Go scheduler's monitor.
const (
	tickEvery = 100 * time.Millisecond
	idleTick  = time.Second
)

// cron runs the node's periodic tasks until it stops.
func (s *Server) cron() {
	next := time.NewTimer(tickEvery)
	defer next.Stop()
	var heap osproc.HeapTrimmer
	for {
		select {
		case <-next.C:
			s.counters.PeakMemory.Raise(s.usedMemory())
			s.muteBus()
			mayWrite := !s.life.cronPaused.Load() && !s.snaps.FilesFrozen() && !s.life.leaving.exiting()
			if mayWrite {
				s.snaps.SaveIfDue()
				s.aof.RewriteIfDue()
			}
			s.aof.writeLog.Tick(mayWrite)
			s.aof.RetryProofRemoval()
			s.throttleForAOF()
			s.env.Tenants.Ledger.Review()
			s.keyMoves.CloseIdle()
			s.repl.Stream.ReleaseSpare(time.Now())
			if !s.snaps.Running() { // garbage collection would wait for the snapshot's thread while it yields
				heap.Tick(s.clientMemory(), s.tasks.Go)
			}
			if s.sampleRates() && s.sentinel == nil { // the pings of other sentinels never stop
				next.Reset(osproc.Aligned(tickEvery))
			} else {
				next.Reset(osproc.Aligned(idleTick))
			}
		case <-s.life.stopping:
			return
		}
	}
}

// connOf returns the connection that sent a command.
func connOf(x *core.Ctx) *conn { return x.C.Owner.(*conn) }

// workerOf returns the worker that runs a command.
func workerOf(x *core.Ctx) *worker { return x.Owner.(*worker) }

// life tracks the node's startup and shutdown.
type life struct {
	started    atomic.Bool
	cronPaused atomic.Bool   // DEBUG PAUSE-CRON
	begun      chan struct{} // closed when Start returns
	loaded     chan struct{} // closed when the initial load has finished
	leaving    shutdown
	failure    atomic.Pointer[error] // why the node stopped; nil if it was asked to
	stopping   chan struct{}         // closed when Close begins
	once       sync.Once
	done       chan struct{} // closed when everything is released, or the watchdog has given up on that
	end        func()        // closes done, once
	watchdog   watchdog.Watchdog
}

func (l *life) init() {
	l.begun, l.stopping = make(chan struct{}), make(chan struct{})
	l.loaded, l.done = make(chan struct{}), make(chan struct{})
	l.end = sync.OnceFunc(func() { close(l.done) })
}

// Close stops the node and returns when everything is released. If the node cannot execute commands,
// it gives up after shutdown-timeout; see Err.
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

// Done returns a channel that is closed when the node has stopped, after Close or SHUTDOWN.
func (s *Server) Done() <-chan struct{} { return s.life.done }
