package chaos

import (
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/testing/testserver"
)

// fleetLists is the number of lists that FleetWriters append to.
const fleetLists = 16

// FleetWriters append numbers to lists in a Fleet, and remember which were acknowledged.
type FleetWriters struct {
	// Errors counts the commands that failed for another reason than MOVED.
	Errors atomic.Int64

	f       *Fleet
	over    atomic.Bool
	writers sync.WaitGroup
	counts  [fleetLists]atomic.Int64
	last    atomic.Value // the last error

	mu    sync.Mutex
	acked [fleetLists][]string
}

// fleetClient follows redirects, and finds another node through DNS after an error.
type fleetClient struct {
	f    *Fleet
	conn *testserver.Conn
	turn int
}

func (c *fleetClient) do(args ...string) (v reply, err error) {
	for addr, began := "", time.Now(); ; {
		if all := c.f.addresses(); c.conn == nil {
			if c.turn++; addr == "" && len(all) > 0 {
				addr = net.JoinHostPort(all[c.turn%len(all)], strconv.Itoa(nodePort))
			}
			if c.conn, err = dialFleet(addr, 10*time.Second); err != nil {
				return v, err
			}
		}
		if v, err = c.conn.Do(args...); err == nil && !v.IsError() {
			return v, nil
		}
		c.close()
		words := strings.Fields(v.Str)
		if err != nil || len(words) != 3 || words[0] != "MOVED" || time.Since(began) > Patience {
			return v, fmt.Errorf("%q: %s (%v)", args, v.Str, err)
		}
		addr = words[2]
		time.Sleep(time.Millisecond)
	}
}

func (c *fleetClient) close() {
	if c.conn != nil {
		c.conn.Close()
		c.conn = nil
	}
}

func fleetKey(list int) string { return fmt.Sprint("list:", list) }

// Write starts the writers.
func (f *Fleet) Write() *FleetWriters {
	w := &FleetWriters{f: f}
	for list := range fleetLists {
		w.writers.Go(func() {
			c := &fleetClient{f: f}
			defer c.close()
			for number := 0; !w.over.Load(); number++ {
				if _, err := c.do("RPUSH", fleetKey(list), strconv.Itoa(number)); err != nil {
					w.last.Store(err.Error())
					w.Errors.Add(1)
				} else {
					w.mu.Lock()
					w.acked[list] = append(w.acked[list], strconv.Itoa(number))
					w.mu.Unlock()
					w.counts[list].Add(1)
				}
				time.Sleep(20 * time.Millisecond)
			}
		})
	}
	f.c.t.Cleanup(w.stop)
	return w
}

func (w *FleetWriters) stop() {
	w.over.Store(true)
	w.writers.Wait()
}

// LastError is the text of the last error, or nil.
func (w *FleetWriters) LastError() any { return w.last.Load() }

// AwaitWrites waits until every list has had a write that began after the call.
func (w *FleetWriters) AwaitWrites() {
	w.f.c.t.Helper()
	var before [fleetLists]int64
	for list := range before {
		before[list] = w.counts[list].Load()
	}
	w.f.c.until("write to each list", func() string {
		for list := range before {
			if w.counts[list].Load() < before[list]+2 {
				return fmt.Sprint(fleetKey(list), " has none; the last error is ", w.LastError())
			}
		}
		return ""
	})
}

// Check stops the writers, and ends the test if an acknowledged write is lost. It returns how many there were.
func (w *FleetWriters) Check() (acknowledged int) {
	w.f.c.t.Helper()
	w.stop()
	return w.Verify()
}

// Verify is Check while the writers continue.
func (w *FleetWriters) Verify() (acknowledged int) {
	w.f.c.t.Helper()
	w.mu.Lock()
	lists := w.acked
	w.mu.Unlock()
	c := &fleetClient{f: w.f}
	defer c.close()
	for list, acked := range lists {
		v, err := c.do("LRANGE", fleetKey(list), "0", "-1")
		w.f.c.must(err)
		var stored []string
		for _, e := range v.Elems {
			stored = append(stored, e.Str)
		}
		if lost := missingFrom(stored, acked); len(lost) > 0 {
			w.f.c.t.Fatalf("%s has lost %d of %d acknowledged elements, the first being %s", fleetKey(list), len(lost), len(acked), lost[0])
		}
		acknowledged += len(acked)
	}
	return acknowledged
}
