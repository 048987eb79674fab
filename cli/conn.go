package cli

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"clusternode/internal/safetext"
	"clusternode/resp"
)

const (
	// patience bounds every dial and every reply but those of MIGRATE, which has a time of its own, and of what users call.
	patience = 10 * time.Second
	noLimit  = time.Duration(math.MaxInt64)
)

// credentials are shown to every node.
type credentials struct {
	user, pass string
	tls        *tls.Config // nil: connections are plain
}

// conn is a connection to one node, used by one goroutine at a time.
type conn struct {
	addr   string // as the user or the cluster calls the node
	nc     net.Conn
	in     *bufio.Reader
	secure bool // it uses TLS

	refusals *refusals // nil: every command is sent

	// See conn_retry.go.
	policy *retryPolicy // nil: it never reconnects or waits
	wait   time.Duration
	redial func() (*conn, error)
	runID  string     // "" if the node does not tell
	state  [][]string // commands that a new connection repeats
	failed bool       // nc is closed or out of step

	mu     sync.Mutex // orders close and the replacement of nc
	closed atomic.Bool
}

// replyError is an error reply of a node.
type replyError struct{ addr, text string }

func (e *replyError) Error() string { return e.addr + ": " + e.text }

// dial connects and authenticates. The connection has the retryPolicy of ctx.
func dial(ctx context.Context, addr string, who credentials) (c *conn, err error) {
	policy, _ := ctx.Value(retryPolicyKey{}).(*retryPolicy)
	if policy == nil {
		return dialOnce(ctx, addr, who)
	}
	wait, losses := min(policy.wait, briefWait), 0
	_ = policy.run(wait, func() error { // The outcome is in c and err.
		if c, err = dialOnce(ctx, addr, who); err == nil {
			err = c.identify(ctx)
			if errorReply(err) != "" && (wait == 0 || !isTemporary(err)) { // The caller's commands show whether it matters.
				err = nil
			} else if err != nil {
				c.close()
			}
		}
		if isLost(err) {
			if losses++; losses == leastAttempts { // This is probably the wrong port.
				return nil
			}
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	c.policy, c.wait = policy, wait
	c.redial = func() (*conn, error) {
		ctx := context.WithoutCancel(ctx) // An interrupted subcommand still has to clean up.
		fresh, err := dialOnce(ctx, addr, who)
		if err == nil && c.runID != "" {
			if err = fresh.identify(ctx); err != nil {
				fresh.close()
			}
		}
		return fresh, err
	}
	return c, nil
}

// identify reads the node's run ID.
func (c *conn) identify(ctx context.Context) error {
	limit := patience
	if deadline, ok := ctx.Deadline(); ok {
		limit = time.Until(deadline)
	}
	info, err := c.doWithin(limit, "INFO", "server")
	c.runID = infoField(info.Str, "run_id")
	return err
}

// wrapSocketKey is the context key of a function through which tests inject faults.
type wrapSocketKey struct{}

// dialOnce is dial for a connection that never reconnects or waits.
func dialOnce(ctx context.Context, addr string, who credentials) (*conn, error) {
	dialer := net.Dialer{Timeout: patience}
	nc, err := dialer.DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, unreachable(addr, err)
	}
	if wrap, ok := ctx.Value(wrapSocketKey{}).(func(net.Conn) net.Conn); ok {
		nc = wrap(nc)
	}
	if who.tls != nil {
		if nc, err = secure(ctx, nc, addr, who.tls); err != nil {
			return nil, err
		}
	}
	c := &conn{addr: addr, nc: nc, in: bufio.NewReader(nc), secure: who.tls != nil}
	if who.pass != "" {
		auth := []string{"AUTH", who.pass}
		if who.user != "" {
			auth = []string{"AUTH", who.user, who.pass}
		}
		if _, err := c.do(auth...); err != nil {
			c.close()
			return nil, err
		}
	}
	return c, nil
}

// unreachable says what to do about a node that does not answer.
func unreachable(addr string, err error) error {
	var errno syscall.Errno
	var dns *net.DNSError
	var op *net.OpError
	var timeout net.Error
	switch {
	case errors.Is(err, context.Canceled):
		return fmt.Errorf("interrupted while connecting to %s", addr)
	case isDisconnect(err):
		return lostError{fmt.Errorf("%s closed the connection: the node may have stopped, or this port may not be its client port, or may require TLS (--tls) or a client certificate (--cert, --key)", addr)}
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

// do sends one command; an error reply is an error.
func (c *conn) do(args ...string) (resp.Value, error) { return c.doWithin(patience, args...) }

func (c *conn) doWithin(limit time.Duration, args ...string) (resp.Value, error) {
	if reply := c.refusals.recall(c.addr, args); reply != "" {
		return resp.Value{Type: '-', Str: reply}, explain(c.addr, reply)
	}
	replies, err := c.exchange(limit, [][]string{args})
	if err != nil {
		return resp.Value{}, err
	}
	if replies[0].IsError() {
		c.refusals.note(c.addr, args, replies[0].Str)
		return replies[0], explain(c.addr, replies[0].Str)
	}
	return replies[0], nil
}

// text is do for replies that are text.
func (c *conn) text(args ...string) (string, error) {
	v, err := c.do(args...)
	return v.Str, err
}

// all sends commands at once and fails with the first error reply.
func (c *conn) all(commands ...[]string) ([]resp.Value, error) {
	replies, err := c.exchange(patience, commands)
	if err != nil {
		return nil, err
	}
	for i, v := range replies {
		if v.IsError() {
			return replies, fmt.Errorf("%s: %w", shortened(commands[i]), explain(c.addr, v.Str))
		}
	}
	return replies, nil
}

// atOnce is the number of commands that are on their way together: few enough that neither side's
// buffers fill up while nobody reads.
const atOnce = 512

// exchange sends commands and reads as many replies; the limit holds for each group.
func (c *conn) exchange(limit time.Duration, commands [][]string) ([]resp.Value, error) {
	var replies []resp.Value
	for len(commands) > 0 {
		group := commands[:min(len(commands), atOnce)]
		commands = commands[len(group):]
		more, err := c.sendRetrying(limit, group)
		if err != nil {
			return nil, err
		}
		replies = append(replies, more...)
	}
	return replies, nil
}

// send sends commands once and returns their replies; after an error, those that came before it.
func (c *conn) send(limit time.Duration, commands []byte, count int) ([]resp.Value, error) {
	if err := c.retry(c.revive); err != nil {
		return nil, err
	}
	return c.transmit(limit, commands, count)
}

func (c *conn) transmit(limit time.Duration, commands []byte, count int) (replies []resp.Value, err error) {
	if err := c.nc.SetDeadline(time.Now().Add(limit)); err != nil {
		return nil, c.fail(err)
	}
	if _, err := c.nc.Write(commands); err != nil {
		return nil, c.fail(err)
	}
	for range count {
		v, err := resp.ReadValue(c.in, resp.DefaultReplyLimits)
		if err != nil {
			return replies, c.fail(err)
		}
		if v.IsError() {
			v.Str = safetext.Line(safetext.HideArguments(v.Str))
		}
		replies = append(replies, v)
	}
	return replies, nil
}

// fail closes the socket after an I/O error, because a late reply would be taken for that of the next command.
func (c *conn) fail(err error) error {
	c.failed = true
	c.nc.Close()
	return unreachable(c.addr, err)
}

// close may be called from any goroutine.
func (c *conn) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed.Store(true)
	c.nc.Close()
}

// explain adds to an error reply what can be done about it.
func explain(addr, text string) error {
	advice := ""
	switch {
	case strings.Contains(text, "cluster support disabled"):
		advice = "the node is not in cluster mode: start it with --cluster-enabled yes"
	case strings.HasPrefix(text, "NOAUTH"):
		advice = "specify the password with -a, --askpass or REDISCLI_AUTH"
	case strings.HasPrefix(text, "WRONGPASS"):
		advice = "check --user and the password (-a, --askpass or REDISCLI_AUTH), which must be valid on every node"
	case strings.HasPrefix(text, "NOPERM"):
		advice = "use --user to select a user with this permission (see docs/acl.md)"
	case strings.Contains(text, "without any password configured"):
		advice = "the node has no password: omit -a and --askpass, and unset REDISCLI_AUTH"
	case strings.HasPrefix(text, "DENIED"):
		return &replyError{addr, "the node is in protected mode: set requirepass on it, or run this command on its host with a loopback address"}
	case strings.HasPrefix(text, "MOVED"):
		advice = "the node does not serve this slot"
	case strings.HasPrefix(text, "LOADING"):
		advice = "try again when the node has loaded its dataset"
	}
	if advice != "" {
		text += "; " + advice
	}
	return &replyError{addr, text}
}

// explainSource replaces the advice on an authentication error of import's source, which has its own options.
func explainSource(err error) error {
	var reply *replyError
	if !errors.As(err, &reply) {
		return err
	}
	text, _, _ := strings.Cut(reply.text, "; ")
	switch {
	case strings.HasPrefix(text, "NOAUTH"), strings.HasPrefix(text, "WRONGPASS"), strings.HasPrefix(text, "NOPERM"):
		return &replyError{reply.addr, text + "; specify the source's credentials with --from-pass or --from-askpass, and --from-user"}
	case strings.Contains(text, "without any password configured"):
		return &replyError{reply.addr, text + "; the source has no password: omit --from-pass and --from-askpass"}
	}
	return err
}

// shortened is a command as errors show it: without the thousand slots that it may name.
func shortened(args []string) string {
	if len(args) > 6 {
		args = append(args[:5:5], "...")
	}
	return strings.Join(args, " ")
}
