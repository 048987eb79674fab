//go:build integration && !race

package proxied

import "testing"

// Neither the requests nor the replies fit into the sockets. With the race detector, they take ten times the CPU time,
// and on a busy machine the one write reaches its deadline.
func TestLargePipelineAndValues(t *testing.T) { sendBeforeReading(t, 5_000_000, 30_000) }
