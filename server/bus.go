package server

import (
	"sync"
	"sync/atomic"
	"time"

	"clusternode/cluster"
	"clusternode/gossip"
	"clusternode/gossip/member"
	"clusternode/internal/netx/listen"
	"clusternode/internal/netx/pausing"
	"clusternode/pubsub"
	"clusternode/slots"
)

// bus is the node's part in its cluster.
type bus struct {
	*member.Member
	node     *gossip.Node
	s        *Server
	topology chan struct{} // the table has changed; capacity 1
	latest   atomic.Pointer[cluster.View]
	started  atomic.Pointer[member.Member] // Member, for the driver, which runs before Start returns
	applying sync.Mutex                    // held while a table takes effect
	lost     lostSlots
}

// openBus starts the cluster bus if cluster support is enabled.
func (s *Server) openBus() (err error) {
	if !s.cfg.Bool("cluster-enabled") {
		return nil
	}
	b := &bus{s: s, topology: make(chan struct{}, 1)}
	b.Member, err = member.Start(member.Options{
		Config: s.cfg, Log: s.log, Host: memberHost{s}, Keyspace: memberHost{s}, Stopping: s.life.stopping, Tasks: &s.tasks,
		Bus: gossip.Config{
			FS: s.fs, DialControl: s.net.dialControl, TLS: gossip.TLS{Server: s.net.tls.PeerConfig, Client: s.net.tls.ClientConfig},
			Published: b.published, Lost: b.drop, Emptied: b.empty, Stuck: b.silent, Usage: s.clusterUsage,
			Message:       func(sharded bool, channel, text []byte) { b.message(0, sharded, channel, text) },
			TenantMessage: b.message, Direct: b.redirected, Missed: b.missed,
			Answer:   s.hub.AnswerFences(s.hub.AnswerReceivers(s.slotMoves.open.Answer(s.scripting.answerPeer))),
			Progress: s.repl.Commits.Progress, Unsaved: func(why error) { s.deny(denyTopology, why != nil) },
		},
	})
	if err != nil {
		return err
	}
	b.node = b.Node()
	s.hub.Fence.Round = func() bool { return s.hub.AwaitPublished(b.node) }
	b.started.Store(b.Member)
	s.bus, s.env.Cluster = b, b.node
	s.env.Departure = &s.life.leaving.drain.departure
	sets := s.repl.link.Retained()
	s.env.Retained = sets
	sets.SetShards(b.ServingShards)
	s.repl.link.SetCluster(member.PrimaryCheck{Member: b.Member, Filled: s.filledSlots})
	s.initSlotMigrations(s.connectSharing())
	if b.IsReplica() { // it follows its primary as soon as it knows where that is
		s.becomeReplica()
		s.judgeData()
	}
	s.log.Notice("Node %s, cluster bus on port %d", b.node.View().MyID(), b.node.BusPort())
	s.cfg.Hook("tls-replication", func() error {
		b.topologyChanged() // the primary is at its other port
		return nil
	})
	b.ReviewPasswords()
	s.cfg.Hook("bind", b.rebind)
	return nil
}

// memberHost implements member.Host.
type memberHost struct{ s *Server }

func (h memberHost) Data() cluster.Data     { return h.s.clusterData() }
func (h memberHost) Gate(f func())          { h.s.ks.Gate(f) }
func (h memberHost) Replicas() int          { return h.s.repl.primary.LocalReplicaCount() }
func (h memberHost) PasswordRequired() bool { return h.s.PasswordRequired() }

func (h memberHost) AnybodyMayMeet() bool {
	return !h.s.PasswordRequired() && h.s.access.Users.Default().User().MayRun("cluster|meet")
}

func (h memberHost) OperatorPasswords() []gossip.PasswordHash {
	return h.s.access.Users.PasswordsFor("cluster|meet")
}

func (h memberHost) AwaitCommit(end time.Time) bool { return h.s.awaitCommit(end) }

func (h memberHost) AskFinalAcks() { h.s.repl.askFinalAcks() }

func (h memberHost) PauseWrites(on bool) {
	if on {
		h.s.pause.Hold(pausing.ForFailover)
	} else {
		h.s.pause.Release(pausing.ForFailover)
	}
}

// rebind applies CONFIG SET bind to the bus. A node announces one IP address for
// its client port and its bus port, so they have to move together.
func (b *bus) rebind() error {
	bind := b.s.cfg.Strings("bind")
	if len(bind) == 0 {
		return member.ErrNoBind
	}
	if err := b.node.SetBind(bind); err != nil {
		b.s.log.Warning("Failed to apply bind: %v", err)
		return listen.ErrNoBind
	}
	return nil
}

// stuck reports whether a loop or the AOF has made no progress for longer than the stall
// limit, or the watchdog has found a stall: then the others shall see this node fail.
// The driver and /healthz call it.
func (b *bus) stuck() bool {
	limit := int64(cluster.StallLimit(time.Duration(b.s.cfg.Int("cluster-node-timeout")) * time.Millisecond))
	now := b.s.sinceStart()
	for _, l := range b.s.loops {
		if since := l.busySince(); since != 0 && now-since > limit {
			return true
		}
	}
	return b.s.aof.StalledFor(now) > limit || b.s.stall() != ""
}

// silent reports whether the node stops its heartbeats. A blocked node does so before it counts as stuck.
func (b *bus) silent() bool { return b.s.life.watchdog.Blocked() || b.stuck() }

// empty deletes everything: the node was a replica and is a primary without slots
// now.
func (b *bus) empty() {
	replicated := b.s.scripting.functions.Load()
	b.s.tasks.Go(func() {
		b.s.followNobody("the node was reset", nil)
		b.s.ks.Gate(func() { b.s.dropLibraries(replicated) })
		b.lost.add(slots.Full())
		if b.dropPending() {
			b.s.snaps.SaveAfterReset()
		}
	})
}

// tableChanged publishes a new slot table.
func (s *Server) tableChanged(t *slots.Table) {
	for _, l := range s.hub.Stranded(s.table.Load(), t) {
		s.kill(l.Member.Client().Conn())
	}
	s.forgetUsage(s.table.Swap(t), t)
	s.redirectBlocked()
	if s.hub.Topics(pubsub.Shard) > 0 {
		s.tasks.Go(s.sweepShardChannels)
	}
}

// busStats describes the cluster links, if there is a bus.
func (s *Server) busStats() member.Stats {
	if s.bus == nil {
		return member.Stats{}
	}
	return s.bus.Stats()
}

// busLinksNear is busLinks if they can matter for a limit that clients and links
// share, else 0: counting them takes a while in a large cluster.
func (s *Server) busLinksNear(clients, limit int64) int64 {
	const perNode = 2 // one link in each direction
	if s.bus == nil || clients+perNode*int64(s.bus.node.View().KnownNodes()) <= limit {
		return 0
	}
	return int64(s.busStats().Links)
}

// historyBegins tells the cluster, if there is one, of a new replication ID.
func (b *bus) historyBegins() {
	if b != nil {
		b.HistoryBegins()
	}
}

// busReplica reports whether the node is a replica in its cluster.
func (s *Server) busReplica() bool { return s.bus != nil && s.bus.node.View().IsReplica() }
