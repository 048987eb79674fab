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
