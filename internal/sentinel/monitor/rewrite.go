package monitor

// Directives returns the state to save, in the form that New and Redis read.
func (m *Machine) Directives() [][]string {
	var lines [][]string
	addIf := func(set bool, words ...string) {
		if set {
			lines = append(lines, words)
		}
	}
	add := func(words ...string) { addIf(true, words...) }
	add("myid", m.id)
	addIf(!m.denyScriptsReconfig, "deny-scripts-reconfig", "no")
	addIf(m.resolveHostnames, "resolve-hostnames", "yes")
	addIf(m.announceHostnames, "announce-hostnames", "yes")
	addIf(m.announceIP != "", "announce-ip", m.announceIP)
	addIf(m.announcePort != 0, "announce-port", formatInt(m.announcePort))
	addIf(m.user != "", "sentinel-user", m.user)
	addIf(m.password != "", "sentinel-pass", m.password)
	for _, g := range m.groups {
		primary := g.currentPrimary()
		add("monitor", g.name, m.savedHost(primary.addr), formatInt(primary.addr.port), formatInt(g.quorum))
		addIf(g.downAfter != defaultTimers.downAfter, "down-after-milliseconds", g.name, formatInt(g.downAfter))
		addIf(g.failoverTimeout != defaultTimers.failoverTimeout, "failover-timeout", g.name, formatInt(g.failoverTimeout))
		addIf(g.parallelSyncs != 1, "parallel-syncs", g.name, formatInt(g.parallelSyncs))
		addIf(g.notificationScript != "", "notification-script", g.name, g.notificationScript)
		addIf(g.reconfigScript != "", "client-reconfig-script", g.name, g.reconfigScript)
		addIf(g.password != "", "auth-pass", g.name, g.password)
		addIf(g.user != "", "auth-user", g.name, g.user)
		addIf(g.rebootDownAfter != 0, "master-reboot-down-after-period", g.name, formatInt(g.rebootDownAfter))
		for _, r := range g.renames {
			add("rename-command", g.name, r.from, r.to)
		}
		add("config-epoch", g.name, formatUint(g.configEpoch))
		add("leader-epoch", g.name, formatUint(g.vote.epoch))
		// Names that have come to mean the same server would make the file fail to load.
		var listed []*instance
		for in := range g.instances {
			host, port := m.savedHost(in.addr), formatInt(in.addr.port)
			if in.role == roleSentinel {
				add("known-sentinel", g.name, host, port, in.id)
			} else if in != primary && m.find(listed, in.addr) == nil {
				add("known-replica", g.name, host, port)
				listed = append(listed, in)
			}
		}
	}
	add("current-epoch", formatUint(m.epoch))
	return lines
}

// savedHost keeps a host name for as long as the file may contain host names.
func (m *Machine) savedHost(a address) string {
	if ips := m.ips(a); !m.resolveHostnames && len(ips) > 0 {
		return ips[0].String()
	}
	return a.host
}

// hasUnresolvedName reports whether an instance is known only by a host name.
func (m *Machine) hasUnresolvedName() bool {
	for _, g := range m.groups {
		for in := range g.instances {
			if len(m.ips(in.addr)) == 0 {
				return true
			}
		}
	}
	return false
}
