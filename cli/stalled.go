package cli

import "fmt"

// stalledProblems reports the nodes that still reply to INFO but cannot execute other commands.
func (v *view) stalledProblems() (out []problem) {
	for _, n := range v.nodes {
		if why := infoField(n.infoSection("server"), "execution_stalled_reason"); why != "" {
			out = append(out, problem{kindStalled, fmt.Sprintf("%s cannot execute commands: %s. Keep its log, and restart it unless the log shows a command that is still working.", n.addr, why)})
		}
	}
	return out
}
