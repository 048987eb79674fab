package cluster

// MemberIDs lists all members, including this node. Handshakes do not count.
func (v *View) MemberIDs() []string {
	ids := make([]string, len(v.nodes))
	for i := range v.nodes {
		ids[i] = v.nodes[i].id
	}
	return ids
}
