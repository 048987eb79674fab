package cluster

// announce writes what the configuration says about this node into its record.
func (m *Machine) announce() {
	r := m.self.rec
	c := &m.cfg
	r.HostAlias = ""
	if validHost(c.AnnounceIP) {
		r.Host = c.AnnounceIP
	} else if validHostAlias(c.AnnounceIP) {
		r.HostAlias = c.AnnounceIP
	} else if c.AnnounceIP != "" { // Redis accepts any text, so this is not fatal
		m.logf(LogWarning, "cluster-announce-ip %q is not used: it must be an IP address or a hostname, without brackets, zone or port", c.AnnounceIP)
	}
	r.Port, r.TLSPort, r.BusPort = or(c.AnnouncePort, c.Port), or(c.AnnounceTLSPort, c.TLSPort), c.AnnounceBusPort
	if r.BusPort == 0 {
		r.BusPort = c.BusPort
	}
	if r.BusPort == 0 {
		r.BusPort = or(c.Port, c.TLSPort) + BusPortOffset
	}
	r.Hostname, r.HumanName = c.AnnounceHostname, c.AnnounceHumanNodename
	r.NoFailover, r.ShardName, r.Outer = c.ReplicaNoFailover || m.data.Diverged || m.self.rolledBack(), c.ShardName, c.Outer
	r.Zone, r.Diverged = c.Zone, m.data.Diverged
	r.clients = c.AnnounceClients
	if validZone(c.Autopilot.Machine) {
		r.machine = c.Autopilot.Machine
	}
	r.region.Name, r.region.First = c.Region, c.ActiveRegion
	c.announceMode(&r)
	r.voters, r.witness = c.Voters, c.Witness
	if r.pilot.AutopilotConfig = c.Autopilot; c.Autopilot.Mode == AutopilotOff {
		r.pilot = pilotRecord{}
	}
	r.Capabilities = m.capabilities()
	r.ExtraDatabases, r.pinning = max(c.Databases-1, 0), m.announcedPinning()
	if r != m.self.rec {
		m.self.rec = r
		m.dirty.record = true
	}
}

func or(a, b int) int {
	if a != 0 {
		return a
	}
	return b
}
