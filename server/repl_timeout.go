package server

import (
	"context"
	"net"
	"os"
	"time"
)

// replTimeoutCheck is how often a wait rereads repl-timeout. Redis does so once a second too.
const replTimeoutCheck = time.Second

// withReplTimeout returns a context that ends after repl-timeout, with the cause
// os.ErrDeadlineExceeded. CONFIG SET shortens or extends it.
func (s *Server) withReplTimeout(parent context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(parent)
	began := time.Now()
	first := time.AfterFunc(replTimeoutCheck, func() { // most waits end sooner and need no goroutine
		for time.Since(began) < s.replTimeout() {
			select {
			case <-time.After(replTimeoutCheck):
			case <-ctx.Done():
				return
			}
		}
		cancel(os.ErrDeadlineExceeded)
	})
	return ctx, func() { first.Stop(); cancel(nil) }
}

// dialWithinReplTimeout connects to another node.
func (s *Server) dialWithinReplTimeout(parent context.Context, addr, tlsSwitch string) (net.Conn, error) {
	ctx, cancel := s.withReplTimeout(parent)
	defer cancel()
	nc, err := s.dialer(0, tlsSwitch).Dial(ctx, addr)
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return nc, err
}

// limitToReplTimeout makes reads and writes on nc time out unless done is called within repl-timeout.
func (s *Server) limitToReplTimeout(nc net.Conn) (done func()) {
	ctx, cancel := s.withReplTimeout(context.Background())
	stop := context.AfterFunc(ctx, func() { _ = nc.SetDeadline(time.Now()) }) // fails only on a closed connection
	return func() { stop(); cancel() }
}
