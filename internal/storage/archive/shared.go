package archive

import "clusternode/internal/sharedstate"

// sharedState is the cluster's shared state, encoded.
type sharedState struct {
	state   *sharedstate.State
	id      string // equal on all nodes, and no digest of secrets
	keys    string // after a change, the state is uploaded again
	encoded []byte
}

func (s sharedState) update(n *Node, keys string) sharedState {
	if n.Shared == s.state && keys == s.keys {
		return s
	}
	s = sharedState{state: n.Shared, keys: keys}
	entries := n.Shared.Len(sharedstate.Setting) + n.Shared.Len(sharedstate.User) + n.Shared.Len(sharedstate.Library)
	if entries > 0 || n.Shared.UsesTenants() || n.Shared.UsesSearch() {
		s.encoded = n.Shared.Encode()
		s.id = digest(n.SharedVersion, len(s.encoded), keys)
	}
	return s
}
