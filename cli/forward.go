package cli

import (
	"context"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/monitor"
	"clusternode/internal/overview"
)

// InfoNumber is a field that is a number, 0 if it is not there.
//
// Deprecated: The tools do not use it. It remains for compatibility.
func InfoNumber(info, name string) int64 { return client.InfoNumber(info, name) }

// Monitor polls a cluster until ctx ends, and reports its state. It returns why it has ended, which may also be a
// panic. It is not a stable API.
//
// Deprecated: The dashboard does not use it. It remains for compatibility.
func Monitor(ctx context.Context, source overview.Source, sink overview.Sink) error {
	return monitor.Run(ctx, source, sink)
}
