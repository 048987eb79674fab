package cli

import "fmt"

// divergedCommand returns the command of its primary that a replica could not apply, or "".
func (n *node) divergedCommand() string {
	if n.conn == nil || !n.replica() || !n.has("nofailover") { // a diverged replica has this flag
		return ""
	}
	return infoField(n.replicationInfo(), "replica_diverged_command")
}

// divergedProblems reports the replicas that cannot be promoted because they have diverged.
func (v *view) divergedProblems() (out []problem) {
	for _, n := range v.nodes {
		if name := n.divergedCommand(); name != "" {
			out = append(out, problem{kindDiverged, fmt.Sprintf("%s could not apply %q from its primary, and will not be promoted automatically. "+
				"See its log for the cause. Then run CLIENT KILL TYPE master on it for a full resynchronization.", n.addr, name)})
		}
	}
	return out
}
