package sentinel

import (
	"bufio"
	"context"
	"errors"
	"net"
	"net/netip"
	"sync"

	"clusternode/internal/netx"
	"clusternode/internal/sentinel/monitor"
	"clusternode/internal/sys/chans"
	"clusternode/resp"
)

// replyLimits are far above any reply to the commands of a sentinel.
var replyLimits = resp.ReplyLimits{MaxBulk: 16 << 20, MaxElems: 1024, MaxDepth: 4}

// conn is a connection to a monitored instance or another sentinel.
type conn struct {
	cancel context.CancelFunc
	wake   chan struct{} // tells the writer that out has bytes

	mu  sync.Mutex
	out resp.Writer // bounded, because the machine keeps few commands outstanding
}

func (s *Sentinel) executeOps(ops []monitor.Op) {
	for _, op := range ops {
		switch op.Kind {
		case monitor.Dial:
			ctx, cancel := context.WithCancel(s.ctx)
			c := &conn{cancel: cancel, wake: make(chan struct{}, 1)}
			s.conns[op.Conn] = c
			s.tasks.Go(func() {
				err := s.serve(ctx, c, op.Conn, op.Addr)
				// The other parts of an OpError repeat the address, with a local port that differs each time.
				if opErr := (*net.OpError)(nil); errors.As(err, &opErr) && errors.Unwrap(err) == opErr.Err {
					err = opErr.Err
				}
				s.post(func() { s.machine.Disconnected(op.Conn, err.Error()) })
			})
		case monitor.Send:
			s.conns[op.Conn].send(op.Args)
		case monitor.Close:
			s.conns[op.Conn].cancel()
			delete(s.conns, op.Conn)
		}
	}
}

func (c *conn) send(args []string) {
	c.mu.Lock()
	c.out.Strings(args)
	c.mu.Unlock()
	chans.Notify(c.wake)
}

// serve dials, and then passes replies to the machine until the connection fails or ctx ends.
func (s *Sentinel) serve(ctx context.Context, c *conn, id monitor.ConnID, addr netip.AddrPort) error {
	nc, err := s.opts.Dialer().Dial(ctx, addr.String())
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { nc.Close() })
	defer c.cancel()
	s.tasks.Go(func() { c.write(ctx, nc) })
	localIP, _, _ := net.SplitHostPort(nc.LocalAddr().String())
	s.post(func() { s.machine.Connected(id, localIP) })
	replies := netx.Conn{Conn: nc, In: bufio.NewReader(nc), Limits: replyLimits}
	for {
		v, err := replies.ReadReply()
		if err != nil {
			return err
		}
		s.post(func() { s.machine.Received(id, v) })
	}
}

func (c *conn) write(ctx context.Context, nc net.Conn) {
	for {
		select {
		case <-c.wake:
		case <-ctx.Done():
			return
		}
		c.mu.Lock()
		out := c.out.Buf
		c.out.Buf = nil
		c.mu.Unlock()
		if _, err := nc.Write(out); err != nil {
			c.cancel()
			return
		}
	}
}
