//go:build linux

package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"clusternode/bench/load"
	"clusternode/internal/testing/testserver"
)

// contender is a server to measure.
type contender struct {
	bin         testserver.Binary
	args        []string
	clusternode bool      // a build of this project, not a reference server
	cpus        placement // of the current section
}

// launch starts a process on the servers' CPUs.
func (c contender) launch(opts testserver.Options) (s *testserver.Server, err error) {
	err = c.cpus.spawn(func() error {
		s, err = testserver.Launch(c.bin, opts)
		return err
	})
	if err != nil && s != nil {
		s.Kill()
	}
	return s, err
}

// directives are given to every contender.
var directives = []string{"--appendonly", "no", "--maxclients", "20000", "--enable-debug-command", "yes"}

// running is a started contender.
type running struct {
	*testserver.Server
	empty          int64 // resident bytes before anything was stored
	emptyAnonymous int64 // the anonymous part of them
}

// settle is how long a fresh server is left alone before its empty size is read.
const settle = 300 * time.Millisecond

// start starts a server, lets it settle and reads its empty size.
func (c contender) start(more ...string) (*running, error) {
	r, err := c.startNow(more...)
	if err != nil {
		return nil, err
	}
	time.Sleep(settle)
	if err := r.noteEmpty(); err != nil {
		r.Kill()
		return nil, err
	}
	return r, nil
}

// noteEmpty takes the server's current size as its empty size.
func (r *running) noteEmpty() (err error) {
	if r.empty, err = resident(r.PID()); err == nil {
		r.emptyAnonymous, err = anonymous(r.PID())
	}
	return err
}

// bytesPer divides the growth of anonymous memory among n keys or clients. Pages of code are not a cost per key.
func (r *running) bytesPer(n uint64) (float64, error) {
	now, err := anonymous(r.PID())
	return float64(now-r.emptyAnonymous) / float64(n), err
}

// startNow is start for measurements that need no empty size and have their own warm-up.
func (c contender) startNow(more ...string) (*running, error) {
	args := append(append(append([]string{}, directives...), c.args...), more...)
	s, err := c.launch(testserver.Options{Args: args})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", c.bin.Name, err)
	}
	r := &running{Server: s}
	if err := r.ownSlots(args); err != nil {
		s.Kill()
		return nil, err
	}
	return r, nil
}

// knows reports whether the server has a directive.
func (c contender) knows(directive string) (bool, error) {
	r, err := c.startNow()
	if err != nil {
		return false, err
	}
	defer r.Kill()
	v, err := r.do("CONFIG", "GET", directive)
	return len(v.Elems) > 0, err
}

// ownSlots gives a server in cluster mode every slot and waits until it serves them.
func (r *running) ownSlots(args []string) error {
	if !slices.Contains(args, "--cluster-enabled") {
		return nil
	}
	return testserver.Form(testserver.Shards(1), r.Server)
}

// startAll starts every contender.
func startAll(cs []contender, more ...string) ([]*running, error) {
	rs := make([]*running, len(cs))
	err := inParallel(len(cs), func(i int) (err error) {
		rs[i], err = cs[i].start(more...)
		return err
	})
	if err != nil {
		killAll(rs)
		return nil, err
	}
	return rs, nil
}

// startFilled starts every contender, and then stores the data of all at the same time and on all CPUs.
func (c *config) startFilled(cs []contender, fill func(*running) error, more ...string) ([]*running, error) {
	rs, err := startAll(cs, more...)
	if err != nil {
		return nil, err
	}
	var pids []int
	for _, r := range rs {
		pids = append(pids, r.PID())
	}
	err = errors.Join(c.cpus.release(pids...), inParallel(len(rs), func(i int) error { return fill(rs[i]) }), c.cpus.bind(pids...))
	if err != nil {
		killAll(rs)
		return nil, err
	}
	return rs, nil
}

func killAll(rs []*running) {
	var wg sync.WaitGroup
	for _, r := range rs {
		if r != nil {
			wg.Go(r.Kill)
		}
	}
	wg.Wait()
}

// do sends one command and wants no error.
func (r *running) do(args ...string) (testserver.Value, error) {
	c, err := testserver.Dial(r.Addr)
	if err != nil {
		return testserver.Value{}, err
	}
	defer c.Close()
	c.Timeout = 5 * time.Minute
	v, err := c.Do(args...)
	if err == nil && v.IsError() {
		err = fmt.Errorf("%s: %q: %s", r.Binary.Name, args, v.Str)
	}
	return v, err
}

// fill stores keys 0..n-1 with values of the given size.
func (r *running) fill(keys uint64, valueSize int, more ...string) error {
	return r.fillWith(keys, strings.Repeat("x", valueSize), more...)
}

// fillWith is fill with one value for all keys.
func (r *running) fillWith(keys uint64, value string, more ...string) error {
	args := append([]string{"SET", "KEY", value}, more...)
	pipeline := min(64<<10/(len(value)+1)+1, 256)
	_, err := load.Run(load.Plan{Addr: r.Addr, Conns: 8, Pipeline: pipeline, Count: roundUp(int64(keys), int64(pipeline)), Fill: load.NewCommand(keys, true, args...)})
	if err != nil {
		return fmt.Errorf("fill %s: %w", r.Binary.Name, err)
	}
	return nil
}

func roundUp(n, unit int64) int64 { return (n + unit - 1) / unit * unit }

// version is what the server says of itself.
func (r *running) version() string {
	v, err := r.do("INFO", "server")
	if err != nil {
		return err.Error()
	}
	for _, field := range []string{"clusternode_version:", "valkey_version:", "redis_version:"} {
		for line := range strings.Lines(v.Str) {
			if rest, ok := strings.CutPrefix(line, field); ok {
				return strings.TrimSpace(rest)
			}
		}
	}
	return "?"
}

// ioThreads is the number of threads that serve connections, as the server's configuration says.
func (r *running) ioThreads() string {
	v, err := r.do("CONFIG", "GET", "io-threads")
	if err != nil || len(v.Elems) < 2 {
		return "?"
	}
	return v.Elems[1].Str
}
