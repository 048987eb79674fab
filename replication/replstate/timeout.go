package replstate

import (
	"context"
	"net"
	"os"
	"time"

	"clusternode/config"
	"clusternode/internal/netx"
)

// replTimeoutCheck is how often a wait rereads repl-timeout. Redis does so once a second too.
const replTimeoutCheck = time.Second

// Timeout applies repl-timeout to the waits of a replica or a slot migration.
type Timeout struct{ seconds config.Var }

// NewTimeout returns a Timeout that follows the configuration.
func NewTimeout(c *config.Config) Timeout { return Timeout{c.Var("repl-timeout")} }

// Duration returns the current value of repl-timeout.
func (t Timeout) Duration() time.Duration { return time.Duration(t.seconds.Load()) * time.Second }

// Context returns a context that ends after repl-timeout, with the cause
// os.ErrDeadlineExceeded. CONFIG SET shortens or extends it.
func (t Timeout) Context(parent context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(parent)
	began := time.Now()
	first := time.AfterFunc(replTimeoutCheck, func() { // most waits end sooner and need no goroutine
		for time.Since(began) < t.Duration() {
			if !netx.Sleep(ctx.Done(), replTimeoutCheck) {
				return
			}
		}
		cancel(os.ErrDeadlineExceeded)
	})
	return ctx, func() { first.Stop(); cancel(nil) }
}

// Dial connects to another node.
func (t Timeout) Dial(parent context.Context, d netx.Dialer, addr string) (net.Conn, error) {
	ctx, cancel := t.Context(parent)
	defer cancel()
	nc, err := d.Dial(ctx, addr)
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return nc, err
}

// Limit makes reads and writes on nc time out unless done is called within repl-timeout.
func (t Timeout) Limit(nc net.Conn) (done func()) {
	ctx, cancel := t.Context(context.Background())
	stop := context.AfterFunc(ctx, func() { _ = nc.SetDeadline(time.Now()) }) // fails only on a closed connection
	return func() { stop(); cancel() }
}
