package chaos

import (
	"fmt"
	"math/rand/v2"
	"time"
)

// workload is a group of clients of one shard, with a check of what they leave behind.
type workload interface {
	// run returns when ended is closed and all clients have stopped.
	run(ended <-chan struct{})
	// check adds its counts and violations to the report.
	check(r *Report)
}

// Coverage counts what the workloads of WideLoad have exercised.
type Coverage struct {
	Expired, Evicted int // keys and hash fields
	Pops             int // confirmed blocking pops
	LargeValues      int // confirmed writes
}

// WideLoad is Load with TTLs, blocking pops and large values, and with eviction if the plan asks for it.
// Its End also checks that replicas have the same data as their primaries.
func (c *Cluster) WideLoad() *Load {
	l := c.Load()
	for _, s := range c.Shards {
		if s.evicts() {
			s.fillMemory()
		}
		l.workloads = append(l.workloads, newExpiring(s), newQueue(s), newLargeValues(s))
	}
	for _, w := range l.workloads {
		l.running.Go(func() { w.run(l.ended) })
	}
	return l
}

// checkWorkloads runs the checks of WideLoad.
func (l *Load) checkWorkloads(r *Report) {
	if len(l.workloads) == 0 {
		return
	}
	for _, s := range l.c.Shards {
		s.awaitSameData()
		if l.c.Compression {
			s.checkBallast(r)
		}
	}
	for _, w := range l.workloads {
		w.check(r)
	}
	for _, items := range l.lists { // keys without a TTL would fill maxmemory in a long run
		items.shard.query([]string{"DEL", items.key})
	}
}

// awaitSameData fails the test if the nodes of the shard do not converge.
func (s *Shard) awaitSameData() {
	s.c.t.Helper()
	s.c.until("equal data in "+s.String(), func() string {
		var first string
		for i, n := range s.Nodes {
			switch v, err := n.ask(Patience, "DEBUG", "DIGEST"); {
			case err != nil:
				return err.Error()
			case i == 0:
				first = v.Str
			case v.Str != first:
				return fmt.Sprintf("%s has digest %s, %s has %s", s.Nodes[0], first, n, v.Str)
			}
		}
		return ""
	})
}

// query repeats a pipeline until the shard's primary answers all of it without an error.
func (s *Shard) query(commands ...[]string) (replies []reply) {
	s.c.t.Helper()
	c := &client{shard: s, patience: Patience}
	defer c.giveUp()
	s.c.until("reply of "+s.String(), func() string {
		if replies, _ = c.do(commands...); len(replies) < len(commands) {
			return fmt.Sprintf("%q failed", commands[len(replies)])
		}
		for _, v := range replies {
			if v.IsError() {
				c.redirect(v.Str)
				return v.Str
			}
		}
		return ""
	})
	return replies
}

// write sends a command followed by a WAIT for all replicas.
func (c *client) write(command ...string) (reply, fate) {
	replies, what := c.do(c.shard.withWait(c.shard.c.Replicas, command)...)
	switch {
	case what == refused:
		return reply{}, rejected
	case what == unsure:
		return reply{}, unanswered
	case c.shard.confirms(replies, 1):
		return replies[0], confirmed
	}
	return replies[0], acknowledged
}

// payload is an incompressible value that starts with "number:" and depends only on the arguments.
func payload(number, size int) string {
	var seed [32]byte
	prefix := fmt.Sprintf("%d:", number)
	copy(seed[:], prefix)
	b := make([]byte, size)
	_, _ = rand.NewChaCha8(seed).Read(b) // never fails
	return prefix + string(b)
}

// rest sleeps for d, or until ended is closed.
func rest(d time.Duration, ended <-chan struct{}) {
	select {
	case <-time.After(d):
	case <-ended:
	}
}
