package server

import (
	"context"
	"errors"
	"net"

	"clusternode/internal/command/core"
	"clusternode/internal/commit"
	"clusternode/internal/netx"
	"clusternode/internal/script"
	"clusternode/keyspace"
	"clusternode/replication"
	"clusternode/replication/replica"
)

func (s *Server) initLink() {
	s.repl.link.Init(replica.Options{
		Keyspace: s.ks, Config: s.cfg, Log: s.log, FS: s.fs, Repl: &s.repl.State, Snapshots: s.snaps, Failover: s.repl.failover,
		AOF: &s.aof.AOF, AOFStats: s.aof.Stats, Host: linkHost{s}, Dataset: linkHost{s}, Tasks: &s.tasks, Stopping: s.life.stopping, Started: s.start.time,
		WriteLog:        &s.aof.writeLog,
		ServedElsewhere: s.servedElsewhere,
		ShuttingDown:    s.life.leaving.underWay,
		Compresses:      s.memory.compression.onThroughout,
		IndexNotice:     func(last string) string { return s.search.Indexer.State().Notice(last) },
		BeforeFullSync:  func(ctx context.Context) { s.repl.archive.AwaitLastSegment(ctx) },
		LeftShard:       func() bool { return s.bus != nil && s.bus.node.View().HasForeignData() },
		Piloted:         func() bool { return s.bus != nil && s.bus.node.View().Autopilot().Acts },
		ClientActivity: func() (n int64, ok bool) {
			for _, l := range s.loops {
				n += l.lastStep()
			}
			return n, s.repl.primary.ReplicaCount() == 0
		},
		QueueLimit: func() int64 {
			allowed := s.bus != nil && s.bus.node.View().Durability().Receipts
			if !allowed || s.aof.SyncsEachWrite() || s.life.watchdog.Stall() != "" {
				return 0
			}
			return commit.QueueLimit(s.lim.maxMemory.Load())
		},
		Leading: func() bool {
			if s.repl.primary.ReplicaCount() == 0 { // first, because a node that is starting has no view
				return false
			}
			n := archiveHost{primaryHost{s}}.Node()
			return n.Serving && !n.Unconfirmed && !n.Draining && !n.Stopping
		},
	})
	s.repl.link.Retained().CountAsFree(s.repl.primary.DiskBufferSize)
}

// linkHost implements replica.Host and replica.Dataset.
type linkHost struct{ s *Server }

func (h linkHost) LinkChanged()                        { h.s.judgeData() }
func (h linkHost) SetIdentity(id replication.Identity) { h.s.setIdentity(id) }
func (h linkHost) DisconnectReplicas(why string)       { h.s.repl.primary.DisconnectReplicas(why) }
func (h linkHost) LogHandshakeFailure(what string, err error) {
	h.s.net.tls.LogHandshakeFailure(what, err)
}
func (h linkHost) Port() int                                { return h.s.net.listeners.Port() }
func (h linkHost) SyncedOffset() int64                      { return h.s.aof.OnDisk() }
func (h linkHost) SetHollow(on bool)                        { h.s.aof.SetHollow(on) }
func (h linkHost) SetLibraries(list []script.StoredLibrary) { h.s.scripting.functions.Set(list) }
func (h linkHost) InvalidateTracking()                      { h.s.tracking.InvalidateAll(nil) }

func (h linkHost) Dial(ctx context.Context, addr string) (net.Conn, error) {
	if h.s.bus != nil && h.s.bus.node.Duplicate() {
		return nil, errors.New("another running process has this node's ID")
	}
	nc, err := h.s.repl.Timeout.Dial(ctx, h.s.dialer(0, "tls-replication"), addr)
	if err != nil {
		return nil, err
	}
	return netx.Unpoll(nc), nil
}

func (h linkHost) PrimaryID() string {
	if h.s.bus == nil {
		return ""
	}
	return h.s.bus.node.View().MyPrimaryID()
}

func (h linkHost) Synchronous() bool {
	return h.s.bus != nil && !h.s.bus.node.View().Durability().Async()
}

func (h linkHost) MemberName() string {
	if h.s.bus == nil {
		return ""
	}
	return h.s.bus.node.View().Durability().Name
}

func (h linkHost) PauseEnds() <-chan struct{} {
	if h.s.pause.Until.Load() == 0 {
		return nil
	}
	return h.s.pause.Ends()
}

func (h linkHost) NewApplier(in *replica.Input, nc net.Conn) replica.Applier {
	return h.s.newApplier(in, nc)
}

func (h linkHost) ServeWaiting(keys []core.ReadyKey) {
	if len(keys) == 0 {
		return
	}
	h.s.pool.use(func(w *worker) {
		w.cx.Ready = append(w.cx.Ready, keys...)
		w.serveUnlocked(nil)
	})
}

func (h linkHost) Expire(keys []replica.ExpiringKey) {
	h.s.pool.use(func(w *worker) {
		for _, k := range keys {
			w.expireOne(k)
			w.x.Yield()
		}
	})
}

// expireOne removes a key if its time has passed, and forgets it if it has none.
func (w *worker) expireOne(k replica.ExpiringKey) {
	s, key := w.s, []byte(k.Key)
	slot, hash := s.env.Pinning.Of(k.DB, key), s.ks.Hash(key)
	w.x.LockSlot(slot)
	defer s.ks.Unlock(slot)
	p := s.ks.Part(k.DB, slot)
	switch e := p.Find(hash, key); {
	case !e.Exists() || !e.HasExpire():
	case e.ExpireAt() >= w.unixMillis() || s.env.Settings.KeepExpired.Load() || !s.repl.Replica.Load():
		return
	default:
		s.keyGone(w, k.DB, key, keyspace.CauseExpired)
		p.RemoveExpired(hash, key)
		w.meter.keys.Expired++
		s.keyRemoved(k.DB, slot, key)
	}
	s.repl.link.ForgetExpiry(k)
}
