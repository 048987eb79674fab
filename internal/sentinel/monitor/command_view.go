package monitor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

func writeFields(c *call, fields [][2]string) {
	c.Map(len(fields))
	for _, f := range fields {
		c.BulkString(f[0])
		c.BulkString(f[1])
	}
}

// age is the time since t, or 0 if t is never.
func (m *Machine) age(t Millis) Millis {
	if t == 0 {
		return 0
	}
	return m.now - t
}

func flagsOf(in *instance) string {
	g := in.group
	primary, failing := in.role == rolePrimary, g.failover.state != noFailover
	var names []string
	for _, flag := range []struct {
		name string
		set  bool
	}{
		{"s_down", in.sdown()},
		{"o_down", primary && g.odownSince != 0},
		{in.role.String(), true},
		{"disconnected", in.disconnected()},
		{"master_down", in.seesDown},
		{"failover_in_progress", primary && failing},
		{"promoted", in == g.failover.promoted},
		{"reconf_sent", in.reconf == reconfSent},
		{"reconf_inprog", in.reconf == reconfInProgress},
		{"reconf_done", in.reconf == reconfDone},
		{"force_failover", primary && failing && g.failover.kind == forced},
		{"coordinated_failover", primary && failing && g.failover.kind == coordinated},
		{"script_kill_sent", in.scriptKillSent},
		{"master_reboot", primary && g.rebootedAt != 0},
	} {
		if flag.set {
			names = append(names, flag.name)
		}
	}
	return strings.Join(names, ",")
}

func (m *Machine) writeInstance(c *call, in *instance) {
	g, l := in.group, in.link
	var fields [][2]string
	addIf := func(present bool, name, value string) {
		if present {
			fields = append(fields, [2]string{name, value})
		}
	}
	add := func(name, value string) { addIf(true, name, value) }
	pending := 0
	if l.commands.conn != nil {
		pending = len(l.commands.conn.pending)
	}
	primary := in.role == rolePrimary
	add("name", m.nameOf(in))
	add("ip", m.announced(in.addr))
	add("port", formatInt(in.addr.port))
	add("runid", in.id)
	add("flags", flagsOf(in))
	add("link-pending-commands", formatInt(pending))
	add("link-refcount", formatInt(len(l.users)))
	addIf(primary && g.failover.state != noFailover, "failover-state", g.failover.state.String())
	add("last-ping-sent", formatInt(m.age(l.silentSince)))
	add("last-ok-ping-reply", formatInt(m.age(l.lastOK)))
	add("last-ping-reply", formatInt(m.age(l.lastReply)))
	addIf(in.sdown(), "s-down-time", formatInt(m.age(in.sdownSince)))
	addIf(primary && g.odownSince != 0, "o-down-time", formatInt(m.age(g.odownSince)))
	add("down-after-milliseconds", formatInt(g.downAfter))
	if in.role != roleSentinel {
		add("info-refresh", formatInt(m.age(in.infoAt)))
		add("role-reported", in.reportedRole.String())
		add("role-reported-time", formatInt(m.age(in.roleSince)))
	}
	switch r := &in.report; in.role {
	case rolePrimary:
		add("config-epoch", formatUint(g.configEpoch))
		add("num-slaves", formatInt(len(g.replicas)))
		add("num-other-sentinels", formatInt(len(g.sentinels)))
		add("quorum", formatInt(g.quorum))
		add("failover-timeout", formatInt(g.failoverTimeout))
		add("parallel-syncs", formatInt(g.parallelSyncs))
		addIf(g.notificationScript != "", "notification-script", g.notificationScript)
		addIf(g.reconfigScript != "", "client-reconfig-script", g.reconfigScript)
	case roleReplica:
		status, announced := "err", "0"
		if r.linkUp {
			status = "ok"
		}
		if r.announced {
			announced = "1"
		}
		add("master-link-down-time", formatInt(r.linkDown))
		add("master-link-status", status)
		add("master-host", cmp.Or(r.source.host, "?"))
		add("master-port", formatInt(r.source.port))
		add("slave-priority", formatInt(r.priority))
		add("slave-repl-offset", formatInt(r.offset))
		add("replica-announced", announced)
	case roleSentinel:
		add("last-hello-message", formatInt(m.age(in.helloAt)))
		add("voted-leader", cmp.Or(in.vote.leader, "?"))
		add("voted-leader-epoch", formatUint(in.vote.epoch))
	}
	writeFields(c, fields)
}

func (m *Machine) writeInstances(c *call, list []*instance) {
	c.Array(len(list))
	for _, in := range list {
		m.writeInstance(c, in)
	}
}

func (m *Machine) listPrimaries(c *call) {
	c.Array(len(m.groups))
	for _, g := range m.groups {
		m.writeInstance(c, g.primary)
	}
}

func (m *Machine) listReplicas(c *call) {
	m.writeInstances(c, slices.DeleteFunc(slices.Clone(c.group.replicas), func(r *instance) bool { return !r.report.announced }))
}

func (m *Machine) primaryAddress(c *call) {
	g := m.byName[c.args[0]]
	if g == nil {
		c.NullArray()
		return
	}
	addr := g.currentPrimary().addr
	c.Strings([]string{m.announced(addr), formatInt(addr.port)})
}

func (m *Machine) checkQuorum(c *call) {
	g := c.group
	usable := g.usableSentinels()
	var problems []string
	if usable < g.quorum {
		problems = append(problems, "Not enough available Sentinels to reach the specified quorum for this master")
	}
	if usable < g.majority() {
		problems = append(problems, "Not enough available Sentinels to reach the majority and authorize a failover")
	}
	if len(problems) > 0 {
		c.Error(fmt.Sprintf("NOQUORUM %d usable Sentinels. %s", usable, strings.Join(problems, ". ")))
		return
	}
	c.SimpleString(fmt.Sprintf("OK %d usable Sentinels. Quorum and failover authorization can be reached", usable))
}

func (m *Machine) infoCache(c *call) {
	groups := slices.DeleteFunc(slices.Clone(m.groups), func(g *group) bool { return !slices.Contains(c.args, g.name) })
	c.Array(2 * len(groups))
	for _, g := range groups {
		c.BulkString(g.name)
		c.Array(1 + len(g.replicas))
		for _, in := range append([]*instance{g.primary}, g.replicas...) {
			c.Array(2)
			c.Int(int64(m.age(in.infoAt)))
			if in.infoAt == 0 {
				c.Null()
			} else {
				c.BulkString(in.infoText)
			}
		}
	}
}

func (m *Machine) pendingScripts(c *call) {
	c.Array(len(m.scripts))
	for _, s := range m.scripts {
		state, timeField, duration := "scheduled", "run-delay", max(s.at-m.now, 0)
		if s.running {
			state, timeField, duration = "running", "run-time", m.now-s.at
		}
		c.Map(5)
		c.BulkString("argv")
		c.Strings(s.Args)
		for _, text := range []string{"flags", state, "pid", formatInt(s.pid), timeField, formatInt(duration), "retry-num", formatInt(s.attempts)} {
			c.BulkString(text)
		}
	}
}
