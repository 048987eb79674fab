package client

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"clusternode/internal/encoding/safetext"
	"clusternode/internal/netx"
	"clusternode/internal/netx/reserve"
	"clusternode/resp"
)

const (
	// Timeout bounds every dial and every reply but those of MIGRATE, which has a time of its own, and of what users call.
	Timeout = 10 * time.Second
	noLimit = time.Duration(math.MaxInt64)
)

// Credentials are shown to every node.
type Credentials struct {
	User, Password string
	TLS            *tls.Config // nil: connections are plain
	Names          *Names      // nil: a certificate must name the host that is dialed
	// Advise adds a remedy to a ReplyError, ClosedError or HandshakeError. It may be nil.
	Advise func(error) error
	// Restrict returns an error if the password is not meant for an address. It may be nil. See CheckTyped.
	Restrict func(addr string) error
}

// CheckTyped must be called before an address that the user has typed is dialed. An address that a node has reported
// needs no check, because that node has the password already.
func (who Credentials) CheckTyped(addr string) error {
	if who.Restrict == nil {
		return nil
	}
	return who.Restrict(addr)
}

func (who Credentials) explain(err error) error {
	if who.Advise == nil {
		return err
	}
	return who.Advise(err)
}

// Conn is a connection to one node, used by one goroutine at a time.
type Conn struct {
	Addr   string // as the user or the cluster calls the node
	Socket net.Conn
	In     *bufio.Reader
	Secure bool // it uses TLS
	who    Credentials

	// reopen makes a socket on which to ask for a reserved connection. It is nil after the first command.
	reopen func() (net.Conn, error)

	Refusals *Refusals // nil: every command is sent

	// See retry.go.
	policy *RetryPolicy // nil: it never reconnects or waits
	Wait   time.Duration
	redial func() (*Conn, error)
	RunID  string     // "" if the node does not tell
	state  [][]string // commands that a new connection repeats
	Failed bool       // nc is closed or out of step

	mu     sync.Mutex // orders close and the replacement of nc
	closed atomic.Bool
}

// ReplyError is an error reply of a node.
type ReplyError struct{ Addr, Text string }

func (e *ReplyError) Error() string { return e.Addr + ": " + e.Text }

// IsFull reports whether a node has refused the connection, and closed it, because it is at maxclients.
func IsFull(err error) bool { return reserve.IsRefusal(ErrorReply(err)) }

// Dial connects and authenticates. The connection has the retryPolicy of ctx.
func Dial(ctx context.Context, addr string, who Credentials) (c *Conn, err error) {
	policy, _ := ctx.Value(retryPolicyKey{}).(*RetryPolicy)
	if policy == nil {
		return DialOnce(ctx, addr, who)
	}
	wait, losses := min(policy.Wait, briefWait), 0
	_ = policy.Run(wait, func() error { // The outcome is in c and err.
		if c, err = DialOnce(ctx, addr, who); err == nil {
			err = c.identify(ctx)
			if ErrorReply(err) != "" && !IsFull(err) && (wait == 0 || !IsTemporary(err)) { // The caller's commands show whether it matters.
				err = nil
			} else if err != nil {
				c.Close()
			}
		}
		if IsLost(err) {
			if losses++; losses == leastAttempts { // This is probably the wrong port.
				return nil
			}
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	c.policy, c.Wait = policy, wait
	c.redial = func() (*Conn, error) {
		ctx := context.WithoutCancel(ctx) // An interrupted subcommand still has to clean up.
		fresh, err := DialOnce(ctx, addr, who)
		if err == nil && c.RunID != "" {
			if err = fresh.identify(ctx); err != nil {
				fresh.Close()
			}
		}
		return fresh, err
	}
	return c, nil
}

// identify reads the node's run ID.
func (c *Conn) identify(ctx context.Context) error {
	limit := Timeout
	if deadline, ok := ctx.Deadline(); ok {
		limit = time.Until(deadline)
	}
	info, err := c.DoWithin(limit, "INFO", "server")
	c.RunID = InfoField(info.Str, "run_id")
	return err
}

// WrapSocketKey is the context key of a function through which tests inject faults.
type WrapSocketKey struct{}

func openSocket(ctx context.Context, addr string, who Credentials) (net.Conn, error) {
	dialer := netx.Dialer{Timeout: Timeout}
	nc, err := dialer.Dial(ctx, addr)
	if err != nil {
		return nil, who.explain(Unreachable(addr, err))
	}
	if wrap, ok := ctx.Value(WrapSocketKey{}).(func(net.Conn) net.Conn); ok {
		nc = wrap(nc)
	}
	if who.TLS != nil {
		if nc, err = StartTLS(ctx, nc, addr, who.tlsFor(addr)); err != nil {
			return nil, who.explain(err)
		}
	}
	return nc, nil
}

// DialOnce is dial for a connection that never reconnects or waits.
func DialOnce(ctx context.Context, addr string, who Credentials) (*Conn, error) {
	nc, err := openSocket(ctx, addr, who)
	if err != nil {
		return nil, err
	}
	c := &Conn{Addr: addr, Socket: nc, In: bufio.NewReader(nc), Secure: who.TLS != nil, who: who}
	c.reopen = func() (net.Conn, error) { return openSocket(ctx, addr, who) }
	login := netx.Login{User: who.User, Password: who.Password}
	for _, auth := range login.Commands() {
		if _, err := c.Do(auth...); err != nil {
			c.Close()
			return nil, err
		}
	}
	return c, nil
}

// Unreachable says what to do about a node that does not answer.
func Unreachable(addr string, err error) error {
	var errno syscall.Errno
	var dns *net.DNSError
	var op *net.OpError
	var timeout net.Error
	switch {
	case errors.Is(err, context.Canceled):
		return fmt.Errorf("interrupted while connecting to %s", addr)
	case IsDisconnect(err):
		return LostError{ClosedError{addr}}
	case errors.As(err, &op) && op.Op == "remote error": // of TLS; that a certificate is missing comes in place of the first reply
		return fmt.Errorf("%s: %w", addr, op)
	case errors.As(err, &dns):
		return fmt.Errorf("cannot resolve %s (%w): check the hostname and the DNS configuration", addr, dns)
	case errors.As(err, &timeout) && timeout.Timeout():
		return fmt.Errorf("%s is unreachable (timeout): check that the node is running and not blocked, and that no firewall drops the connection", addr)
	case errors.As(err, &errno):
		err = errno
	}
	return fmt.Errorf("%s is unreachable (%w): check that the node is running and that this is its client port", addr, err)
}

// Do sends one command; an error reply is an error.
func (c *Conn) Do(args ...string) (resp.Value, error) { return c.DoWithin(Timeout, args...) }

func (c *Conn) DoWithin(limit time.Duration, args ...string) (resp.Value, error) {
	if reply := c.Refusals.recall(c.Addr, args); reply != "" {
		return resp.Value{Type: '-', Str: reply}, c.Refused(reply)
	}
	replies, err := c.Exchange(limit, [][]string{args})
	if err != nil {
		return resp.Value{}, err
	}
	if replies[0].IsError() {
		c.Refusals.note(c.Addr, args, replies[0].Str)
		return replies[0], c.Refused(replies[0].Str)
	}
	return replies[0], nil
}

// Text is do for replies that are text.
func (c *Conn) Text(args ...string) (string, error) {
	v, err := c.Do(args...)
	return v.Str, err
}

// All sends commands at once and fails with the first error reply.
func (c *Conn) All(commands ...[]string) ([]resp.Value, error) {
	replies, err := c.Exchange(Timeout, commands)
	if err != nil {
		return nil, err
	}
	for i, v := range replies {
		if v.IsError() {
			return replies, fmt.Errorf("%s: %w", shortened(commands[i]), c.Refused(v.Str))
		}
	}
	return replies, nil
}

// AtOnce is the number of commands that are on their way together: few enough that neither side's
// buffers fill up while nobody reads.
const AtOnce = 512

// Exchange sends commands and reads as many replies; the limit holds for each group.
func (c *Conn) Exchange(limit time.Duration, commands [][]string) ([]resp.Value, error) {
	var replies []resp.Value
	for len(commands) > 0 {
		group := commands[:min(len(commands), AtOnce)]
		commands = commands[len(group):]
		more, err := c.sendRetrying(limit, group)
		if err != nil {
			return nil, err
		}
		replies = append(replies, more...)
	}
	return replies, nil
}

// Send sends commands once and returns their replies; after an error, those that came before it.
func (c *Conn) Send(limit time.Duration, commands []byte, count int) ([]resp.Value, error) {
	if err := c.Retry(c.revive); err != nil {
		return nil, err
	}
	return c.transmit(limit, commands, count)
}

// transmit repeats the first commands on a reserved connection if the node is at maxclients. It has executed none of them.
func (c *Conn) transmit(limit time.Duration, commands []byte, count int) ([]resp.Value, error) {
	reopen := c.reopen
	c.reopen = nil
	replies, err := c.roundTrip(limit, commands, count)
	if reopen == nil || len(replies) == 0 || !replies[0].IsError() || !reserve.IsRefusal(replies[0].Str) {
		return replies, err
	}
	nc, failure := reopen()
	if failure != nil {
		return replies, err
	}
	c.mu.Lock()
	c.Socket.Close()
	c.Socket, c.In, c.Failed = nc, bufio.NewReader(nc), false
	if c.closed.Load() {
		nc.Close()
	}
	c.mu.Unlock()
	return c.roundTrip(limit, append([]byte(reserve.Marker), commands...), count)
}

func (c *Conn) roundTrip(limit time.Duration, commands []byte, count int) (replies []resp.Value, err error) {
	if err := c.Socket.SetDeadline(time.Now().Add(limit)); err != nil {
		return nil, c.Fail(err)
	}
	if _, err := c.Socket.Write(commands); err != nil {
		return nil, c.Fail(err)
	}
	replies = slices.Grow(replies, count)
	for range count {
		const ok = "+OK\r\n" // A restore gets millions of them.
		if next, _ := c.In.Peek(min(len(ok), c.In.Buffered())); string(next) == ok {
			_, _ = c.In.Discard(len(ok)) // The bytes are buffered.
			replies = append(replies, resp.Value{Type: '+', Str: "OK"})
			continue
		}
		v, err := resp.ReadValue(c.In, resp.DefaultReplyLimits)
		if err != nil {
			return replies, c.Fail(err)
		}
		if v.IsError() {
			v.Str = safetext.Line(safetext.HideArguments(v.Str))
		}
		replies = append(replies, v)
	}
	return replies, nil
}

// Fail closes the socket after an I/O error, because a late reply would be taken for that of the next command.
func (c *Conn) Fail(err error) error {
	c.Failed = true
	c.Socket.Close()
	return c.who.explain(Unreachable(c.Addr, err))
}

// Close may be called from any goroutine.
func (c *Conn) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed.Store(true)
	c.Socket.Close()
}

// Refused returns the error for an error reply.
func (c *Conn) Refused(text string) error {
	if strings.HasPrefix(text, "DENIED") {
		text = "the node is in protected mode: set requirepass on it, or run this command on its host with a loopback address"
	}
	return c.who.explain(&ReplyError{c.Addr, text})
}

// ClosedError means that a node has closed the connection.
type ClosedError struct{ addr string }

func (e ClosedError) Error() string {
	return e.addr + " closed the connection: the node may have stopped, or this port may not be its client port, or may require TLS or a client certificate"
}

// HandshakeError means that a port does not speak TLS.
type HandshakeError struct{ Addr string }

func (e HandshakeError) Error() string {
	return e.Addr + " did not answer the TLS handshake: check that it has a tls-port"
}

// shortened is a command as errors show it: without the thousand slots that it may name.
func shortened(args []string) string {
	if len(args) > 6 {
		args = append(args[:5:5], "...")
	}
	return strings.Join(args, " ")
}

// DoOnce sends a command of the user, which is never repeated.
func (c *Conn) DoOnce(args []string) (resp.Value, error) {
	replies, err := c.Send(noLimit, EncodeCommands(args), 1)
	if IsLost(err) {
		err = fmt.Errorf("%s closed the connection before it replied, so the command may or may not have run", c.Addr)
	}
	if err != nil {
		return resp.Value{}, err
	}
	return replies[0], nil
}

// Credentials returns the login of the connection.
func (c *Conn) Credentials() Credentials { return c.who }
