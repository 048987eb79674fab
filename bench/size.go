//go:build linux

package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"time"

	"clusternode/bench/load"
	"clusternode/internal/testing/testserver"
)

// The size sections take clusternode through routine operations at a small and a large size, to show what grows faster
// than the work. They have no peers.

// sizeRun reports the steps of one size.
type sizeRun struct {
	report  *Report
	ours    contender
	section string
	writer  *steadyWriter // nil until there is a cluster
}

func (r *sizeRun) add(name, unit string, value float64) {
	r.report.add(Row{Section: r.section, Case: name, Unit: unit, Values: map[string]float64{r.ours.bin.Name: value}, Less: true, Single: true})
}

// step reports how long f takes, and the longest time without a write meanwhile.
func (r *sizeRun) step(name string, f func() error) error {
	began := time.Now()
	if err := f(); err != nil {
		return fmt.Errorf("%s: %s: %w", r.section, name, err)
	}
	took := time.Since(began)
	fmt.Fprintf(r.report.out, "%s: %s took %.1f s\n", r.section, name, took.Seconds())
	r.add(name, "s", took.Seconds())
	if r.writer == nil {
		return nil
	}
	pause, err := r.writer.longestPause()
	r.add(name+": longest pause of writes", "ms", micros(pause)/1000)
	return err
}

// tool runs a subcommand of `clusternode cluster`.
func (r *sizeRun) tool(args ...string) error {
	out, err := exec.Command(r.ours.bin.Path, append([]string{"cluster"}, args...)...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%w: %s", err, out[max(0, len(out)-1000):])
	}
	return nil
}

// counterKey is in a low slot, which the split of a shard moves.
const counterKey = "user:1000"

// steadyWriter increments a counter in a cluster every few milliseconds, and checks that no increment is lost. With each
// one, it overwrites some keys on the same node, and ignores redirections for them.
type steadyWriter struct {
	addrs      []string
	keys       uint64
	overwrites int
	stop       chan struct{}
	done       sync.WaitGroup

	mu      sync.Mutex
	count   int64
	last    time.Time
	longest time.Duration
	err     error
}

func startWriter(nodes []*testserver.Server, keys uint64, overwrites int) *steadyWriter {
	w := &steadyWriter{keys: keys, overwrites: overwrites, stop: make(chan struct{}), last: time.Now()}
	for _, node := range nodes {
		w.addrs = append(w.addrs, node.Addr)
	}
	w.done.Go(func() {
		for addr := w.addrs[0]; w.rests(); {
			addr = w.writeTo(addr)
		}
	})
	return w
}

// rests waits between two writes, and reports whether the writer continues.
func (w *steadyWriter) rests() bool {
	select {
	case <-w.stop:
		return false
	case <-time.After(5 * time.Millisecond):
		return true
	}
}

// writeTo writes until the node fails or refuses, and returns the next node to try.
func (w *steadyWriter) writeTo(addr string) (next string) {
	next = w.addrs[rand.IntN(len(w.addrs))]
	c, err := testserver.DialWithin(addr, time.Minute)
	if err != nil {
		return next
	}
	defer c.Close()
	for more := true; more; more = w.rests() {
		var batch []byte
		for range w.overwrites {
			batch = load.AppendArgs(batch, "SET", string(load.AppendKey(nil, rand.Uint64N(w.keys))), sizeValue)
		}
		err := c.SendRaw(load.AppendArgs(batch, "INCR", counterKey))
		var reply testserver.Value
		for i := 0; i <= w.overwrites && err == nil; i++ {
			reply, err = c.Receive()
		}
		if strings.HasPrefix(reply.Str, "MOVED ") && err == nil {
			return strings.Fields(reply.Str)[2]
		}
		if err != nil || reply.IsError() {
			break
		}
		count, _ := strconv.ParseInt(reply.Str, 10, 64) // note reports 0
		w.note(count)
	}
	return next
}

func (w *steadyWriter) note(count int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if count <= w.count {
		w.err = errors.Join(w.err, fmt.Errorf("the counter fell from %d to %d", w.count, count))
	}
	w.count = count
	w.longest = max(w.longest, time.Since(w.last))
	w.last = time.Now()
}

// longestPause waits for the next write, and returns the longest time between two writes since the last call.
func (w *steadyWriter) longestPause() (time.Duration, error) {
	for began := time.Now(); time.Since(began) < longest; time.Sleep(time.Millisecond) {
		w.mu.Lock()
		resumed, pause, err := w.last.After(began), w.longest, w.err
		if resumed {
			w.longest = 0
		}
		w.mu.Unlock()
		if resumed {
			return pause, err
		}
	}
	return 0, fmt.Errorf("no write succeeded for %s", longest)
}

func (w *steadyWriter) end() {
	close(w.stop)
	w.done.Wait()
}
