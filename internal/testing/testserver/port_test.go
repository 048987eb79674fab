package testserver

import (
	"context"
	"fmt"
	"net"
	"os/exec"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// A child process has copies of all sockets between fork and exec. A probe that is copied must not occupy its port.
func TestProbedPortIsFreeWhileProcessesStart(t *testing.T) {
	testrun.Tier2(t)
	ctx, stop := context.WithCancel(t.Context())
	var starters sync.WaitGroup
	defer starters.Wait()
	defer stop()
	for range 4 {
		starters.Go(func() {
			for ctx.Err() == nil && exec.Command("true").Run() == nil {
			}
		})
	}
	for range 50 {
		port, err := FreePort()
		require.NoError(t, err)
		for range 80 {
			require.True(t, listens(port))
		}
		l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
		require.NoError(t, err)
		require.False(t, listens(port))
		require.NoError(t, l.Close())
	}
}
