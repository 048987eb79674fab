package client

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

	"clusternode/internal/encoding/safetext"
	"clusternode/internal/netx"
	"clusternode/resp"
)

const (
	// briefWait is how long a temporary error is waited out at first contact with a node, and after an interrupt.
	briefWait = 2 * time.Second
	// LongWait is how long it is waited out otherwise.
	LongWait = time.Minute
	// leastAttempts is how often a step is tried whose connection is closed, even if there is no time to wait.
	leastAttempts = 3
	// TargetReplied precedes an error reply that MIGRATE passes on.
	TargetReplied = "ERR Target instance replied with error: "
)

// RetryPolicy makes connections reconnect, and wait out temporary errors.
type RetryPolicy struct {
	Wait      time.Duration   // for a temporary error to pass; 0 returns error replies at once
	Interrupt <-chan struct{} // shortens the wait when it is closed
	Notify    func(error)     // is told why a wait is longer than briefWait; may be nil
}

type retryPolicyKey struct{}

// WithRetries gives the connections that are dialed with the context a policy. Without one they never reconnect.
func WithRetries(ctx context.Context, p *RetryPolicy) context.Context {
	return context.WithValue(ctx, retryPolicyKey{}, p)
}

// LostError is a connection that was closed or reset. The commands in flight may or may not have run.
type LostError struct{ Cause error }

func (e LostError) Error() string { return e.Cause.Error() }

func (e LostError) Unwrap() error { return e.Cause }

func IsLost(err error) bool { return errors.As(err, new(LostError)) }

func IsDisconnect(err error) bool {
	return slices.ContainsFunc([]error{io.EOF, io.ErrUnexpectedEOF, syscall.ECONNRESET, syscall.ECONNABORTED, syscall.EPIPE},
		func(cause error) bool { return errors.Is(err, cause) })
}

// IsTemporaryReply reports whether an error reply says that the node did not run the command, and may do so later.
func IsTemporaryReply(text string) bool {
	code, _, _ := strings.Cut(text, " ")
	return slices.Contains([]string{"LOADING", "BUSY", "TRYAGAIN", "CLUSTERDOWN", "MASTERDOWN", "NOREPLICAS"}, code) ||
		strings.HasPrefix(text, "ERR max number of clients")
}

// TemporaryReplyIn returns the temporary error reply that a log line of the replication handshake quotes, or "".
func TemporaryReplyIn(line string) string {
	if _, reply, _ := strings.Cut(line, "-"); IsTemporaryReply(reply) {
		return safetext.Line(strings.TrimRight(reply, "')"))
	}
	return ""
}

func IsTemporary(err error) bool { return IsLost(err) || IsTemporaryReply(ErrorReply(err)) }

// Run calls step until it ends without a temporary error, or the wait is over. p may be nil.
func (p *RetryPolicy) Run(wait time.Duration, step func() error) error {
	var began time.Time // of the first failure, because a step may take long
	told := false
	for attempt := 1; ; attempt++ {
		err := step()
		if p == nil || !IsTemporary(err) {
			return err
		}
		if attempt == 1 {
			began = time.Now()
		}
		select {
		case <-p.Interrupt:
			wait = min(wait, briefWait)
		default:
		}
		waited := time.Since(began)
		if waited >= wait && (!IsLost(err) || attempt >= leastAttempts) {
			return err
		}
		if waited > briefWait && !told && p.Notify != nil {
			told = true
			p.Notify(err)
		}
		time.Sleep(netx.Backoff(attempt-1, time.Millisecond, 250*time.Millisecond))
	}
}

// Retry runs a step again after a temporary error. The step must be correct whether or not its commands have run before.
func (c *Conn) Retry(step func() error) error {
	err := c.policy.Run(c.Wait, step)
	if IsTemporary(err) {
		c.Wait = 0 // The wait is used up. Further commands must not each wait again.
	}
	return err
}

// RetryLost is retry for a step whose commands have already waited for temporary error replies to pass.
func (c *Conn) RetryLost(step func() error) (err error) {
	_ = c.Retry(func() error { // The outcome is in err.
		if err = step(); IsLost(err) {
			return err
		}
		return nil
	})
	return err
}

// Ensure sends a command that is not repeatable. After a lost connection, it sends it again only if ran says no.
func (c *Conn) Ensure(args []string, ran func() (bool, error)) error {
	sent := false
	return c.RetryLost(func() error {
		if sent {
			if done, err := ran(); done || err != nil {
				return err
			}
		}
		sent = true
		_, err := c.All(args)
		return err
	})
}

// Endure gives the connection the full wait of its policy. Until then, a node that refuses commands fails quickly.
func (c *Conn) Endure() {
	if c.policy != nil {
		c.Wait = c.policy.Wait
	}
}

// sendRetrying is send that waits out temporary error replies, and resends after a lost connection if that is safe.
func (c *Conn) sendRetrying(limit time.Duration, commands [][]string) (replies []resp.Value, err error) {
	wire := EncodeCommands(commands...)
	unsafe := slices.ContainsFunc(commands, func(args []string) bool { return !repeatable(args) })
	_ = c.Retry(func() error { // The outcome is in replies and err.
		if err = c.revive(); err != nil { // Nothing was sent.
			return err
		}
		replies, err = c.transmit(max(limit, c.Wait), wire, len(commands))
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

func EncodeCommands(commands ...[]string) []byte {
	var w resp.Writer
	for _, args := range commands {
		w.Strings(args)
	}
	return w.Buf
}

// refusal returns a temporary error reply, if there is one and all of the commands may be sent again.
func (c *Conn) refusal(commands [][]string, replies []resp.Value) (err error) {
	aborted := commands[0][0] == "MULTI" && !replies[0].IsError() && strings.HasPrefix(replies[len(replies)-1].Str, "EXECABORT")
	for i, v := range replies {
		text := strings.TrimPrefix(v.Str, "EXECABORT Transaction discarded because of: ")
		if repeatable(commands[i]) { // MIGRATE may have moved some of its keys.
			text = strings.TrimPrefix(text, TargetReplied)
		}
		switch {
		case v.IsError() && IsTemporaryReply(text):
			err = &ReplyError{c.Addr, text}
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
	case "HELLO": // With arguments, it changes the connection.
		return len(args) == 1
	case "RANDOMKEY", "TYPE", "PTTL", "READONLY", "LASTSAVE":
		return true
	case "STRLEN", "LLEN", "LINDEX", "LRANGE", "SCARD", "SSCAN", "ZCARD", "ZSCAN", "HLEN", "HSCAN", "HPTTL", "XLEN", "XRANGE", "XREVRANGE", "XINFO", "TIME":
		return true
	case "ARCOUNT", "ARSCAN", "VINFO", "VCARD", "VRANDMEMBER", "VGETATTR", "JSON.GET", "JSON.DEBUG", "TS.INFO", "TS.RANGE", "FT.SUGLEN",
		"BF.INFO", "CF.INFO", "CMS.INFO", "TOPK.INFO", "TDIGEST.INFO":
		return true
	case "FT._DUMP", "FT._LIST", "FT.INFO", "FT.SYNDUMP", "FT.SYNUPDATE", "FT.ALIASLIST", "FT.ALIASUPDATE", "FT.DICTADD", "FT.DICTDEL":
		return true
	case "SET", "DEL":
		return args[1] == ProbeKey
	case "REPLCONF": // A node starts one job for each ID.
		return strings.HasPrefix(args[1], "verify-")
	case "RESTORE": // only with an invalid payload
		return strings.HasPrefix(args[1], ProbeKey) || args[3] == ""
	case "MIGRATE": // Keys that have moved are skipped, but copies would be refused.
		options := args[6:]
		if at := slices.Index(options, "KEYS"); at >= 0 {
			options = options[:at]
		}
		return args[3] == ProbeKey || !slices.Contains(options, "COPY") || slices.Contains(options, "REPLACE")
	}
	switch strings.Join(args[:min(2, len(args))], " ") {
	case "ACL LIST", "ACL USERS", "FUNCTION LIST", "CLIENT NO-TOUCH", "CLIENT PAUSE", "CLIENT UNPAUSE",
		"CLUSTER INFO", "CLUSTER NODES", "CLUSTER SHARDS", "CLUSTER EVENTS", "CLUSTER SLOT-STATS", "CLUSTER COUNTKEYSINSLOT",
		"CLUSTER GETKEYSINSLOT", "CLUSTER GETSLOTMIGRATIONS", "CLUSTER CANCELSLOTMIGRATIONS", "CLUSTER SETSLOT", "CLUSTER MEET",
		"CLUSTER FORGET", "CLUSTER REPLICATE", "CLUSTER MYID", "CLUSTER BUMPEPOCH", "CLUSTER SET-CONFIG-EPOCH", "CLUSTER AUTOPILOT":
		return true
	case "CLUSTER KEYSAMPLE", "CLUSTER LINKS", "MEMORY USAGE", "MEMORY STATS", "MODULE LIST", "SLOWLOG GET", "LATENCY LATEST":
		return true
	case "CLUSTER REGION": // A second PROMOTE finishes the first, or replies that the region is active.
		return true
	case "CLUSTER VOTERS":
		return len(args) == 2 || args[2] != "FORCE"
	case "CLUSTER CONFIG", "CLUSTER SHARED": // A second RESTORE would undo the changes since the first.
		return len(args) > 2 && args[2] != "RESTORE"
	case "CLUSTER TENANT": // An ID tells a repeated ADD from one for an existing name.
		idempotent := []string{"LIST", "SET", "RETIRE", "LOCK", "GETFUNCTIONS", "SETFUNCTIONS"}
		return len(args) > 2 && slices.Contains(idempotent, args[2]) ||
			len(args) > 4 && slices.Contains([]string{"ADD ID", "ROTATE PASSWORD"}, args[2]+" "+args[4])
	case "FUNCTION LOAD":
		return args[2] == "REPLACE"
	}
	return false
}

// rememberState keeps the commands that a new connection needs to behave like this one.
func (c *Conn) rememberState(commands [][]string, replies []resp.Value) {
	for i, args := range commands {
		if !replies[i].IsError() && (args[0] == "SELECT" || args[0] == "CLIENT" && args[1] == "NO-TOUCH") {
			c.state = append(slices.DeleteFunc(c.state, func(old []string) bool { return old[0] == args[0] }), args)
		}
	}
}

// revive replaces a connection that has failed, or that the node has closed since its last reply.
func (c *Conn) revive() error {
	if c.policy == nil || c.closed.Load() || !c.Failed && c.Idle() {
		return nil
	}
	c.Failed = true
	c.Socket.Close()
	fresh, err := c.redial()
	if err != nil {
		return err
	}
	// Cursors, copied keys and changed settings do not outlast the process.
	if c.RunID != "" && fresh.RunID != c.RunID {
		err = fmt.Errorf("%s has restarted: check the cluster, and then run the command again", c.Addr)
	}
	for _, args := range c.state {
		if err == nil {
			_, err = fresh.Do(args...)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil || c.closed.Load() {
		fresh.Close()
		return err
	}
	c.Socket, c.In, c.Failed = fresh.Socket, fresh.In, false
	return nil
}

// Idle reports whether the socket has nothing to read. Between commands, only the end of the connection can arrive.
func (c *Conn) Idle() bool {
	nc := c.Socket
	if secure, ok := nc.(*tls.Conn); ok {
		nc = secure.NetConn()
	}
	raw, err := nc.(syscall.Conn).SyscallConn()
	if err != nil {
		return false
	}
	var peeked error
	err = raw.Control(func(fd uintptr) { _, _, peeked = unix.Recvfrom(int(fd), make([]byte, 1), unix.MSG_PEEK) })
	return err == nil && errors.Is(peeked, unix.EAGAIN) && c.In.Buffered() == 0
}

// ProbeKey is on every node while client ports are tried.
const ProbeKey = "clusternode:probe"
