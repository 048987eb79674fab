//go:build linux

package main

import (
	"fmt"
	"net"
	"strings"
	"time"

	"clusternode/bench/load"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// queues are the shapes of a queue: how many wait, how many elements come at once.
var queues = []struct{ waiters, batch int }{{1, 1}, {100, 1}, {100, 50}, {1000, 500}}

// handover measures a queue's workers, and clients that wait while nothing happens.
func (c *config) handover() error {
	const section = "handover: BLPOP workers, one pusher"
	for _, q := range queues {
		rs, err := startAll(c.contenders)
		if err != nil {
			return err
		}
		s := samples{}
		err = exclusively(rs, c.round, func(r *running) error { return c.handoverOf(s, r, q.waiters, q.batch) })
		killAll(rs)
		if err != nil {
			return err
		}
		name := fmt.Sprintf("%d waiting, %d pushes in a write", q.waiters, q.batch)
		share := largest(s["load"])
		c.report.add(Row{Section: section, Case: name, Unit: "1/s", Values: s["rate"], Load: share})
		c.report.add(Row{Section: section, Case: name + ": server CPU", Unit: "us", Values: s["cpu"], Less: true, Load: share})
	}
	return c.blockedConns()
}

func (c *config) handoverOf(s samples, r *running, waiters, batch int) error {
	before, err := settledCPU(r.PID())
	if err != nil {
		return err
	}
	res, err := load.Handover{Addr: r.Addr, Waiters: waiters, Batch: batch, For: c.each / 2}.Run()
	if err != nil {
		return err
	}
	after, err := settledCPU(r.PID())
	if err != nil {
		return err
	}
	name := r.Binary.Name
	s.add("rate", name, float64(res.Requests)/res.Elapsed.Seconds())
	s.add("cpu", name, micros(after-before)/float64(res.Requests))
	s.add("load", name, float64(res.CPU)/float64(res.Elapsed))
	return nil
}

// blockedConns measures what clients cost that wait for something.
func (c *config) blockedConns() error {
	s, err := c.idleCost(idleClients{connect: c.block, last: c.serveAll})
	if err != nil {
		return err
	}
	section := fmt.Sprintf("%d clients that wait in BLPOP", c.idle)
	c.report.add(Row{Section: section, Case: "threads", Unit: "", Values: s["threads"], Less: true, Single: true})
	c.report.add(Row{Section: section, Case: "per client", Unit: "B", Values: s["each"], Less: true})
	c.report.add(Row{Section: section, Case: "server CPU of one idle second", Unit: "ms", Values: s["cpu"], Less: true})
	c.report.add(Row{Section: section, Case: "all served by one push", Unit: "ms", Values: s["served"], Less: true})
	return nil
}

// serveAll measures one push that serves all blocked clients.
func (c *config) serveAll(s samples, r *running, conns []net.Conn) error {
	begun := time.Now()
	if _, err := r.do(append([]string{"RPUSH", "queue"}, strings.Split(strings.Repeat("x", c.idle), "")...)...); err != nil {
		return err
	}
	buf := make([]byte, 64)
	for _, nc := range conns {
		if _, err := nc.Read(buf); err != nil {
			return err
		}
	}
	s.add("served", r.Binary.Name, float64(time.Since(begun))/1e6)
	return nil
}

// block opens connections that wait in BLPOP.
func (c *config) block(r *running) ([]net.Conn, error) {
	var conns []net.Conn
	request := testserver.AppendCommand(nil, "BLPOP", "queue", "0")
	for range c.idle {
		nc, err := net.Dial("tcp", r.Addr)
		if err != nil {
			return conns, err
		}
		conns = append(conns, nc)
		if _, err := nc.Write(request); err != nil {
			return conns, err
		}
	}
	for range poll.Attempts() {
		v, err := r.do("INFO", "clients")
		if err != nil {
			return conns, err
		}
		if strings.Contains(v.Str, fmt.Sprintf("blocked_clients:%d\r\n", c.idle)) {
			return conns, nil
		}
	}
	return conns, fmt.Errorf("not all of %d clients wait", c.idle)
}
