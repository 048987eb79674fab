//go:build linux

package main

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/admin/setup"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

const (
	// restartWriters is the number of clients that increment a counter each, without pipelining.
	restartWriters = 8
	// restartRetry is how long such a client waits after an error, before it tries the shard's other node.
	restartRetry = 5 * time.Millisecond
)

// restartCase is a configuration of the restart section.
type restartCase struct {
	name        string
	args        []string
	synchronous bool // only clusternode can run it
}

func restartCases() []restartCase {
	var recommended []string
	for _, p := range setup.Recommended() {
		recommended = append(recommended, "--"+p.Name, p.Value)
	}
	return []restartCase{
		{name: "RDB"},
		{name: "AOF", args: []string{"--appendonly", "yes"}},
		{name: "recommended", args: recommended, synchronous: true},
	}
}

// restart measures the time without writes when a cluster primary with a replica is killed and started again at once.
// It fails if clusternode loses an acknowledged write.
func (c *config) restart() error {
	keys := keysOfSlots(int(testserver.Shards(3)[0].Last)+1, 3*c.keys)
	section := "restart: a primary with " + count(3*c.keys) + " of 16+64 B"
	for _, rc := range restartCases() {
		if !c.only.MatchString(rc.name) {
			continue
		}
		s := samples{}
		for _, ct := range balanced(c.contenders, c.round) {
			if rc.synchronous && !ct.clusternode {
				continue
			}
			if err := c.restartOf(s, ct, rc, keys); err != nil {
				return fmt.Errorf("%s, %s: %w", ct.bin.Name, rc.name, err)
			}
		}
		c.report.add(Row{Section: section, Case: rc.name + ": time without writes", Unit: "s", Values: s["gap"], Less: true, Single: len(s["gap"]) == 1})
		c.report.add(Row{Section: section, Case: rc.name + ": acknowledged writes lost", Unit: "writes", Values: s["lost"], Less: true, Single: true})
	}
	return nil
}

// restartOf is one round of one server, in a cluster of three primaries. The first has the keys and a replica.
func (c *config) restartOf(s samples, ct contender, rc restartCase, keys []string) error {
	var nodes []*running
	defer func() { killAll(nodes) }()
	args := slices.Concat([]string{"--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0"}, ct.args, rc.args)
	for range 4 {
		server, err := ct.launch(testserver.Options{Args: args})
		if err != nil {
			return err
		}
		nodes = append(nodes, &running{Server: server})
	}
	primary, replica := nodes[0], nodes[3]
	if err := testserver.Form(testserver.Shards(3), nodes...); err != nil {
		return err
	}
	if err := rc.prepare(primary, replica, keys); err != nil {
		return err
	}

	w := startCounters(keys[:restartWriters], primary.Addr, replica.Addr)
	time.Sleep(3 * c.each)
	primary.Crash()
	err := primary.Restart() // returns when the data is loaded
	if err == nil {
		err = w.awaitWrites()
	}
	gap, lost := w.end()
	if err == nil && lost > 0 && ct.clusternode {
		err = fmt.Errorf("%d acknowledged writes were lost", lost)
	}
	s.add("gap", ct.bin.Name, gap.Seconds())
	s.add("lost", ct.bin.Name, float64(lost))
	return err
}

// prepare stores the keys in the primary's memory and files, and synchronizes the replica.
func (rc restartCase) prepare(primary, replica *running, keys []string) error {
	if err := fillKeys(primary.Addr, keys); err != nil {
		return err
	}
	if slices.Contains(rc.args, "--appendonly") {
		if err := primary.awaitInfo("persistence", "aof_rewrite_in_progress:0"); err != nil {
			return err
		}
	}
	if err := testserver.Replicate(replica, primary); err != nil {
		return err
	}
	if rc.synchronous {
		return primary.awaitInfo("replication", "in_sync_replicas:1")
	}
	if slices.Contains(rc.args, "--appendonly") {
		return nil
	}
	_, err := primary.do("SAVE")
	return err
}

// counters are clients that notice when a counter goes back.
type counters struct {
	tasks   sync.WaitGroup
	stopped atomic.Bool
	acked   []atomic.Int64 // by client: the number of replies

	mu      sync.Mutex
	lastAck time.Time
	gap     time.Duration // the longest time between two replies to any clients
	lost    int64
}

// startCounters starts a client for each key, which must have a hash tag.
func startCounters(keys []string, addrs ...string) *counters {
	w := &counters{acked: make([]atomic.Int64, len(keys)), lastAck: time.Now()}
	for i, key := range keys {
		w.tasks.Go(func() {
			var last int64
			for try := 0; !w.stopped.Load(); try++ {
				last = w.increment(addrs[try%len(addrs)], key+":counter", last, &w.acked[i])
				time.Sleep(restartRetry)
			}
		})
	}
	return w
}

// increment sends INCR until it fails. last and the result are the latest acknowledged value.
func (w *counters) increment(addr, key string, last int64, acked *atomic.Int64) int64 {
	conn, err := testserver.Dial(addr)
	if err != nil {
		return last
	}
	defer conn.Close()
	for !w.stopped.Load() {
		v, err := conn.Do("INCR", key)
		if err != nil || v.IsError() {
			break
		}
		value, _ := strconv.ParseInt(v.Str, 10, 64) // 0 counts as a loss
		w.mu.Lock()
		w.gap = max(w.gap, time.Since(w.lastAck))
		w.lastAck = time.Now()
		w.lost += max(last+1-value, 0)
		w.mu.Unlock()
		last = value
		acked.Add(1)
	}
	return last
}

// awaitWrites waits until every client has got another reply, which shows what its counter has lost.
func (w *counters) awaitWrites() error {
	for i := range w.acked {
		before := w.acked[i].Load()
		err := poll.Within(longest).Wait(func() error {
			if w.acked[i].Load() == before {
				return errors.New("writes did not resume")
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (w *counters) end() (gap time.Duration, lost int64) {
	w.stopped.Store(true)
	w.tasks.Wait()
	return w.gap, w.lost
}
