package server

import (
	"strings"
	"sync/atomic"

	"clusternode/config"
	"clusternode/internal/netx/outlimit"
	"clusternode/resp"
)

// limits are the directives that the server reads on its way, one atomic load
// each.
type limits struct {
	idle        config.Var // timeout, seconds; 0: none
	keepAlive   config.Var // tcp-keepalive, seconds; 0: off
	maxClients  config.Var
	protected   config.Var // protected-mode
	queryBuffer config.Var // client-query-buffer-limit, bytes
	maxMemory   config.Var // bytes; 0: none
	// pubsubWhenDown is cluster-allow-pubsubshard-when-down, 0 or 1.
	pubsubWhenDown config.Var
	// connectionFiles is the number of file descriptors for clients and cluster bus links.
	connectionFiles atomic.Int64

	// authenticated and anonymous are the parser's limits.
	authenticated atomic.Pointer[resp.Limits]
	anonymous     resp.Limits
	outputs       atomic.Pointer[outlimit.Limits]
}

// bindLimits connects the limits and the command settings with the
// configuration.
func (s *Server) bindLimits(c *config.Config) {
	l := &s.lim
	l.idle, l.keepAlive = c.Var("timeout"), c.Var("tcp-keepalive")
	l.maxClients, l.protected = c.Var("maxclients"), c.Var("protected-mode")
	l.queryBuffer, l.maxMemory = c.Var("client-query-buffer-limit"), c.Var("maxmemory")
	l.pubsubWhenDown = c.Var("cluster-allow-pubsubshard-when-down")
	l.anonymous = resp.AnonymousLimits()
	s.apply(func() error {
		lim := resp.AuthenticatedLimits(int(c.Int("proto-max-bulk-len")))
		l.authenticated.Store(&lim)
		s.env.Settings.MaxBulk.Store(c.Int("proto-max-bulk-len"))
		return nil
	}, "proto-max-bulk-len")
	s.apply(func() error {
		l.outputs.Store(outlimit.NewLimits(c.OutputLimits()))
		return nil
	}, "client-output-buffer-limit")
	s.apply(func() error {
		policy := c.String("maxmemory-policy")
		s.env.Settings.LFU.Store(strings.HasSuffix(policy, "-lfu"))
		s.env.Settings.OwnInts.Store(c.Int("maxmemory") != 0 && (strings.HasSuffix(policy, "-lfu") || strings.HasSuffix(policy, "-lru")))
		s.env.Settings.LFULogFactor.Store(int32(c.Int("lfu-log-factor")))
		s.env.Settings.LFUDecay.Store(int32(c.Int("lfu-decay-time")))
		return nil
	}, "maxmemory", "maxmemory-policy", "lfu-log-factor", "lfu-decay-time")
	s.apply(func() error {
		s.log.HideUserData(c.Bool("hide-user-data-from-log"))
		return nil
	}, "hide-user-data-from-log")
	s.bindEviction(c)
	s.bindCompression(c)
	s.bindClientLimit(c)
	attachTenantMemory(s)
	s.bindSlotUsage()
	s.apply(func() error {
		s.env.Settings.Notify.Store(c.Int("notify-keyspace-events"))
		return nil
	}, "notify-keyspace-events")
	s.apply(func() error {
		s.env.Settings.LazyUserFlush.Store(c.Bool("lazyfree-lazy-user-flush"))
		return nil
	}, "lazyfree-lazy-user-flush")
	s.apply(func() error {
		var zone *string
		if name := c.String("availability-zone"); name != "" {
			zone = &name
		}
		s.env.Settings.Zone.Store(zone)
		return nil
	}, "availability-zone")
	s.apply(func() error {
		s.pause.Locked(func(bool) { // so that a pause that begins or ends does not undo it
			s.env.Settings.ImportMode.Store(c.Bool("import-mode"))
			s.judgeExpiry()
		})
		return nil
	}, "import-mode")
	s.apply(func() error {
		s.env.Settings.LazyExpire.Store(c.Bool("lazyfree-lazy-expire"))
		s.env.Settings.LazyServerDel.Store(c.Bool("lazyfree-lazy-server-del"))
		return nil
	}, "lazyfree-lazy-expire", "lazyfree-lazy-server-del")
	s.apply(func() error {
		s.env.Settings.RawStrings.Store(!c.Bool("rdbcompression"))
		s.env.Settings.OldPayloads.Store(c.Int("rdb-version") == 10)
		s.env.Settings.ValkeyPayloads.Store(c.Int("rdb-version") == 80)
		return nil
	}, "rdbcompression", "rdb-version")
	s.apply(func() error {
		s.env.Settings.Version.Store(new(c.String("reported-redis-version")))
		return nil
	}, "reported-redis-version")
	s.apply(func() error { s.env.Settings.CompactionPolicy.Store(c.CompactionPolicy()); return nil }, "ts-compaction-policy")
	for name, limit := range s.env.Settings.Limits() {
		s.apply(func() error { limit.Store(c.Int(name)); return nil }, name)
	}
	s.apply(func() error {
		for _, k := range s.net.streams.list() {
			k.expectInput()
		}
		return nil
	}, "timeout")
	s.cfg.Hook("maxclients", s.files().CheckMaxClients)
	s.apply(func() error { s.budgetFiles(); return nil }, "maxclients", "bind", "tls-port", "metrics-port", "metrics-bind", "dashboard-port", "dashboard-bind")
}

// apply runs f now, and whenever CONFIG SET changes one of the directives.
func (s *Server) apply(f func() error, directives ...string) {
	_ = f() // at the start nothing can be refused: Load has checked the values
	s.cfg.HookAll(f, directives...)
}
