package server

import (
	"time"

	"clusternode/cluster"
	"clusternode/internal/netx/pausing"
	"clusternode/internal/storage/archive"
	"clusternode/slots"
)

// bindArchive creates the service for continuous backup.
func (s *Server) bindArchive() {
	a := archive.New(archive.Options{
		Config: s.cfg, Log: s.log, Repl: &s.repl.State, Snapshots: s.snaps, Host: archiveHost{primaryHost{s}}, RewriteAOF: s.aof.RewriteStrayed,
	})
	s.repl.archive, s.repl.Watcher = a, a
	s.env.Files = dumpFiles{s, a, &s.aof}
	s.WatchRole(func(bool) { a.HistoryChanged() })
}

// archiveHost implements archive.Host.
type archiveHost struct{ primaryHost }

func (h archiveHost) BeginBacklog() { h.s.ks.Gate(h.s.repl.primary.BeginBacklog) }

func (h archiveHost) ReplaceClusterID(old string) {
	_ = h.s.bus.node.Do(func(m *cluster.Machine, _ time.Duration) error {
		m.ReplaceClusterID(old)
		return nil
	}) // the next audit asks again
}

func (h archiveHost) Node() archive.Node {
	s := h.s
	paused := s.pause.Wanted(pausing.ForFailover) || s.pause.Wanted(pausing.ForShutdown)
	var n archive.Node
	n.Serving, n.Draining, n.Stopping = !s.repl.Replica.Load(), paused || s.ending(), s.life.leaving.underWay()
	n.Diverged, n.Mismatch = s.repl.link.Diverged() != "", s.repl.link.Verifier().Status().Mismatch
	for _, f := range s.repl.primary.Followers() {
		n.Replicas++
		if f.Standby {
			n.Standbys++
		}
	}
	n.Loading = s.snaps.CurrentLoad() != nil
	n.Serving = n.Serving && !s.recovering()
	if s.bus == nil {
		n.Slots = *slots.Full()
		return n
	}
	leased := s.bus.node.Leased() > 0 // first: a node that has lost its slots needs no lease
	v := s.bus.latest.Load()
	// A mark after a demotion would cost the node a full resynchronization.
	n.Draining = n.Draining || v.IsReplica() && n.Serving
	n.Serving = n.Serving && leased && !v.IsReplica()
	n.Unconfirmed = v.CommitRule().Unconfirmed
	n.Slots, n.Changing, n.Importing, n.Pinning = v.WholeSlots(), v.Held, v.Incoming != nil, s.env.Pinning
	n.ID, n.Shard, n.Cluster = v.MyID(), v.MyShardID(), v.ClusterID()
	if n.Alone = v.KnownNodes() == 1; n.Cluster == "" && n.Alone && v.OK() {
		n.Cluster = n.ID
	}
	n.ShardOf = v.ShardOf
	n.Epoch, n.CurrentEpoch = v.Epochs()
	regions := v.Regions()
	n.Standby, n.Promotion = regions.Self.Standby, uint64(regions.Promotion) // under which it could import slots
	n.HasRegion = regions.On() || regions.Self.Region != ""
	if regions.Self.Owner {
		n.Promotion = uint64(regions.Self.Claims)
	}
	n.Shared, n.SharedVersion = v.Shared().State, v.Shared().StateVersion
	for _, owner := range v.Table.Owned() {
		n.Janitor = owner == v.Table.Myself()
		break
	}
	return n
}
