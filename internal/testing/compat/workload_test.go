//go:build release

package compat

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// nearFarFuture matches times within a few minutes of farFuture. MIGRATE sends relative TTLs, so expiry times drift.
var nearFarFuture = regexp.MustCompile(`\b` + farFuture[:7] + `\d{6}\b`)

// writer sets numbered keys with a TTL in one slot, and remembers the writes that WAIT 1 or synchronous replication confirmed.
type writer struct {
	tag   string
	addrs []string
	stop  func()

	synchronous bool

	conns map[string]*testserver.Conn // owned by the writing goroutine

	mu        sync.Mutex
	confirmed []int
}

func startWriter(t *testing.T, tag string, addrs []string, synchronous bool) *writer {
	w := &writer{tag: tag, addrs: addrs, synchronous: synchronous, conns: map[string]*testserver.Conn{}}
	quit := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() { w.run(quit) })
	w.stop = sync.OnceFunc(func() {
		close(quit)
		running.Wait()
		for _, c := range w.conns {
			c.Close()
		}
	})
	t.Cleanup(w.stop)
	return w
}

func (w *writer) key(n int) string { return w.tag + strconv.Itoa(n) }

func (w *writer) value(n int) string {
	if n%200 == 0 { // larger than a block of the replication stream
		return strings.Repeat(w.key(n), 20000)
	}
	return w.key(n)
}

func (w *writer) run(quit <-chan struct{}) {
	owner := w.addrs[0]
	for n := 0; ; n++ {
		select {
		case <-quit:
			return
		case <-time.After(5 * time.Millisecond):
		}
		reply := w.write(owner, n, false)
		switch words := strings.Fields(reply); words[0] {
		case "OK":
		case "MOVED":
			owner = words[2]
		case "ASK":
			w.write(words[2], n, true)
		default:
			owner = w.addrs[rand.IntN(len(w.addrs))]
		}
	}
}

// write sends SET and WAIT on one connection and returns the reply to SET, or the text of a connection error.
func (w *writer) write(addr string, n int, asking bool) string {
	c, err := w.conns[addr], error(nil)
	if c == nil {
		if c, err = testserver.Dial(addr); err != nil {
			return err.Error()
		}
		w.conns[addr] = c
	}
	var set, wait testserver.Value
	if asking {
		_, err = c.Do("ASKING")
	}
	if err == nil {
		set, err = c.Do("SET", w.key(n), w.value(n), "PXAT", farFuture)
	}
	if err == nil && !set.IsError() && !w.synchronous {
		wait, err = c.Do("WAIT", "1", "200")
	}
	if err != nil {
		c.Close()
		delete(w.conns, addr)
		return err.Error()
	}
	if wait.Str == "1" || w.synchronous && set.Str == "OK" {
		w.mu.Lock()
		w.confirmed = append(w.confirmed, n)
		w.mu.Unlock()
	}
	return set.Str
}

func (w *writer) confirmedWrites() []int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.confirmed)
}

// awaitProgress waits until more writes are confirmed.
func (w *writer) awaitProgress(t *testing.T) {
	t.Helper()
	before := len(w.confirmedWrites())
	poll.Until(t, func() bool { return len(w.confirmedWrites()) >= before+10 }, "confirmed writes to "+w.tag)
}

// verify requires that the owner of the slot has every confirmed write.
func (w *writer) verify(t *testing.T, owner *testserver.Server) {
	t.Helper()
	writes, args := w.confirmedWrites(), []string{"MGET"}
	for _, n := range writes {
		args = append(args, w.key(n))
	}
	var values testserver.Value
	poll.Until(t, func() bool {
		var err error
		values, err = owner.Do(args...)
		return err == nil
	}, fmt.Sprintf("%s to serve %s", owner.Addr, w.tag))
	for i, n := range writes {
		require.True(t, values.Elems[i].Str == w.value(n), "confirmed write %s was lost", w.key(n))
	}
	require.Regexp(t, nearFarFuture, do(t, owner, "PEXPIRETIME", args[1]).Str)
}
