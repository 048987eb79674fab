package cli

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"clusternode/resp"
)

const (
	// briefWait is how long a temporary error is waited out at first contact with a node, and after an interrupt.
	briefWait = 2 * time.Second
	// longWait is how long it is waited out otherwise.
	longWait = time.Minute
	// leastAttempts is how often a step is tried whose connection is closed, even if there is no time to wait.
	leastAttempts = 3
	// targetReplied precedes an error reply that MIGRATE passes on.
	targetReplied = "ERR Target instance replied with error: "
)

// retryPolicy makes connections reconnect, and wait out temporary errors.
type retryPolicy struct {
	wait      time.Duration   // for a temporary error to pass; 0 returns error replies at once
	interrupt <-chan struct{} // shortens the wait when it is closed
	notify    func(error)     // is told why a wait is longer than briefWait; may be nil
}

type retryPolicyKey struct{}

// withRetries gives the connections that are dialed with the context a policy. Without one they never reconnect.
func withRetries(ctx context.Context, p *retryPolicy) context.Context {
	return context.WithValue(ctx, retryPolicyKey{}, p)
}

// lostError is a connection that was closed or reset. The commands in flight may or may not have run.
type lostError struct{ error }

func (e lostError) Unwrap() error { return e.error }

func isLost(err error) bool { return errors.As(err, new(lostError)) }

func isDisconnect(err error) bool {
	return slices.ContainsFunc([]error{io.EOF, io.ErrUnexpectedEOF, syscall.ECONNRESET, syscall.ECONNABORTED, syscall.EPIPE},
		func(cause error) bool { return errors.Is(err, cause) })
}

// isTemporaryReply reports whether an error reply says that the node did not run the command, and may do so later.
func isTemporaryReply(text string) bool {
	code, _, _ := strings.Cut(text, " ")
	return slices.Contains([]string{"LOADING", "BUSY", "TRYAGAIN", "CLUSTERDOWN", "MASTERDOWN", "NOREPLICAS"}, code) ||
		strings.HasPrefix(text, "ERR max number of clients")
}

func isTemporary(err error) bool { return isLost(err) || isTemporaryReply(errorReply(err)) }

// run calls step until it ends without a temporary error, or the wait is over. p may be nil.
func (p *retryPolicy) run(wait time.Duration, step func() error) error {
	var began time.Time // of the first failure, because a step may take long
	delay, told := time.Millisecond, false
	for attempt := 1; ; attempt++ {
		err := step()
		if p == nil || !isTemporary(err) {
			return err
		}
		if attempt == 1 {
			began = time.Now()
		}
		select {
		case <-p.interrupt:
			wait = min(wait, briefWait)
		default:
		}
		waited := time.Since(began)
		if waited >= wait && (!isLost(err) || attempt >= leastAttempts) {
			return err
		}
		if waited > briefWait && !told && p.notify != nil {
			told = true
			p.notify(err)
		}
		time.Sleep(delay)
		delay = min(2*delay, 250*time.Millisecond)
	}
}

// retry runs a step again after a temporary error. The step must be correct whether or not its commands have run before.
func (c *conn) retry(step func() error) error {
	err := c.policy.run(c.wait, step)
	if isTemporary(err) {
		c.wait = 0 // The wait is used up. Further commands must not each wait again.
	}
	return err
}

// retryLost is retry for a step whose commands have already waited for temporary error replies to pass.
func (c *conn) retryLost(step func() error) (err error) {
	_ = c.retry(func() error { // The outcome is in err.
		if err = step(); isLost(err) {
			return err
		}
		return nil
	})
	return err
}

// ensure sends a command that is not repeatable. After a lost connection, it sends it again only if ran says no.
func (c *conn) ensure(args []string, ran func() (bool, error)) error {
	sent := false
	return c.retryLost(func() error {
		if sent {
			if done, err := ran(); done || err != nil {
				return err
			}
		}
		sent = true
		_, err := c.all(args)
		return err
	})
}

// endure gives the connection the full wait of its policy. Until then, a node that refuses commands fails quickly.
func (c *conn) endure() {
	if c.policy != nil {
		c.wait = c.policy.wait
	}
}

// sendRetrying is send that waits out temporary error replies, and resends after a lost connection if that is safe.
func (c *conn) sendRetrying(limit time.Duration, commands [][]string) (replies []resp.Value, err error) {
	wire := encodeCommands(commands...)
	unsafe := slices.ContainsFunc(commands, func(args []string) bool { return !repeatable(args) })
	_ = c.retry(func() error { // The outcome is in replies and err.
		if err = c.revive(); err != nil { // Nothing was sent.
			return err
		}
		replies, err = c.transmit(max(limit, c.wait), wire, len(commands))
		switch {
		case err == nil:
			return c.refusal(commands, replies)
		case unsafe:
			return nil
		}
		return err
	})
	if err == nil {
		c.rememberState(commands, replies)
	}
	return replies, err
}

func encodeCommands(commands ...[]string) []byte {
	var w resp.Writer
	for _, args := range commands {
		w.Strings(args)
	}
	return w.Buf
}

// refusal returns a temporary error reply, if there is one and all of the commands may be sent again.
func (c *conn) refusal(commands [][]string, replies []resp.Value) (err error) {
	aborted := commands[0][0] == "MULTI" && !replies[0].IsError() && strings.HasPrefix(replies[len(replies)-1].Str, "EXECABORT")
	for i, v := range replies {
		text := strings.TrimPrefix(v.Str, "EXECABORT Transaction discarded because of: ")
		if repeatable(commands[i]) { // MIGRATE may have moved some of its keys.
			text = strings.TrimPrefix(text, targetReplied)
		}
		switch {
		case v.IsError() && isTemporaryReply(text):
			err = &replyError{c.addr, text}
		case !aborted && !repeatable(commands[i]):
			return nil
		}
	}
	return err
}

// repeatable reports whether running a command twice has the same effect as running it once. It lists only what the
// subcommands send.
func repeatable(args []string) bool {
	switch args[0] {
	case "PING", "INFO", "ROLE", "DBSIZE", "COMMAND", "CONFIG", "SELECT", "ASKING", "SCAN", "EXISTS", "DUMP", "PEXPIRETIME", "PUBSUB":
		return true
	case "SET", "DEL":
		return args[1] == probeKey
	case "RESTORE": // only with an invalid payload
		return strings.HasPrefix(args[1], probeKey) || args[3] == ""
	case "MIGRATE": // Keys that have moved are skipped, but copies would be refused.
		options := args[6:]
		if at := slices.Index(options, "KEYS"); at >= 0 {
			options = options[:at]
		}
		return args[3] == probeKey || !slices.Contains(options, "COPY") || slices.Contains(options, "REPLACE")
	}
	switch strings.Join(args[:min(2, len(args))], " ") {
	case "ACL LIST", "FUNCTION LIST", "CLIENT NO-TOUCH", "CLIENT PAUSE", "CLIENT UNPAUSE",
		"CLUSTER INFO", "CLUSTER NODES", "CLUSTER SHARDS", "CLUSTER EVENTS", "CLUSTER SLOT-STATS", "CLUSTER COUNTKEYSINSLOT",
		"CLUSTER GETKEYSINSLOT", "CLUSTER GETSLOTMIGRATIONS", "CLUSTER CANCELSLOTMIGRATIONS", "CLUSTER SETSLOT", "CLUSTER MEET",
		"CLUSTER FORGET", "CLUSTER REPLICATE", "CLUSTER MYID", "CLUSTER BUMPEPOCH", "CLUSTER SET-CONFIG-EPOCH":
		return true
	case "FUNCTION LOAD":
		return args[2] == "REPLACE"
	}
	return false
}

// rememberState keeps the commands that a new connection needs to behave like this one.
func (c *conn) rememberState(commands [][]string, replies []resp.Value) {
	for i, args := range commands {
		if !replies[i].IsError() && (args[0] == "SELECT" || args[0] == "CLIENT" && args[1] == "NO-TOUCH") {
			c.state = append(slices.DeleteFunc(c.state, func(old []string) bool { return old[0] == args[0] }), args)
		}
	}
}

// revive replaces a connection that has failed, or that the node has closed since its last reply.
func (c *conn) revive() error {
	if c.policy == nil || c.closed.Load() || !c.failed && c.idle() {
		return nil
	}
	c.failed = true
	c.nc.Close()
	fresh, err := c.redial()
	if err != nil {
		return err
	}
	// Cursors, copied keys and changed settings do not outlast the process.
	if c.runID != "" && fresh.runID != c.runID {
		err = fmt.Errorf("%s has restarted: check the cluster, and then run the command again", c.addr)
	}
	for _, args := range c.state {
		if err == nil {
			_, err = fresh.do(args...)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil || c.closed.Load() {
		fresh.close()
		return err
	}
	c.nc, c.in, c.failed = fresh.nc, fresh.in, false
	return nil
}

// idle reports whether the socket has nothing to read. Between commands, only the end of the connection can arrive.
func (c *conn) idle() bool {
	nc := c.nc
	if secure, ok := nc.(*tls.Conn); ok {
		nc = secure.NetConn()
	}
	raw, err := nc.(syscall.Conn).SyscallConn()
	if err != nil {
		return false
	}
	var peeked error
	err = raw.Control(func(fd uintptr) { _, _, peeked = unix.Recvfrom(int(fd), make([]byte, 1), unix.MSG_PEEK) })
	return err == nil && errors.Is(peeked, unix.EAGAIN) && c.in.Buffered() == 0
}
