//go:build linux

package main

import (
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/bench/load"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

const (
	movedSlots = 1000
	// moveRate is the paced load of the slots that move, requests per second, from so many clients.
	moveRate    = 10_000
	moveClients = 20
)

// move measures how a thousand slots go from one node to another while clients use them: in the best way that a server
// knows, and by `redis-cli --cluster reshard`.
func (c *config) move() error {
	s := samples{}
	for _, ct := range balanced(c.contenders, c.round) {
		for _, way := range []string{"", "redis-cli"} {
			if err := c.moveOf(s, ct, way); err != nil {
				return fmt.Errorf("%s: %w", ct.bin.Name, err)
			}
		}
	}
	section := fmt.Sprintf("move: %d slots with %s of 16+64 B at %d requests/s", movedSlots, count(c.keys), moveRate)
	for _, way := range []string{"", "redis-cli"} {
		title := "atomic migration, or else redis-cli: "
		if way != "" {
			title = "redis-cli --cluster reshard: "
		}
		for _, f := range []struct{ name, unit string }{{"time", "s"}, {"longest wait", "us"}, {"p99 before", "us"}, {"p99 during", "us"}, {"p99 during / before", "ratio"}} {
			c.report.add(Row{Section: section, Case: title + f.name, Unit: f.unit, Values: s[way+f.name], Less: true})
		}
	}
	return nil
}

// pair is a cluster of two nodes, of which from owns all slots.
type pair struct {
	from, to *running
	atomic   func() error // migrates the first movedSlots atomically; nil if the server cannot
}

func startPair(ct contender) (*pair, error) {
	from, err := ct.start("--cluster-enabled", "yes")
	if err != nil {
		return nil, err
	}
	to, err := ct.launch(testserver.Options{Args: slices.Concat([]string{"--cluster-enabled", "yes"}, directives, ct.args)})
	if err != nil {
		from.Kill()
		return nil, err
	}
	p := &pair{from: from, to: &running{Server: to}}
	if err := p.join(); err != nil {
		p.kill()
		return nil, err
	}
	return p, nil
}

// join forms the cluster and finds the server's command for atomic migration.
func (p *pair) join() error {
	help, err := p.from.do("COMMAND", "INFO", "cluster")
	if err != nil {
		return err
	}
	switch text := help.String(); {
	case strings.Contains(text, "cluster|migrateslots"):
		p.atomic = p.migrateSlots
	case strings.Contains(text, "cluster|migration"):
		p.atomic = p.importSlots
	}
	return testserver.Join([]*testserver.Server{p.from.Server}, p.to.Server)
}

func (p *pair) kill() {
	p.from.Kill()
	p.to.Kill()
}

// moveOf is one round of one server. Without atomic migration, the results of redis-cli count for both ways.
func (c *config) moveOf(s samples, ct contender, way string) error {
	p, err := startPair(ct)
	if err != nil {
		return err
	}
	defer p.kill()
	if way == "" && p.atomic == nil {
		return nil
	}
	from := p.from
	keys := keysOfSlots(movedSlots, c.keys)
	if err := fillKeys(from.Addr, keys); err != nil {
		return err
	}

	quiet := newFollowers(from.Addr, keys)
	time.Sleep(2 * c.each)
	before, err := quiet.end()
	if err != nil {
		return err
	}
	busy := newFollowers(from.Addr, keys)
	begun := time.Now()
	if way == "" {
		err = p.atomic()
	} else {
		err = reshard(from, p.to.Server)
	}
	took := time.Since(begun)
	during, failed := busy.end()
	if err != nil {
		return err
	}
	if failed != nil {
		return failed
	}
	names := []string{way}
	if p.atomic == nil {
		names = []string{"", "redis-cli"}
	}
	for _, way := range names {
		s.add(way+"time", ct.bin.Name, took.Seconds())
		s.add(way+"longest wait", ct.bin.Name, micros(during.Max()))
		s.add(way+"p99 before", ct.bin.Name, micros(before.Quantile(0.99)))
		s.add(way+"p99 during", ct.bin.Name, micros(during.Quantile(0.99)))
		s.add(way+"p99 during / before", ct.bin.Name, micros(during.Quantile(0.99))/micros(before.Quantile(0.99)))
	}
	return nil
}

// keysOfSlots are n keys of 16 bytes, spread over the first slots.
func keysOfSlots(first int, n uint64) []string {
	tags := make([]string, first)
	for i, missing := 0, first; missing > 0; i++ {
		tag := strconv.FormatInt(int64(i), 36)
		if s := slots.Of([]byte(tag)); int(s) < first && tags[s] == "" {
			tags[s], missing = tag, missing-1
		}
	}
	keys := make([]string, n)
	for i := range keys {
		tag := tags[i%first]
		keys[i] = fmt.Sprintf("{%s}%0*d", tag, 14-len(tag), i/first)
	}
	return keys
}

func fillKeys(addr string, keys []string) error {
	conn, err := testserver.Dial(addr)
	if err != nil {
		return err
	}
	defer conn.Close()
	const group = 1000
	var b []byte
	for len(keys) > 0 {
		b = b[:0]
		n := min(group, len(keys))
		for _, k := range keys[:n] {
			b = testserver.AppendCommand(b, "SET", k, storedValue)
		}
		if err := conn.SendRaw(b); err != nil {
			return err
		}
		for range n {
			if v, err := conn.Receive(); err != nil || v.IsError() {
				return fmt.Errorf("SET: %s %w", v.Str, err)
			}
		}
		keys = keys[n:]
	}
	return nil
}

// migrateSlots is the atomic migration of Valkey, which the source starts.
func (p *pair) migrateSlots() error {
	id, err := p.to.do("CLUSTER", "MYID")
	if err != nil {
		return err
	}
	if _, err := p.from.do("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", strconv.Itoa(movedSlots-1), "NODE", id.Str); err != nil {
		return err
	}
	return awaitMigration(p.from, `"success"`, "CLUSTER", "GETSLOTMIGRATIONS")
}

// importSlots is the atomic migration of Redis, which the target starts.
func (p *pair) importSlots() error {
	id, err := p.to.do("CLUSTER", "MIGRATION", "IMPORT", "0", strconv.Itoa(movedSlots-1))
	if err != nil {
		return err
	}
	return awaitMigration(p.to, `"completed"`, "CLUSTER", "MIGRATION", "STATUS", "ID", id.Str)
}

// awaitMigration repeats a status command until its reply contains the state done.
func awaitMigration(r *running, done string, status ...string) error {
	conn, err := testserver.Dial(r.Addr)
	if err != nil {
		return err
	}
	defer conn.Close()
	for range poll.Every(5*time.Millisecond, longest) {
		v, err := conn.Do(status...)
		if err != nil {
			return err
		}
		text := v.String()
		if strings.Contains(text, done) {
			return nil
		}
		if v.IsError() || strings.Contains(text, `"failed"`) {
			return fmt.Errorf("the slots did not move: %s", text)
		}
	}
	return fmt.Errorf("the slots did not move within %s", longest)
}

// reshard moves the slots key by key.
func reshard(from *running, to *testserver.Server) error {
	var ids [2]string
	for i, s := range []*testserver.Server{from.Server, to} {
		id, err := s.Do("CLUSTER", "MYID")
		if err != nil {
			return err
		}
		ids[i] = id.Str
	}
	out, err := exec.Command("redis-cli", "--cluster", "reshard", from.Addr, "--cluster-from", ids[0], "--cluster-to", ids[1],
		"--cluster-slots", strconv.Itoa(movedSlots), "--cluster-pipeline", "100", "--cluster-yes").CombinedOutput()
	if err != nil {
		return fmt.Errorf("redis-cli --cluster reshard: %w: %s", err, out[max(0, len(out)-300):])
	}
	return nil
}

// followers are clients that send GET and SET at a fixed rate, each request where MOVED and ASK say.
type followers struct {
	keys  []string
	owner [slots.Count]atomic.Pointer[string]
	quit  chan struct{}
	work  sync.WaitGroup

	mu      sync.Mutex
	latency load.Hist // guarded by mu
	err     error     // guarded by mu: the first
}

func newFollowers(addr string, keys []string) *followers {
	f := &followers{keys: keys, quit: make(chan struct{})}
	for i := range f.owner {
		f.owner[i].Store(&addr)
	}
	for i := range moveClients {
		f.work.Go(func() {
			if err := f.follow(i); err != nil {
				f.mu.Lock()
				defer f.mu.Unlock()
				if f.err == nil {
					f.err = err
				}
			}
		})
	}
	return f
}

// end stops the clients. An error reply that a client cannot follow is an error.
func (f *followers) end() (*load.Hist, error) {
	close(f.quit)
	f.work.Wait()
	return &f.latency, f.err
}

// follow is one client. A request counts from when it was due.
func (f *followers) follow(client int) error {
	conns := map[string]*testserver.Conn{}
	defer func() {
		for _, c := range conns {
			c.Close()
		}
	}()
	var own load.Hist
	defer func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.latency.Merge(&own)
	}()
	const every = time.Second * moveClients / moveRate
	due := time.Now().Add(every * time.Duration(client) / moveClients)
	for i := client; ; i += 7919 {
		select {
		case <-f.quit:
			return nil
		case <-time.After(time.Until(due)):
		}
		key := f.keys[i%len(f.keys)]
		command := []string{"GET", key}
		if i%2 == 0 {
			command = []string{"SET", key, storedValue}
		}
		if err := f.request(conns, key, command); err != nil {
			return err
		}
		own.Add(time.Since(due), 1)
		due = due.Add(every)
	}
}

func (f *followers) request(conns map[string]*testserver.Conn, key string, command []string) error {
	owner := &f.owner[slots.Of([]byte(key))]
	addr, asking := *owner.Load(), false
	for range 16 {
		c := conns[addr]
		if c == nil {
			var err error
			if c, err = testserver.Dial(addr); err != nil {
				return err
			}
			conns[addr] = c
		}
		if asking {
			if _, err := c.Do("ASKING"); err != nil {
				return err
			}
		}
		v, err := c.Do(command...)
		if err != nil {
			return err
		}
		if !v.IsError() {
			return nil
		}
		words := strings.Fields(v.Str)
		if len(words) != 3 || words[0] != "MOVED" && words[0] != "ASK" {
			return fmt.Errorf("%q: %s", command, v.Str)
		}
		addr, asking = words[2], words[0] == "ASK"
		if !asking {
			owner.Store(&addr)
		}
	}
	return fmt.Errorf("%q: redirected again and again", command)
}
