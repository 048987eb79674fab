package server

import (
	"strconv"

	"clusternode/internal/datasafety/lostwrites"
	"clusternode/internal/netx/pausing"
	"clusternode/internal/observe/health"
	"clusternode/internal/storage/archive"
)

// health judges the node. It takes no slot lock and asks no event loop, so that it works during a stall.
func (s *Server) health(isReplica bool) *health.Report {
	d := denial(s.denials.Load())
	backup := &archive.Info{Status: s.repl.archive.Status(), Config: s.cfg}
	f := health.Facts{
		Stall: s.stall(), Loading: d&denyLoading != 0, Recovering: s.recovering(), ScriptBusy: s.scriptBusy(),
		Paused: s.pause.Wanted(pausing.ForClient), ShuttingDown: s.life.leaving.underWay(), AOFBehind: s.pause.Wanted(pausing.ForDisk),
		Clients: s.counters.Clients.Load() + int64(s.busStats().Links), MaxClients: s.lim.maxClients.Load(),
		Memory: s.overBy(0), MaxMemory: s.lim.maxMemory.Load(), TooFewReplicas: d&denyReplicas != 0, GoodReplicas: s.repl.primary.GoodReplicas(),
		MinReplicas:      s.cfg.Int(health.RefusalSetting),
		RDBFailed:        s.snaps.Stats().Failed,
		WriteLogFailed:   s.aof.writeLog.Failed(),
		AOFRewriteFailed: s.aof.Stats().RewriteFailures > 0 && s.cfg.Bool("appendonly"),
		Replica:          isReplica, Link: s.repl.link.Health(), Followers: s.repl.primary.Followers(),
		RefusedReplica: s.repl.primary.TypeRefusal(),
		Archive:        backup.Health(), Search: s.search.Info().Health(), DiskHangs: s.log.DiskWait() > logHangLimit,
		FullSync: s.repl.primary.FullSyncHealth(), Expiration: health.Expiration{Behind: s.ks.HouseStats().ExpireBehind},
		Certificate: s.net.tls.Health(), Compression: s.memory.compression.shard.Status(),
	}
	f.Retained.Sets = s.repl.link.Retained().Health()
	switch status := s.repl.lost.Status(); status.State {
	case lostwrites.Waiting:
		f.RecoveryWaitsFor = "its replicas to report what they have, at most " + lostwrites.Patience.String()
	case lostwrites.Lost:
		f.ReplicaAhead, f.Superseded = status.Ahead.Addr(), status.Superseded
	}
	if d&denyAppend != 0 {
		f.AOFError = *s.aof.refusal.Load()
	}
	f.CanCompress = s.ks.Compression().MayMakeRoom()
	f.CanEvict = f.MaxMemory > 0 && tenantsCanEvict(&s.env)
	for db, policy := 0, s.cfg.String("maxmemory-policy"); db < s.ks.Databases() && f.MaxMemory > 0; db++ {
		f.CanEvict = f.CanEvict || health.Evicts(policy, int64(s.ks.DBSize(db)), int64(s.ks.Expires(db)))
	}
	if s.bus == nil && !f.Replica && len(f.Followers) == 0 { // it needs no masterauth
		return &health.Report{Findings: f.Findings()}
	}
	f.RefusesOwnMasterauth = !s.access.Users.AcceptsReplica(s.cfg.String("masteruser"), s.cfg.String("masterauth"))
	if s.bus == nil {
		return &health.Report{Findings: f.Findings()}
	}
	if why := s.bus.lost.failure.Load(); why != nil {
		f.Retained.Failure = *why
	}
	f.ProxyUnreachable = s.net.proxy.Unreachable()
	f.MovingKeys, f.Shared = s.keyMoves.Moving(), s.shared.Status().Shared
	f.Tenants = s.shared.TenantHealth()
	f.Standby.OtherUsers = s.access.Users.HasOthersThan("default", s.cfg.String("masteruser"))
	f.Standby.Libraries = s.scripting.functions.Load().CodeBytes() > 0
	return s.bus.Health(&f, func() map[string]string {
		digests := map[string]string{
			"users": s.access.Users.Digest(), "functions": strconv.FormatInt(s.scripting.functions.Load().CodeBytes(), 10),
			"archive": backup.Digest(),
		}
		if id := backup.StoreDigest(); id != "" {
			digests["archive-store"] = id
		}
		return digests
	})
}
