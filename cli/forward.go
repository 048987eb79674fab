package cli

import (
	"context"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/monitor"
	"clusternode/internal/overview"
)

// InfoNumber is a field that is a number, 0 if it is not there.
func InfoNumber(info, name string) int64 { return client.InfoNumber(info, name) }

// Monitor polls a cluster until ctx ends, and reports its state. It returns why it has ended, which may also be a
// panic. It exists for the dashboard, and is not a stable API.
func Monitor(ctx context.Context, source overview.Source, sink overview.Sink) error {
	return monitor.Run(ctx, source, sink)
}
