//go:build linux

package main

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"clusternode/bench/load"
)

// empty measures a server that holds nothing.
func (c *config) empty() error {
	s := samples{}
	for _, ct := range balanced(c.contenders, c.round) {
		begun := time.Now()
		r, err := ct.start()
		if err != nil {
			return err
		}
		s.add("start", ct.bin.Name, float64(time.Since(begun)-settle)/1e6)
		s.add("resident", ct.bin.Name, float64(r.empty)/mib)
		s.add("anonymous", ct.bin.Name, float64(r.emptyAnonymous)/mib)
		used, err := c.residentAfterUse(r)
		r.Kill()
		if err != nil {
			return fmt.Errorf("%s: %w", ct.bin.Name, err)
		}
		s.add("used", ct.bin.Name, float64(used)/mib)
	}
	c.report.add(Row{Section: "empty node", Case: "resident", Unit: "MiB", Values: s["resident"], Less: true})
	c.report.add(Row{Section: "empty node", Case: "resident, anonymous", Unit: "MiB", Values: s["anonymous"], Less: true})
	c.report.add(Row{Section: "empty node", Case: "resident, after some traffic", Unit: "MiB", Values: s["used"], Less: true})
	c.report.add(Row{Section: "empty node", Case: "start to first PONG", Unit: "ms", Values: s["start"], Less: true})
	return nil
}

// residentAfterUse includes the code and the buffers that common commands need. They leave no key behind.
func (c *config) residentAfterUse(r *running) (int64, error) {
	commands := sequenceOf("SET k " + storedValue + "; GET k; DEL k; INFO")
	if _, err := load.Run(load.Plan{Addr: r.Addr, Conns: c.conns, Pipeline: 4, Count: 10_000, Fill: commands}); err != nil {
		return 0, err
	}
	time.Sleep(settle / 3)
	return resident(r.PID())
}

// idleConns measures what connections cost that do nothing: right after their first PING and unused.
func (c *config) idleConns() error {
	s, err := c.idleCost(idleClients{connect: c.pingOnce})
	if err != nil {
		return err
	}
	section := fmt.Sprintf("%d idle connections", c.idle)
	c.report.add(Row{Section: section, Case: "resident, all of the process", Unit: "MiB", Values: s["resident"], Less: true})
	c.report.add(Row{Section: section, Case: "per connection", Unit: "B", Values: s["each"], Less: true})
	c.report.add(Row{Section: section, Case: "server CPU of one idle second", Unit: "ms", Values: s["cpu"], Less: true})
	return nil
}

// allowFiles raises the limit of open files: both ends of each connection need descriptors, here and in the server, which inherits
// the limit.
func (c *config) allowFiles() error {
	files := uint64(c.idle*c.idleAtOnce()) + 1000
	limit := unix.Rlimit{Cur: files, Max: files}
	var have unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &have); err != nil {
		return err
	}
	limit.Cur = max(limit.Cur, have.Cur) // later sections may need more
	limit.Max = max(limit.Max, have.Max)
	if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		return fmt.Errorf("%d open files: %w", limit.Cur, err)
	}
	return nil
}

// pingOnce opens connections that have each run one command.
func (c *config) pingOnce(r *running) ([]net.Conn, error) {
	var conns []net.Conn
	buf := make([]byte, 7)
	for range c.idle {
		nc, err := net.Dial("tcp", r.Addr)
		if err != nil {
			return conns, err
		}
		conns = append(conns, nc)
		if _, err := nc.Write([]byte("PING\r\n")); err != nil {
			return conns, err
		}
		if _, err := nc.Read(buf); err != nil {
			return conns, err
		}
	}
	return conns, nil
}

// idleAtOnce is how many servers have idle clients at the same time, within a common limit of open files.
func (c *config) idleAtOnce() int { return min(max(16_000/max(c.idle, 1), 1), len(c.contenders)) }

// idleClients are connections on which nothing happens.
type idleClients struct {
	connect func(*running) ([]net.Conn, error)
	last    func(samples, *running, []net.Conn) error // if not nil, a final measurement of one server at a time
}

// idleCost measures what the clients cost each contender.
func (c *config) idleCost(clients idleClients) (samples, error) {
	if err := c.allowFiles(); err != nil {
		return nil, err
	}
	s := samples{}
	for group := range slices.Chunk(c.contenders, c.idleAtOnce()) {
		if err := c.idleCostOf(s, group, clients); err != nil {
			return nil, err
		}
	}
	return s, nil
}

func (c *config) idleCostOf(s samples, group []contender, clients idleClients) error {
	rs, err := startAll(group)
	if err != nil {
		return err
	}
	defer killAll(rs)
	conns := make([][]net.Conn, len(rs))
	defer func() {
		for _, nc := range slices.Concat(conns...) {
			_ = nc.(*net.TCPConn).SetLinger(0) // sockets in TIME_WAIT would slow later connects
			nc.Close()
		}
	}()
	err = inParallel(len(rs), func(i int) (err error) {
		if conns[i], err = clients.connect(rs[i]); err != nil {
			return fmt.Errorf("%s, connection %d: %w", rs[i].Binary.Name, len(conns[i]), err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	time.Sleep(time.Second)
	if err := c.idleSecond(s, rs); err != nil || clients.last == nil {
		return err
	}
	return exclusively(rs, c.round, func(r *running) error { return clients.last(s, r, conns[slices.Index(rs, r)]) })
}

func (c *config) idleSecond(s samples, rs []*running) error {
	var mu sync.Mutex
	return inParallel(len(rs), func(i int) error {
		pid, name := rs[i].PID(), rs[i].Binary.Name
		before, errBefore := settledCPU(pid)
		time.Sleep(time.Second)
		after, errAfter := settledCPU(pid)
		rss, errRSS := resident(pid)
		each, errEach := rs[i].bytesPer(uint64(c.idle))
		threads, errThreads := statusNumber(pid, "Threads:")
		mu.Lock()
		defer mu.Unlock()
		s.add("resident", name, float64(rss)/mib)
		s.add("each", name, each)
		s.add("threads", name, float64(threads))
		s.add("cpu", name, float64(after-before)/1e6)
		return errors.Join(errBefore, errAfter, errRSS, errEach, errThreads)
	})
}
