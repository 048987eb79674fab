package monitor

import (
	"strings"

	"clusternode/resp"
)

// replicate makes an instance a replica of primary, and reports whether it has sent the command. It sends nothing
// while the two addresses could belong to one server, which would then replicate itself and refuse all writes.
func (m *Machine) replicate(in, primary *instance) bool {
	if !in.identified() || !primary.identified() || sameServer(in, primary) {
		return false
	}
	m.reconfigure(in, "SLAVEOF", m.announced(primary.addr), formatInt(primary.addr.port))
	return true
}

// identified reports whether an instance is connected, and has not restarted since it last answered INFO.
func (in *instance) identified() bool {
	return in.link.commands.up() && in.infoConn == in.link.commands.conn
}

// sameServer reports whether two instances are addresses of one process.
func sameServer(a, b *instance) bool { return a.id != "" && a.id == b.id }

// sound reports whether an instance is up and has recently reported that it is a primary.
func (m *Machine) sound(p *instance) bool {
	return p.reportedRole == rolePrimary && p.report.role == rolePrimary && !p.sdown() && p.link.commands.up() &&
		p.infoAt != 0 && m.now-p.infoAt < 2*m.timers.info
}

// reconfigure runs a command, if one is given, on a connected instance. In the same transaction the instance saves its
// configuration and disconnects its clients, so that they ask a sentinel for the primary again.
func (m *Machine) reconfigure(in *instance, command ...string) {
	steps := [][]string{command, {"CONFIG", "REWRITE"}, {"CLIENT", "KILL", "TYPE", "normal"}, {"CLIENT", "KILL", "TYPE", "pubsub"}}
	change := 0 // the index of the command
	if len(command) == 0 {
		steps = steps[1:]
	} else if in.report.pausesWrites() {
		// Inside the transaction, the paused writes cannot run before the role changes.
		steps = append([][]string{{"FAILOVER", "ABORT"}}, steps...)
		change = 1
	}
	sendSteps := func(steps [][]string) {
		for _, step := range steps {
			m.send(in, m.warnOnError(in, step[0]), step...)
		}
	}
	g, generation := in.group, in.group.generation
	m.send(in, nil, "MULTI")
	sendSteps(steps)
	m.send(in, func(v resp.Value) {
		for i, result := range v.Elems[:min(len(v.Elems), len(steps))] {
			if !strings.Contains(result.Str, "without a config file") {
				m.warnOnError(in, strings.Join(steps[i][:2], " "))(result)
			}
		}
		// A disabled CONFIG or CLIENT must not prevent the change of role.
		current := g.generation == generation || len(command) == 0 // A handover may have ended already.
		if strings.HasPrefix(v.Str, "EXECABORT") && current && m.now-in.reconfSentAt < m.timers.reconfTimeout {
			sendSteps(steps[:change])
			m.send(in, func(v resp.Value) {
				m.warnOnError(in, steps[change][0])(v)
				// Clients stay connected if the role did not change.
				if len(command) == 0 || !v.IsError() {
					sendSteps(steps[change+1:])
				}
			}, steps[change]...)
			in.refreshInfo()
		}
	}, "EXEC")
	in.reconfSentAt = m.now
	in.refreshInfo()
}

// misconfigured reports whether a replica does not replicate the group's primary.
func (m *Machine) misconfigured(r *instance) bool {
	return r.infoAt != 0 && (r.report.role == rolePrimary || m.comparable(r.report.source) && !m.same(r.report.source, r.group.primary.addr))
}

// repair reconfigures a replica that has just reported the wrong role or primary. It first waits long enough to hear
// of a newer configuration, or for the leader to finish with parallel-syncs.
func (m *Machine) repair(r *instance) {
	g := r.group
	p := g.primary
	if m.inTilt() || g.failover.state != noFailover || !m.sound(p) || r.sdown() || !r.infoIsFresh() || !m.misconfigured(r) {
		return
	}
	if sameServer(r, p) {
		m.warnOnce("Replica %s of %s is the primary itself under another address. Run SENTINEL RESET to forget it", m.hostPort(r.addr), g.name)
		return
	}
	channel, since, wait := "+fix-slave-config", r.sourceSince, g.failoverTimeout
	if r.report.role == rolePrimary {
		channel, since, wait = "+convert-to-slave", r.roleSince, 4*m.timers.publish
	}
	if m.now-max(since, r.recoveredAt) > wait && m.now-r.reconfSentAt >= m.timers.ping && m.replicate(r, p) {
		m.event(Notice, channel, r)
	}
}
