package cli

import "clusternode/internal/admin/client"

// divergedCommand returns the command of its primary that a replica could not apply, or "".
func (n *node) divergedCommand() string {
	if n.conn == nil || !n.replica() || !n.has("nofailover") { // a diverged replica has this flag
		return ""
	}
	return client.InfoField(n.replicationInfo(), "replica_diverged_command")
}
