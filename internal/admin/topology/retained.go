package topology

import (
	"clusternode/internal/admin/client"
	"clusternode/internal/observe/health"
)

// restoreRetained returns the commands that restore the retained files of some nodes.
func (v *View) restoreRetained(nodes []*Node) (commands string) {
	for _, n := range nodes {
		field := client.InfoField(n.infoSection("persistence"), "retained_files_dirs")
		for _, dir := range health.ParseRetainedDirs(field) {
			commands += CommandLine(v.Flags, "restore", n.Addr, "--from", dir, "--missing-only")
		}
	}
	return commands
}
