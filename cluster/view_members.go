package cluster

// MemberIDs lists all members, including this node. Handshakes do not count.
func (v *View) MemberIDs() []string {
	ids := make([]string, len(v.nodes))
	for i := range v.nodes {
		ids[i] = v.nodes[i].id
	}
	return ids
}

// Down reports whether the cluster agrees that a member has failed, and it has not returned.
func (v *View) Down(id string) bool {
	i := v.find(id)
	if i < 0 || !v.nodes[i].fail {
		return false
	}
	n := &v.nodes[i]
	return len(n.ranges) == 0 || !n.pulse.link.Load() // an owner stays FAIL for a while after it returns
}

// Contact is where a member says that it can be reached. What it has not announced is empty.
type Contact struct {
	ID, IP, Hostname       string
	Port, TLSPort, BusPort int
}

// Contacts lists all members, including this node and the standbys of other regions.
func (v *View) Contacts() []Contact {
	all := make([]Contact, len(v.nodes))
	for i, n := range v.nodes {
		all[i] = Contact{n.id, n.host, n.hostname, n.port, n.tlsPort, n.busPort}
	}
	return all
}
