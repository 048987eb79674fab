//go:build linux

package main

import (
	"errors"
	"fmt"
	"net"
	"time"

	"golang.org/x/sys/unix"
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
		r.Kill()
	}
	c.report.add(Row{Section: "empty node", Case: "resident", Unit: "MiB", Values: s["resident"], Less: true})
	c.report.add(Row{Section: "empty node", Case: "resident, anonymous", Unit: "MiB", Values: s["anonymous"], Less: true})
	c.report.add(Row{Section: "empty node", Case: "start to first PONG", Unit: "ms", Values: s["start"], Less: true})
	return nil
}

// idleConns measures what connections cost that do nothing: right after their first PING and unused.
func (c *config) idleConns() error {
	s, err := c.withIdleClients(c.pingOnce, nil)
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
	files := uint64(c.idle) + 1000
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

// withIdleClients connects clients to each contender, and measures what they cost while nothing happens. It then calls
// last, unless that is nil.
func (c *config) withIdleClients(connect func(*running) ([]net.Conn, error), last func(samples, *running, []net.Conn) error) (samples, error) {
	if err := c.allowFiles(); err != nil {
		return nil, err
	}
	rs, err := startAll(c.contenders)
	if err != nil {
		return nil, err
	}
	defer killAll(rs)
	s := samples{}
	return s, exclusively(rs, c.round, func(r *running) error {
		conns, err := connect(r)
		defer func() {
			for _, nc := range conns {
				_ = nc.(*net.TCPConn).SetLinger(0) // sockets in TIME_WAIT would slow later connects
				nc.Close()
			}
		}()
		if err != nil {
			return fmt.Errorf("connection %d: %w", len(conns), err)
		}
		if err := c.idleSecond(s, r); err != nil || last == nil {
			return err
		}
		return last(s, r, conns)
	})
}

func (c *config) idleSecond(s samples, r *running) error {
	pid, name := r.PID(), r.Binary.Name
	before, errBefore := settledCPU(pid)
	time.Sleep(time.Second)
	after, errAfter := settledCPU(pid)
	rss, errRSS := resident(pid)
	each, errEach := r.bytesPer(uint64(c.idle))
	threads, errThreads := statusNumber(pid, "Threads:")
	s.add("resident", name, float64(rss)/mib)
	s.add("each", name, each)
	s.add("threads", name, float64(threads))
	s.add("cpu", name, float64(after-before)/1e6)
	return errors.Join(errBefore, errAfter, errRSS, errEach, errThreads)
}
