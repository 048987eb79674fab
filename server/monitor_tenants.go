package server

import (
	"fmt"
	"slices"
	"time"

	"clusternode/internal/access/proxy"
	servercmd "clusternode/internal/command/server"
)

// Monitor lines are made on event loops that all tenants share, so these limits bound the work for one command.
const (
	maxTenantMonitors = 16
	maxMonitoredBytes = 64 << 10 // of all arguments
	maxMonitoredArgs  = 4096
)

const errMonitorViaOldProxy = "ERR The node of this proxy port runs a release without MONITOR for tenants. Upgrade it, or connect to another node"

var errTenantMonitors = fmt.Sprintf("ERR A tenant can have at most %d monitors. Close one first", maxTenantMonitors)

// tenantMonitorLine returns a monitor line in the frame by which the proxy tells it from a reply.
func tenantMonitorLine(db int, client string, args [][]byte) []byte {
	return append([]byte(proxy.MonitorFrame), servercmd.MonitorLine(time.Now(), db, client, truncateMonitored(args))...)
}

// truncateMonitored applies the limits of a line, and marks what is left out as SLOWLOG does.
func truncateMonitored(args [][]byte) [][]byte {
	room := maxMonitoredBytes
	for i, arg := range args {
		if len(arg) <= room && i < maxMonitoredArgs {
			room -= len(arg)
			continue
		}
		shown := slices.Clone(args[:i])
		if i < maxMonitoredArgs {
			shown = append(shown, fmt.Appendf(nil, "%s... (%d more bytes)", arg[:room], len(arg)-room))
		}
		if rest := len(args) - len(shown); rest > 0 {
			shown = append(shown, fmt.Appendf(nil, "... (%d more arguments)", rest))
		}
		return shown
	}
	return args
}
