package server

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/command"
)

// monitors are the clients that want to see every command. As long as there are
// none, a command pays one load.
type monitors struct {
	// list is nil when there are none; it is replaced, never changed.
	list atomic.Pointer[[]*conn]
	mu   sync.Mutex // of those who replace it
}

func (m *monitors) add(c *conn) {
	m.mu.Lock()
	defer m.mu.Unlock()
	list := []*conn{c}
	if old := m.list.Load(); old != nil {
		list = append(slices.Clone(*old), c)
	}
	m.list.Store(&list)
}

func (m *monitors) remove(c *conn) {
	m.mu.Lock()
	defer m.mu.Unlock()
	old := m.list.Load()
	if old == nil {
		return
	}
	list := slices.DeleteFunc(slices.Clone(*old), func(o *conn) bool { return o == c })
	if len(list) == 0 {
		m.list.Store(nil)
		return
	}
	m.list.Store(&list)
}

// any reports whether somebody monitors.
func (m *monitors) any() bool { return m.list.Load() != nil }

func (m *monitors) has(c *conn) bool {
	list := m.list.Load()
	return list != nil && slices.Contains(*list, c)
}

// handleMonitor makes the client a monitor, which gets commands and sends few.
// The second time it has no reply, as in Redis.
func (s *Server) handleMonitor(x *command.Ctx) {
	c := connOf(x)
	if c.Has(command.ClientInExec) {
		x.W.Error("ERR MONITOR isn't allowed for DENY BLOCKING client")
		return
	}
	if c.Has(command.ClientMonitor) {
		return
	}
	c.Flags |= command.ClientMonitor
	s.obs.monitors.add(c)
	x.W.OK()
}

// endMonitor makes the client one like others.
func (s *Server) endMonitor(c *conn) {
	if c.Has(command.ClientMonitor) {
		c.Flags &^= command.ClientMonitor
		s.obs.monitors.remove(c)
	}
}

// errMonitorKeys is what a monitor gets that wants keys. Redis takes it for a
// replica here.
const errMonitorKeys = "ERR Replica can't interact with the keyspace"

// monitorMay reports whether a monitor may run the command.
func monitorMay(spec *command.Spec) bool {
	return !spec.Is(command.Write | command.ReadOnly | command.MayReplicate)
}

// feedMonitors shows a command to the monitors, whatever its flags.
func (w *worker) feedMonitors(c *conn, spec *command.Spec, args [][]byte) {
	list := w.s.obs.monitors.list.Load()
	if list == nil || !slices.ContainsFunc(*list, func(m *conn) bool { return !m.overflowed() }) {
		return
	}
	line := w.monitorLine(c, command.Redact(spec, args))
	for _, m := range *list {
		if !w.selves().has(m) {
			if !w.admitsPush(m, len(line)) {
				continue
			}
			w.outbox.broadcast(m.owner, func(yield func(*conn, []byte) bool) {
				if m.s.obs.monitors.has(m) { // after RESET, the client would take the line for a reply
					yield(m, line)
				}
			})
		} else if m != c || !c.Has(command.ClientCloseAfterReply|command.ClientReplyOff|command.ClientReplySkip) {
			w.push(m, line)
		}
	}
}

// monitorLine describes a command of c, with the database that is selected now.
func (w *worker) monitorLine(c *conn, args [][]byte) []byte {
	client := c.addr
	if w.scripts.run.running() {
		client = "lua"
	} else if c.Has(command.ClientUnixSocket) {
		client = "unix:" + w.s.cfg.String("unixsocket")
	}
	return command.MonitorLine(time.Now(), c.DB, client, args)
}
