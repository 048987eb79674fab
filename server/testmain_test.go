package server

import (
	"testing"

	"clusternode/internal/sys/cpus"
	"clusternode/internal/testing/testrun"
)

func TestMain(m *testing.M) { testrun.Main(withProcessors{m}, 6) }

// withProcessors reserves scheduler processors for the event loops of parallel tests, as the binary does for its own.
// A loop keeps its processor while it polls, so with two processors every round trip waits for the loops of other tests.
type withProcessors struct{ *testing.M }

func (m withProcessors) Run() int {
	cpus.Reserve(14)
	return m.M.Run()
}
