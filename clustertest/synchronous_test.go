//go:build integration

package clustertest_test

import (
	"bytes"
	"context"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cli"
	"clusternode/clustertest"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// One client increments a key on whichever node accepts it, through a slot migration, a partition and a crash.
func TestSynchronousClusterLosesNoWrite(t *testing.T) {
	t.Parallel()
	c := clustertest.Start(t, clustertest.Options{Replicas: 1, Synchronous: true, NodeTimeout: 2 * time.Second})
	const key = "key:24358" // in slot 0
	var acknowledged, wentBack atomic.Int64
	var client sync.WaitGroup
	ctx, stop := context.WithCancel(t.Context())
	defer client.Wait()
	defer stop()
	client.Go(func() {
		for addrs, at := c.Addrs(), 0; ctx.Err() == nil; time.Sleep(time.Millisecond) {
			v, _ := testserver.Do(addrs[at%len(addrs)], "INCR", key)
			if n, err := strconv.ParseInt(v.Str, 10, 64); err != nil {
				at++
			} else if acknowledged.Swap(n) >= n {
				wentBack.Add(1)
			}
		}
	})
	awaitWrites := func() {
		before := acknowledged.Load()
		poll.Until(t, func() bool { return acknowledged.Load() > before+20 || wentBack.Load() > 0 })
		require.Zero(t, wentBack.Load())
	}
	awaitWrites()

	source, target := c.Owner(key), c.Owner("c")
	targetID := say(target, "CLUSTER", "MYID")
	require.Contains(t, say(source, "CLUSTER", "SETSLOT", "0", "NODE", targetID), "still hold keys")
	c.MoveSlots(source, target, 10)
	require.Equal(t, target, c.Owner(key))
	awaitWrites()

	c.Partition(target)
	successor := c.AwaitFailover(target)
	c.Heal()
	c.AwaitWhole()
	awaitWrites()

	successor.Kill()
	c.AwaitFailover(successor)
	awaitWrites()

	var out bytes.Buffer
	cli.Run(t.Context(), []string{"check", source.Addr()}, cli.Streams{In: strings.NewReader(""), Out: &out, Err: &out, Getenv: func(string) string { return "" }})
	require.Contains(t, out.String(), "IN-SYNC-REPLICAS")
	require.Contains(t, out.String(), "no replica can take over")
}
