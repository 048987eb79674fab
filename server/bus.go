package server

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/cluster"
	"clusternode/config"
	"clusternode/gossip"
	moves "clusternode/migration" // server.migration is one of keys
	"clusternode/slots"
)

// bus is the node's part in its cluster.
type bus struct {
	node      *gossip.Node
	s         *Server
	topology  chan struct{} // the table has changed; capacity 1
	latest    atomic.Pointer[cluster.View]
	applying  sync.Mutex  // held while a table takes effect
	handsOver config.Var  // auto-failover-on-shutdown
	holds     *time.Timer // ends the pause for a replica that does not take over

	warnedOpen               atomic.Bool // see warnIfOpen
	followedID, warnedNoPort string      // see primaryAddress
}

// busPortOffset is where the cluster port lies above the client port.
const busPortOffset = 10000

// openBus starts the cluster bus if cluster support is enabled.
func (s *Server) openBus() error {
	if !s.cfg.Bool("cluster-enabled") {
		return nil
	}
	if n := len(s.cfg.ClusterListeners()); n > cluster.MaxListeners {
		return fmt.Errorf("cluster-listener is specified %d times, but the maximum is %d", n, cluster.MaxListeners)
	}
	b := &bus{s: s, topology: make(chan struct{}, 1), handsOver: s.cfg.Var("auto-failover-on-shutdown")}
	if err := b.checkAddress(); err != nil {
		return err
	}
	b.holds = time.AfterFunc(time.Hour, func() { s.pause.release(pauseFailover) })
	secrets := b.secrets()
	node, err := gossip.Start(gossip.Config{
		Cluster: b.config(), Dir: s.cfg.String("dir"), File: s.cfg.String("cluster-config-file"), FS: s.fs, Bind: s.cfg.Strings("bind"),
		Secret: secrets.Current, AlternateSecret: secrets.Alternate, SecretOptional: secrets.Optional,
		SendLimit: s.cfg.Int("cluster-link-sendbuf-limit"), SourceAddr: s.cfg.String("bind-source-addr"), Log: busLog{s},
		DialControl: s.dialControl,
		TLS:         gossip.TLS{Required: s.cfg.Bool("tls-cluster"), Server: s.tlsPeerConfig, Client: s.tlsClientConfig},
		Published:   b.published,
		Message:     b.message,
		Lost:        b.drop,
		Emptied:     b.empty,
		Stuck:       b.stuck,
		Data:        s.clusterData,
		Pause:       b.hold,
		Resume:      func() { s.pause.release(pauseFailover) },
		Await:       b.await,
	})
	if err != nil {
		return fmt.Errorf("starting the cluster bus: %w", err)
	}
	b.node = node
	s.bus, s.env.Cluster = b, node
	if node.View().IsReplica() { // it follows its primary as soon as it knows where that is
		s.becomeReplica()
		s.judgeData()
	}
	s.log.Notice("Node %s, cluster bus on port %d", node.View().MyID(), node.BusPort())
	s.cfg.HookAll(func() error { return node.Configure(b.config()) },
		"cluster-node-timeout", "cluster-require-full-coverage", "cluster-allow-reads-when-down", "cluster-announce-ip",
		"cluster-announce-port", "cluster-announce-bus-port", "cluster-announce-hostname", "cluster-announce-human-nodename",
		"cluster-preferred-endpoint-type", "cluster-allow-replica-migration", "cluster-replica-no-failover", "port",
		"cluster-replica-validity-factor", "repl-ping-replica-period", "cluster-migration-barrier", "tls-port", "cluster-announce-tls-port")
	s.cfg.Hook("tls-replication", func() error {
		b.topologyChanged() // the primary is at its other port
		return nil
	})
	b.hookSecurity()
	b.warnIfOpen()
	s.cfg.Hook("bind", b.rebind)
	s.cfg.Hook("bind-source-addr", func() error { return node.SetSourceAddr(s.cfg.String("bind-source-addr")) })
	s.cfg.Hook("cluster-link-sendbuf-limit", func() error {
		node.SetSendLimit(s.cfg.Int("cluster-link-sendbuf-limit"))
		return nil
	})
	return nil
}

// config is the machine's configuration, read from the directives.
func (b *bus) config() cluster.Config {
	c := b.s.cfg
	port, tlsPort := int(c.Int("port")), int(c.Int("tls-port"))
	busPort := int(c.Int("cluster-port"))
	if busPort == 0 {
		busPort = defaultBusPort(port, tlsPort, c.Bool("tls-cluster"))
	}
	endpoint := cluster.EndpointIP
	switch c.String("cluster-preferred-endpoint-type") {
	case "hostname":
		endpoint = cluster.EndpointHostname
	case "unknown-endpoint":
		endpoint = cluster.EndpointUnknown
	}
	var outer [cluster.MaxListeners]slots.Endpoint
	for i, l := range c.ClusterListeners() {
		outer[i] = slots.Endpoint{Host: l.AnnouncedHost, Port: l.AnnouncedPort}
	}
	return cluster.Config{
		NodeTimeout: time.Duration(c.Int("cluster-node-timeout")) * time.Millisecond,
		Port:        port, TLSPort: tlsPort, BusPort: busPort, AnnounceTLSPort: int(c.Int("cluster-announce-tls-port")),
		AnnounceIP: c.String("cluster-announce-ip"), AnnouncePort: int(c.Int("cluster-announce-port")),
		AnnounceBusPort: int(c.Int("cluster-announce-bus-port")), AnnounceHostname: c.String("cluster-announce-hostname"),
		AnnounceHumanNodename: c.String("cluster-announce-human-nodename"), PreferredEndpoint: endpoint,
		ShardName: c.String("cluster-shard-name"), Outer: outer,
		RequireFullCoverage: c.Bool("cluster-require-full-coverage"), AllowReadsWhenDown: c.Bool("cluster-allow-reads-when-down"),
		AllowReplicaMigration: c.Bool("cluster-allow-replica-migration"), ReplicaNoFailover: c.Bool("cluster-replica-no-failover"),
		ValidityFactor: int(c.Int("cluster-replica-validity-factor")), ReplicaPing: time.Duration(c.Int("repl-ping-replica-period")) * time.Second,
		Migration: moves.Replicas{}, MigrationBarrier: int(c.Int("cluster-migration-barrier")),
	}
}

// busLog brings the bus' lines into the node's log.
type busLog struct{ s *Server }

// Log implements gossip.Logger.
func (l busLog) Log(level cluster.LogLevel, text string) {
	switch level {
	case cluster.LogDebug:
		l.s.log.Debug("%s", text)
	case cluster.LogVerbose:
		l.s.log.Verbose("%s", text)
	case cluster.LogNotice:
		l.s.log.Notice("%s", text)
	default:
		l.s.log.Warning("%s", text)
	}
}

// stuck reports whether a loop or the AOF has made no progress for longer than the node
// timeout: then the others shall see this node fail. It runs on the driver's
// goroutine.
func (b *bus) stuck() bool {
	limit := b.s.cfg.Int("cluster-node-timeout") * int64(time.Millisecond)
	now := b.s.sinceStart()
	for _, l := range b.s.loops {
		if since := l.busySince(); since != 0 && now-since > limit {
			return true
		}
	}
	return b.s.aofStalledFor(now) > limit
}

// empty deletes everything: the node was a replica and is a primary without slots
// now.
func (b *bus) empty() {
	replicated := b.s.functions.Load()
	b.s.tasks.Go(func() {
		b.s.followNobody("the node was reset")
		b.s.ks.Gate(func() { b.s.dropLibraries(replicated) })
		if b.dropNow(slots.Full()) {
			b.s.saveAfterReset()
		}
	})
}

// drop deletes the keys of slots that this node does not serve any more. The driver calls it:
// it must not wait, so a goroutine does the work. While data is loaded at the start there
// is nothing to delete yet, and the append-only file would not hear of it.
func (b *bus) drop(set *slots.Set) {
	copied := *set
	b.s.tasks.Go(func() { b.dropNow(&copied) })
}

// dropNow does the work of drop. It reports false if the node stopped first.
func (b *bus) dropNow(set *slots.Set) bool {
	if !b.s.awaitRecovery() {
		return false
	}
	b.s.clearSlots(set, b.isLost)
	_ = b.node.Do(func(m *cluster.Machine, now time.Duration) error {
		m.Deleted(now, set)
		return nil
	}) // fails when the node ends: its next start does it again
	return true
}

// isLost reports whether the keys of a slot, which is locked, have to go. It may have come back,
// or its keys come again. A replica has the keys of its primary's slots, and is told what
// to delete.
func (b *bus) isLost(s slots.Slot) bool {
	t, v := b.s.table.Load(), b.latest.Load()
	if t == nil {
		return true
	}
	comes := v != nil && v.Incoming != nil && v.Incoming.Has(s)
	return t.Owner(s) != t.Myself() && t.Importing(s) == slots.NoNode && !b.s.repl.Replica.Load() && !comes
}

// clearSlots deletes the keys of slots if that is right when the slot is locked.
func (s *Server) clearSlots(set *slots.Set, right func(slots.Slot) bool) {
	w := s.pool.get()
	defer s.pool.put(w)
	for slot := range set.All() {
		w.locker.Lock(slot)
		if p := s.ks.Part(0, slot); right(slot) {
			s.slotLost(p)
			s.propagateCleared(p)
			p.Clear()
		}
		w.locker.Unlock(slot)
	}
}

// tableChanged publishes a new slot table.
func (s *Server) tableChanged(t *slots.Table) {
	s.forgetUsage(s.table.Swap(t), t)
	s.redirectBlocked()
	s.sweepShardChannels()
}

func (s *Server) closeBus() {
	if s.bus != nil {
		s.bus.node.Close()
		s.bus.holds.Stop()
	}
}

// busLinks is the number of cluster links.
func (s *Server) busLinks() int {
	if s.bus == nil {
		return 0
	}
	return len(s.bus.node.Links())
}

// busLinksNear is busLinks if they can matter for a limit that clients and links
// share, else 0: counting them takes a while in a large cluster.
func (s *Server) busLinksNear(clients, limit int64) int64 {
	const perNode = 2 // one link in each direction
	if s.bus == nil || clients+perNode*int64(s.bus.node.View().KnownNodes()) <= limit {
		return 0
	}
	return int64(s.busLinks())
}

// busLinkBytes is what waits in the cluster links to be sent.
func (s *Server) busLinkBytes() (sum int64) {
	if s.bus == nil {
		return 0
	}
	for _, l := range s.bus.node.Links() {
		sum += l.SendBufAllocated
	}
	return sum
}

// busPrimary is where the primary of this node is, if it is a replica; port 0: that
// is not known yet, or the primary has no port of the kind that tls-replication selects.
func (s *Server) busPrimary() (host string, port int, ok bool) {
	if !s.busReplica() {
		return "", 0, false
	}
	v := s.bus.node.View()
	host, port = v.ClientAddress(v.MyPrimaryID(), s.cfg.Bool("tls-replication"))
	return host, port, true
}

// busReplica reports whether the node is a replica in its cluster.
func (s *Server) busReplica() bool { return s.bus != nil && s.bus.node.View().IsReplica() }
