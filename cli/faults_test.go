package cli

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"clusternode/internal/admin/client"
	"clusternode/resp"
)

// fault changes what happens to a batch of commands. It returns the batch to send, or nil to close the connection.
type fault func(c *faultyConn, batch [][]string) [][]string

// faultyConn passes each batch that a subcommand writes to a fault.
type faultyConn struct {
	*net.TCPConn
	fault fault
	deaf  atomic.Bool // the next reply is lost
}

func (c *faultyConn) Write(p []byte) (int, error) {
	var batch [][]string
	for in := bufio.NewReader(bytes.NewReader(p)); ; {
		if _, err := in.Peek(1); err != nil {
			break
		}
		v, err := resp.ReadValue(in, resp.DefaultReplyLimits)
		if err != nil || len(v.Elems) == 0 { // an inline command, or a part of a large batch
			return c.TCPConn.Write(p)
		}
		batch = append(batch, client.ElementTexts(v))
	}
	if batch = c.fault(c, batch); batch == nil {
		c.Close()
		return 0, syscall.EPIPE
	}
	_, err := c.TCPConn.Write(client.EncodeCommands(batch...))
	return len(p), err
}

func (c *faultyConn) Read(p []byte) (int, error) {
	n, err := c.TCPConn.Read(p)
	if c.deaf.Load() {
		c.Close()
		return 0, io.EOF
	}
	return n, err
}

func loseRequest(*faultyConn, [][]string) [][]string { return nil }

func loseReply(c *faultyConn, batch [][]string) [][]string {
	c.deaf.Store(true)
	return batch
}

// refuseWith makes the node answer a batch with one of the errors, in turn.
func refuseWith(texts ...string) fault {
	var turn atomic.Int64
	return func(_ *faultyConn, batch [][]string) [][]string {
		text := texts[int(turn.Add(1))%len(texts)]
		return slices.Repeat([][]string{{"EVAL_RO", "return redis.error_reply(ARGV[1])", "0", text}}, len(batch))
	}
}

// oncePerKind applies a fault to the first batch of each kind. It spares the keepalives of sync, which run on a timer.
func oncePerKind(f fault) fault {
	var seen sync.Map
	return func(c *faultyConn, batch [][]string) [][]string {
		args := batch[0]
		kind := fmt.Sprint(args[0], len(args))
		switch args[0] {
		case "CLUSTER", "CLIENT", "CONFIG", "FUNCTION", "REPLCONF":
			kind += args[1]
			if args[1] == "SETSLOT" {
				kind += args[3]
			}
		case "RESTORE":
			kind += fmt.Sprint(strings.HasPrefix(args[1], client.ProbeKey))
		}
		if _, again := seen.LoadOrStore(kind, true); again || args[0] == "ping" || strings.HasSuffix(kind, "ACK") {
			return batch
		}
		return f(c, batch)
	}
}

// onCommand applies a fault to the batches whose first command starts with the given words.
func onCommand(words string, f fault) fault {
	return func(c *faultyConn, batch [][]string) [][]string {
		if !strings.HasPrefix(strings.Join(batch[0], " "), words) {
			return batch
		}
		return f(c, batch)
	}
}

// slowAnswer is an input that says yes after something has happened.
type slowAnswer func()

func (f slowAnswer) Read(p []byte) (int, error) {
	f()
	return copy(p, "yes\n"), nil
}

type closedPipe struct{}

func (closedPipe) Write([]byte) (int, error) { return 0, syscall.EPIPE }

// runFaulty runs a command line with a fault, which may be nil. Unset streams get defaults.
func runFaulty(t *testing.T, f fault, std Streams, args ...string) ran {
	t.Helper()
	ctx := t.Context()
	if f != nil {
		ctx = context.WithValue(ctx, client.WrapSocketKey{}, func(nc net.Conn) net.Conn { return &faultyConn{TCPConn: nc.(*net.TCPConn), fault: f} })
	}
	var out, err bytes.Buffer
	if std.Err = &err; std.Out == nil {
		std.Out = &out
	}
	if std.In == nil {
		std.In = slowAnswer(func() {})
	}
	if std.Getenv == nil {
		std.Getenv = stateIn(t.TempDir())
	}
	status := Run(ctx, args, std)
	return ran{status, unwrapped(t, out.String()), unwrapped(t, err.String())}
}

func stateIn(dir string) func(string) string {
	return func(name string) string { return map[string]string{"XDG_STATE_HOME": dir}[name] }
}
