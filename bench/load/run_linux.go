package load

import (
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"golang.org/x/sys/unix"

	"clusternode/internal/netx"
)

// Plan is one run of load.
type Plan struct {
	Addr     string      // IPv4 and port
	TLS      *tls.Config // nil: plain connections
	Conns    int
	Pipeline int // requests per batch
	Fill     Filler
	Rate     float64       // requests per second of an open loop; 0: closed loop
	Tick     time.Duration // if not 0, an open loop's batches are due at multiples of it, which saves wakeups
	InFlight int           // if not 0, the most batches of an open loop that a connection may have unanswered
	For      time.Duration // until then new batches are sent
	Count    int64         // if not 0, stop after so many requests instead
	Seed     uint64
	Stall    time.Duration // how long without any reply is a failure; 0: a minute
	Setup    string        // inline commands, one per line, that each connection sends first; none may fail
	Shards   []Shard       // if not empty, they replace Addr and Fill, and share the connections equally
}

// Shard is a primary of a cluster, with requests for its keys.
type Shard struct {
	Addr string
	Fill Filler
}

// shardOf returns where the nth connection goes.
func (p *Plan) shardOf(n int) Shard {
	if len(p.Shards) == 0 {
		return Shard{p.Addr, p.Fill}
	}
	return p.Shards[n%len(p.Shards)]
}

// Result is what came back.
type Result struct {
	Requests   int64 // replies received
	Errors     int64 // of them, error replies
	FirstError string
	Nulls      int64 // of them, misses
	Elapsed    time.Duration
	CPU        time.Duration // used by the loading thread
	Latency    Hist          // of each request; in a closed loop of its whole batch
}

const defaultStall = time.Minute

// runner is a run at work; one locked thread uses it.
type runner struct {
	plan    Plan
	epoll   int
	conns   []*conn
	rng     *rand.Rand
	buf     []byte
	plain   []byte // buf, decrypted
	begun   time.Time
	res     Result
	sent    int64 // requests sent
	waiting int64 // requests without a reply
	stopped bool
}

// conn is one connection.
type conn struct {
	fd       int
	fill     Filler
	tls      *netx.TLSConn // nil: plain
	scan     scanner
	out      []byte // the batch as Fill made it
	rest     []byte // of what was sent, not yet taken by the kernel
	batches  []batch
	watching bool // EPOLLOUT is on
}

// batch is requests that were due together.
type batch struct {
	due  time.Duration // since the run began
	left int
	size int
}

// Run plays the plan.
func Run(p Plan) (Result, error) {
	s, err := Open(p)
	if err != nil {
		return Result{}, err
	}
	defer s.Close()
	return s.Run(p.For)
}

// eager is the priority of an open loop's thread, as a nice value, and briefly its slice in ns: Linux (since 6.12) gives a thread that wakes
// up the processor at once if its slice is shorter than that of who is running.
const (
	eager   = -15
	briefly = 100_000
)

// prefer keeps the thread from waiting for a processor, if it may: an open loop counts from when a request was due, and measures how
// late the server is, not itself. The function that it returns ends that.
func prefer() (end func()) {
	usual, err := unix.SchedGetAttr(0, 0)
	if err != nil {
		return func() {}
	}
	attr := *usual
	attr.Nice, attr.Runtime = eager, briefly
	if unix.SchedSetAttr(0, &attr, 0) != nil {
		return func() {}
	}
	return func() { _ = unix.SchedSetAttr(0, usual, 0) }
}

// exactTimers keeps the kernel from delaying the thread's timers, by default for up to 50 microseconds, which an open loop
// would count as latency. The function that it returns ends that.
func exactTimers() (end func()) {
	_ = unix.Prctl(unix.PR_SET_TIMERSLACK, 1, 0, 0, 0)                   // a failure adds the same delay for all servers
	return func() { _ = unix.Prctl(unix.PR_SET_TIMERSLACK, 0, 0, 0, 0) } // 0 restores the default
}

func (r *runner) loop() error {
	if r.plan.Rate == 0 {
		for _, c := range r.conns {
			if err := r.sendBatch(c, 0); err != nil {
				return err
			}
		}
	}
	events := make([]unix.EpollEvent, len(r.conns))
	heard := r.now()
	for !r.finished() {
		if r.plan.Rate > 0 {
			if err := r.sendDue(); err != nil {
				return err
			}
		}
		n, err := wait(r.epoll, events, r.untilDue())
		if err != nil {
			return err
		}
		for _, ev := range events[:n] {
			if err := r.serve(r.conns[ev.Fd], ev.Events); err != nil {
				return err
			}
		}
		now := r.now()
		if n > 0 {
			heard = now
		} else if now-heard > r.plan.Stall {
			return fmt.Errorf("%d requests without a reply for %s", r.waiting, r.plan.Stall)
		}
	}
	return nil
}

// now is the time since the run began.
func (r *runner) now() time.Duration { return time.Since(r.begun) }

// finished says that everything was sent and answered.
func (r *runner) finished() bool {
	if !r.stopped {
		if r.plan.Count > 0 {
			r.stopped = r.sent >= r.plan.Count
		} else {
			r.stopped = r.now() >= r.plan.For
		}
	}
	return r.stopped && r.waiting == 0
}

// dueAt is when the next request of an open loop has to leave.
func (r *runner) dueAt() time.Duration {
	return time.Duration(float64(r.sent) / r.plan.Rate * float64(time.Second)).Truncate(r.plan.Tick)
}

// next is the connection that sends the next batch of an open loop.
func (r *runner) next() *conn { return r.conns[int(r.sent/int64(r.plan.Pipeline))%len(r.conns)] }

// blocked reports whether the next batch must wait for the server.
func (r *runner) blocked() bool {
	c := r.next()
	return len(c.rest) > 0 || r.plan.InFlight > 0 && len(c.batches) >= r.plan.InFlight
}

// untilDue is how long the thread may sleep.
func (r *runner) untilDue() time.Duration {
	// Polling while blocked would starve the server, because this thread has a higher priority.
	if r.plan.Rate == 0 || r.stopped || r.blocked() {
		return time.Second
	}
	return min(max(r.dueAt()-r.now(), 0), time.Second)
}

// sendDue sends what is due, over the connections in turn.
func (r *runner) sendDue() error {
	for !r.stopped {
		due := r.dueAt()
		if due > r.now() {
			return nil
		}
		if r.blocked() {
			return nil // the server is behind, and dueAt keeps count
		}
		if err := r.sendBatch(r.next(), due); err != nil {
			return err
		}
		r.finished()
	}
	return nil
}

// sendBatch sends the next batch on a connection that has nothing left to write.
func (r *runner) sendBatch(c *conn, due time.Duration) error {
	n := r.plan.Pipeline
	c.out = c.fill.Fill(c.out, n, r.rng)
	c.rest = c.out
	c.batches = append(c.batches, batch{due: due, left: n, size: n})
	r.sent += int64(n)
	r.waiting += int64(n)
	return r.flush(c)
}

func (r *runner) flush(c *conn) error {
	for len(c.rest) > 0 {
		n, err := c.write(c.rest)
		c.rest = c.rest[n:]
		switch {
		case errors.Is(err, unix.EAGAIN):
			return r.watchWrite(c, true)
		case err != nil:
			return fmt.Errorf("write: %w", err)
		}
	}
	return r.watchWrite(c, false)
}

func (r *runner) serve(c *conn, events uint32) error {
	if events&unix.EPOLLOUT != 0 {
		if err := r.flush(c); err != nil {
			return err
		}
	}
	if events&(unix.EPOLLIN|unix.EPOLLHUP|unix.EPOLLERR) == 0 {
		return nil
	}
	n, err := rawRead(c.fd, r.buf)
	switch {
	case errors.Is(err, unix.EAGAIN):
		return nil
	case err != nil:
		return fmt.Errorf("read: %w", err)
	case n == 0:
		return errors.New("the server closed a connection")
	}
	data := r.buf[:n]
	if c.tls != nil {
		if n, err = c.tls.Decrypt(r.plain, data); err != nil {
			return fmt.Errorf("read: %w", err)
		}
		data = r.plain[:n]
	}
	replies, err := c.scan.feed(data)
	if err != nil {
		return err
	}
	return r.answered(c, replies)
}

// answered books replies and, in a closed loop, sends on.
func (r *runner) answered(c *conn, replies int) error {
	if replies == 0 {
		return nil
	}
	now := r.now()
	r.res.Requests += int64(replies)
	r.waiting -= int64(replies)
	for replies > 0 {
		if len(c.batches) == 0 {
			return fmt.Errorf("%w: %d more than requests", errReply, replies)
		}
		b := &c.batches[0]
		n := min(replies, b.left)
		b.left -= n
		replies -= n
		if b.left == 0 {
			r.res.Latency.Add(now-b.due, b.size)
			c.batches = c.batches[:copy(c.batches, c.batches[1:])]
		}
	}
	if r.plan.Rate == 0 && len(c.batches) == 0 && !r.finished() && !r.stopped {
		return r.sendBatch(c, now)
	}
	return nil
}
