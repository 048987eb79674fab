package server

import (
	"fmt"
	"maps"
	"net/netip"
	"strings"

	"clusternode/config"
	clustercmd "clusternode/internal/command/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/command/families"
	_ "clusternode/internal/datatype/all" // adds to families.All
	"clusternode/internal/script/store"
	"clusternode/internal/tenant/isolation"
)

// commandTable builds the node's table: all families, the handlers that are
// the server's, and the rename-command lines of the configuration.
func (s *Server) commandTable() (*core.Table, error) {
	migrate := func(x *core.Ctx) {
		s.keyMoves.Migrate(x, migrateExecutor{workerOf(x), readmission{x, &s.slotMoves.holds, &s.pause, &s.table}})
	}
	handlers := map[string]core.Handler{
		"info":           s.handleInfo,
		"shutdown":       s.handleShutdown,
		"multi":          s.handleMulti,
		"exec":           func(x *core.Ctx) { workerOf(x).exec(connOf(x)) },
		"discard":        s.handleDiscard,
		"watch":          s.handleWatch,
		"unwatch":        func(x *core.Ctx) { s.unwatch(connOf(x)); x.W.OK() },
		"reset":          s.handleReset,
		"migrate":        migrate,
		"client|list":    s.handleClientList,
		"client|info":    s.handleClientInfo,
		"client|kill":    s.handleClientKill,
		"client|pause":   s.handleClientPause,
		"client|unpause": s.handleClientUnpause,
		"client|unblock": s.handleClientUnblock,
	}
	maps.Copy(handlers, s.pubsubHandlers())
	maps.Copy(handlers, s.tracking.Handlers())
	maps.Copy(handlers, s.observeHandlers())
	maps.Copy(handlers, s.obs.latency.Handlers())
	maps.Copy(handlers, s.obs.hotkeys.Handlers(s.table.Load))
	maps.Copy(handlers, s.primaryHandlers())
	s.replicaHandlers(handlers)
	maps.Copy(handlers, s.saveHandlers())
	maps.Copy(handlers, s.slotMoveHandlers())
	maps.Copy(handlers, s.scriptHandlers())
	maps.Copy(handlers, store.Handlers(s.scripting.tenants, s.scripting.functions, s.ifReplicasUpgraded))
	maps.Copy(handlers, s.access.Handlers(aclHost{s}))
	maps.Copy(handlers, s.shared.Handlers())
	maps.Copy(handlers, s.search.Handlers())
	var t *core.Table
	if s.cfg.Sentinel() {
		t = s.sentinelTable(handlers)
	} else {
		t = core.NewTable(handlers, families.All()...)
		t.Original("cluster|setslot").Handler = clustercmd.SetSlotHandler(&s.slotMoves.Slots, &s.slotMoves.open)
	}
	for _, r := range s.cfg.Renames() {
		if err := t.Rename(strings.ToLower(r.From), strings.ToLower(r.To)); err != nil {
			return nil, r.Fault(err)
		}
	}
	for _, spec := range t.Specs() {
		if spec.Handler == nil && len(spec.Subs) == 0 {
			return nil, fmt.Errorf("command %s has no handler", spec.FullName())
		}
	}
	return t, nil
}

// lookUp returns the command or subcommand that args name, or nil if it is unknown.
func (s *Server) lookUp(args [][]byte) *core.Spec {
	spec, _ := resolve(s.env.Table, new(core.Client), args)
	return spec
}

// isLoopback reports whether "host:port" is on this machine.
func isLoopback(addr string) bool {
	a, err := netip.ParseAddrPort(addr)
	return err == nil && a.Addr().IsLoopback()
}

// configStore implements core.ConfigStore.
type configStore struct {
	*config.Config
	s *Server
}

// Set implements core.ConfigStore. It logs what has no effect, as a start
// does.
func (c configStore) Set(x *core.Ctx, pairs []config.Pair) error {
	if err := isolation.CheckRequirepass(&x.Env.Tenants, pairs); err != nil {
		return err
	}
	if handled, err := c.s.shared.SetSwitches(x, pairs); handled {
		return err
	}
	if denial(c.s.denials.Load())&(denyLoading|denyAsyncLoading) != 0 {
		if err := c.CheckLoading(pairs, connOf(x).local()); err != nil {
			return err
		}
	}
	if workerOf(x).inGate {
		c.s.net.stoppedSet.Store(true)
		defer c.s.net.stoppedSet.Store(false)
	}
	defer c.s.access.DeferRequirepass(pairs)()
	if err := c.Config.Change(pairs, connOf(x).local()); err != nil {
		return err
	}
	for _, p := range pairs {
		d := config.Lookup(p.Name)
		if text := d.Warning(); text != "" && c.Get(d.Name)[0].Value != d.Default() {
			c.s.log.Warning("%s", text)
		}
	}
	return nil
}

// Rewrite implements core.ConfigStore.
func (c configStore) Rewrite() error { return c.s.access.RewriteConfig() }

// ResetStat implements core.ConfigStore; the world is stopped.
func (c configStore) ResetStat() {
	c.s.resetStat()
	c.s.search.Definitions.ResetSkipped() // not in resetStat, which also runs after an AOF is loaded
}

func rootName(spec *core.Spec) string {
	if p := spec.Parent(); p != nil {
		return p.Name
	}
	return spec.Name
}
