package topology

import "clusternode/internal/admin/client"

// DivergedCommand returns the command of its primary that a replica could not apply, or "".
func (n *Node) DivergedCommand() string {
	if n.Conn == nil || !n.Replica() || !n.Has("nofailover") { // a diverged replica has this flag
		return ""
	}
	return client.InfoField(n.ReplicationInfo(), "replica_diverged_command")
}
