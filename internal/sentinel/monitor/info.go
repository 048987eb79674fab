package monitor

import "clusternode/resp"

// refreshInfo requests INFO at once. infoIsFresh is false until a reply to a later request has arrived.
func (in *instance) refreshInfo() {
	in.info.soon()
	in.staleSerial = in.info.serial
	in.group.touch()
}

func (in *instance) infoIsFresh() bool { return in.infoSerial > in.staleSerial }

func (m *Machine) infoPeriod(in *instance) Millis {
	g := in.group
	f := &g.failover
	urgent := min(m.timers.info, 1000)
	switch {
	case f.state == promoting && (in == f.promoted || in == g.primary && f.kind == coordinated):
		return backoff(&in.info, f.stateSince, urgent)
	case in.reconf == reconfSent || in.reconf == reconfInProgress:
		return backoff(&in.info, in.reconfSentAt, urgent)
	case m.now-in.created < m.timers.info: // Servers that start together are discovered without a long wait.
		return backoff(&in.info, in.created-400, urgent)
	case in.report.pausesWrites(), g.postponed.pending(), g.primary.report.crash.state != "",
		in.role == roleReplica && (g.primary.sdown() || f.state != noFailover || !in.report.linkUp || m.misconfigured(in)):
		return urgent
	}
	return m.timers.info
}

func (m *Machine) requestInfo(in *instance) {
	if in.role == roleSentinel || !m.begin(&in.info, &in.link.commands, m.infoPeriod(in)) {
		return
	}
	serial := in.info.serial
	m.send(in, func(v resp.Value) {
		in.info.done()
		in.infoConn = in.link.commands.conn
		if v.IsError() {
			m.warnOnError(in, "INFO")(v)
			return
		}
		r, err := parseReport(v.Str)
		if err != nil {
			m.warnOnce("Ignoring a malformed INFO reply from %s %s: %v", in.role, m.hostPort(in.addr), err)
			return
		}
		in.infoText, in.infoAt, in.infoSerial = v.Str, m.now, serial
		m.onReport(in, r)
	}, "INFO")
}

func (m *Machine) onReport(in *instance, r report) {
	g := in.group
	if in.id != "" && r.runID != in.id {
		m.event(Notice, "+reboot", in)
		in.heldOffset = max(in.heldOffset, in.report.offset)
		if in.role == rolePrimary && g.rebootDownAfter != 0 {
			g.rebootedAt = m.now
			in.link.ping.soon()
		}
	}
	if r.role == rolePrimary {
		r.priority, r.announced = in.report.priority, in.report.announced // A primary does not report them.
	}
	if r.hasSynchronized() {
		in.heldOffset = 0
	}
	if r.source != in.report.source {
		in.sourceSince = m.now
	}
	in.id, in.report = r.runID, r
	if r.role != in.reportedRole {
		in.reportedRole, in.roleSince = r.role, m.now
		channel := "-role-change"
		if r.role == in.role {
			channel = "+role-change"
		}
		m.eventf(Verbose, channel, in, "new reported role is %s", r.role)
	}
	m.demoteIfReplaced(in)
	if in.role == rolePrimary {
		m.discoverReplicas(g, r.replicas)
		if r.crash.replica.port != 0 {
			m.discoverReplicas(g, []address{r.crash.replica})
		}
	} else {
		m.repair(in)
	}
}

func (m *Machine) discoverReplicas(g *group, listed []address) {
	for _, addr := range listed {
		if !m.usable(addr) || m.same(addr, g.primary.addr) {
			continue
		}
		r := m.find(g.replicas, addr)
		if r == nil && len(g.replicas) >= maxInstances {
			m.warnOnce("Ignoring further replicas of %s: %d are known. Run SENTINEL RESET to forget old ones", g.name, maxInstances)
			return
		}
		if r == nil {
			r = m.addReplica(g, addr)
			m.event(Notice, "+slave", r)
			m.save()
		}
		r.listedHost, r.listedAt = addr.host, m.now
	}
}
