package server

import (
	"bytes"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/snapshot"
	"clusternode/internal/testing/testrun"
)

// TestLongBitopDuringSnapshot: a result that is computed in the target's entry does not
// change what a running snapshot saves.
func TestLongBitopDuringSnapshot(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(directives ...string) *testNode) {
		n := start()
		c := n.dial()
		const keys, size = 16, 300_000
		c.do("CONFIG", "SET", "rdbcompression", "no") // so that the snapshot writes early
		c.do("SET", "mask", strings.Repeat("\x03", size))
		for i := range keys {
			c.do("SET", fmt.Sprint(i), strings.Repeat("a", size))
		}
		var want []byte
		var got bytes.Buffer
		writing, changed, done := make(chan struct{}), make(chan struct{}), make(chan error, 1)
		resume := sync.OnceFunc(func() { close(changed) })
		defer resume()
		pause := sync.OnceFunc(func() { close(writing); <-changed })
		n.s.snaps.Request(&snapshot.Request{
			Begin: func(snapshot.Start) { want = n.here(t) },
			Sink:  sinkFunc(func(b []byte) (int, error) { pause(); return got.Write(b) }),
			Done:  func(err error) { done <- err },
		})
		<-writing
		for i := range keys {
			key := fmt.Sprint(i)
			c.do("BITOP", "XOR", key, key, "mask")
			require.True(t, strings.Contains(c.do("GET", key), strings.Repeat("b", size)))
		}
		resume()
		require.NoError(t, <-done)
		require.Equal(t, contents(t, n, want), contents(t, n, got.Bytes()))
	})
}
