package server

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/access/proxy"
	"clusternode/internal/command/core"
	servercmd "clusternode/internal/command/server"
	"clusternode/slots"
)

// monitors are the clients that want to see every command. As long as there are
// none, a command pays one load.
type monitors struct {
	// bySpace is nil when there are none; it is replaced, never changed. The monitors of space 0 see all commands.
	bySpace atomic.Pointer[map[slots.Tenant][]*conn]
	mu      sync.Mutex // of those who replace it
}

func (m *monitors) all() map[slots.Tenant][]*conn {
	if all := m.bySpace.Load(); all != nil {
		return *all
	}
	return nil
}

// add reports false if a tenant has too many monitors.
func (m *monitors) add(space slots.Tenant, c *conn) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if space != 0 && len(m.all()[space]) >= maxTenantMonitors {
		return false
	}
	next := map[slots.Tenant][]*conn{}
	maps.Copy(next, m.all())
	next[space] = append(slices.Clone(next[space]), c)
	m.bySpace.Store(&next)
	return true
}

func (m *monitors) remove(c *conn) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for space, list := range m.all() {
		at := slices.Index(list, c)
		if at < 0 {
			continue
		}
		next := maps.Clone(m.all())
		next[space] = slices.Concat(list[:at], list[at+1:])
		if len(list) == 1 {
			delete(next, space)
		}
		if len(next) == 0 {
			m.bySpace.Store(nil)
		} else {
			m.bySpace.Store(&next)
		}
		return
	}
}

// any reports whether somebody monitors the whole node.
func (m *monitors) any() bool { return m.all()[0] != nil }

// maySee reports whether a command that is about to run may have to be shown to a monitor.
func (m *monitors) maySee(c *core.Client, spec *core.Spec) bool {
	return m.bySpace.Load() != nil && m.cover(c, spec)
}

func (m *monitors) cover(c *core.Client, spec *core.Spec) bool {
	mayLogIn := spec.Is(core.NoAuth)
	return m.any() || m.all()[c.Tenant()] != nil || mayLogIn
}

// handleMonitor makes the client a monitor, which gets commands and sends few.
// The second time it has no reply, as in Redis.
func (s *Server) handleMonitor(x *core.Ctx) {
	c := connOf(x)
	if c.Has(core.ClientInExec) {
		x.W.Error("ERR MONITOR isn't allowed for DENY BLOCKING client")
		return
	}
	if c.Has(core.ClientMonitor) {
		return
	}
	if c.Tenant() != 0 && !c.Has(core.ClientMirrors) {
		x.W.Error(errMonitorViaOldProxy)
		return
	}
	if !s.obs.monitors.add(c.Tenant(), c) {
		x.W.Error(errTenantMonitors)
		return
	}
	c.Flags |= core.ClientMonitor
	x.W.OK()
}

// endMonitor makes the client one like others.
func (s *Server) endMonitor(c *conn) {
	if c.Has(core.ClientMonitor) {
		c.Flags &^= core.ClientMonitor
		s.obs.monitors.remove(c)
	}
}

// errMonitorKeys is what a monitor gets that wants keys. Redis takes it for a
// replica here.
const errMonitorKeys = "ERR Replica can't interact with the keyspace"

// monitorMay reports whether a monitor may run the command.
func monitorMay(spec *core.Spec) bool {
	return !spec.Is(core.Write | core.ReadOnly | core.MayReplicate)
}

// feedMonitors shows a command to the monitors of the node and of the client's tenant, whatever its flags.
func (w *worker) feedMonitors(c *conn, spec *core.Spec, args [][]byte) {
	spaces := []slots.Tenant{0, c.Tenant()}
	viaOwnProxy := c.proxy.pipe != nil && c.proxy.pipe.from.Proxy
	if c.Tenant() == 0 || proxy.IsRepetition(&c.Client, spec, viaOwnProxy) {
		spaces = spaces[:1]
	}
	for _, space := range spaces {
		list := w.s.obs.monitors.all()[space]
		if !slices.ContainsFunc(list, func(m *conn) bool { return !m.overflowed() }) {
			continue
		}
		line := w.monitorLine(c, space, servercmd.Redact(spec, args))
		for _, m := range list {
			if w.selves().has(m) {
				if m != c || !c.Has(core.ClientCloseAfterReply|core.ClientReplyOff|core.ClientReplySkip) {
					w.push(m, line)
				}
			} else if w.admitsPush(m, len(line)) {
				w.outbox.broadcast(m.owner, func(yield func(*conn, []byte) bool) {
					if slices.Contains(m.s.obs.monitors.all()[space], m) { // after RESET, the client would take the line for a reply
						yield(m, line)
					}
				})
			}
		}
	}
}

// monitorLine describes a command of c for the monitors of a space, with the database that is selected now.
func (w *worker) monitorLine(c *conn, space slots.Tenant, args [][]byte) []byte {
	client := c.addr
	switch identity := c.proxy.identity(); {
	case w.scripts.run.running():
		client = "lua"
	case space != 0 && identity != nil:
		client = identity.Addr
	case space == 0 && c.Has(core.ClientUnixSocket):
		client = "unix:" + w.s.cfg.String("unixsocket")
	}
	if space != 0 {
		return tenantMonitorLine(c.ShownDB(), client, args)
	}
	return servercmd.MonitorLine(time.Now(), c.DB, client, args)
}
