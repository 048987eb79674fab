//go:build oracle

package scenarios

import (
	"strconv"
	"sync/atomic"
	"time"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// writer is a client that goes on writing beside the story until it is stopped.
type writer struct {
	n      *node
	quit   chan struct{}
	ended  chan error
	writes atomic.Int64 // acknowledged
}

// writing starts a writer whose i-th command is step(i).
func (n *node) writing(step func(i int64) []string) *writer {
	n.t.Helper()
	c, err := n.dial()
	require.NoError(n.t, err)
	w := &writer{n: n, quit: make(chan struct{}), ended: make(chan error, 1)}
	go func() {
		defer c.Close()
		w.ended <- w.run(c, step)
	}()
	return w
}

func (w *writer) run(c *testserver.Conn, step func(i int64) []string) error {
	for {
		select {
		case <-w.quit:
			return nil
		default:
		}
		v, err := c.Do(step(w.writes.Load())...)
		if err != nil {
			return err
		}
		if v.IsError() {
			return &refused{v.Str}
		}
		w.writes.Add(1)
		time.Sleep(200 * time.Microsecond) // a steady trickle; the machine has other work
	}
}

// refused is an error reply that a writer got.
type refused struct{ text string }

func (e *refused) Error() string { return "a write was refused: " + e.text }

// goesOn waits until so many more writes were acknowledged.
func (w *writer) goesOn(more int64) {
	w.n.t.Helper()
	want := w.writes.Load() + more
	w.n.until(strconv.FormatInt(want, 10)+" acknowledged writes", func() bool {
		select {
		case err := <-w.ended:
			w.ended <- err
			w.n.t.Fatalf("the writer ended: %v", err)
		default:
		}
		return w.writes.Load() >= want
	})
}

// stop ends the writer and returns how many writes were acknowledged.
func (w *writer) stop() int64 {
	w.n.t.Helper()
	close(w.quit)
	require.NoError(w.n.t, <-w.ended)
	return w.writes.Load()
}
