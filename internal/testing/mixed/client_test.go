//go:build integration && !race

package mixed

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// patience is how long a node may take for anything before it counts as stuck.
const patience = poll.Limit

// endMark is an unknown command. Its error ends a batch in every state of a connection or node.
const endMark = "END-OF-BATCH"

// client sends the batches of one generator.
type client struct {
	gen  *generator
	addr string
	conn *testserver.Conn // nil: not connected
	// killable is set once the connection has subscribed or changed its user. CLIENT KILL selects connections first
	// and closes them later, so it may close this one in a batch that follows its RESET.
	killable bool

	replies map[string]int // of the batches that are not modal, by error code; "ok" for the others
}

// run sends batches until the deadline, at least one.
func (c *client) run(deadline time.Time) error {
	defer c.disconnect()
	for {
		if err := c.send(c.gen.batch()); err != nil || !time.Now().Before(deadline) {
			return err
		}
	}
}

func (c *client) disconnect() {
	if c.conn != nil {
		c.conn.Close()
		c.conn = nil
		c.killable = false
	}
}

// send sends a batch and reads its replies. Sometimes it disconnects instead, while the commands run or wait.
func (c *client) send(b batch) (err error) {
	if c.conn == nil {
		if c.conn, err = testserver.DialWithin(c.addr, patience); err != nil {
			return err
		}
	}
	time.Sleep(b.pause)
	if c.gen.pinned && !c.gen.oneIn(4) { // most templates would stay in database 0
		b.commands = append([][]string{{"SELECT", "1"}}, b.commands...)
	}
	var request []byte
	for _, args := range b.commands {
		request = testserver.AppendCommand(request, args...)
		switch args[0] {
		case "SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE", "AUTH":
			c.killable = true
		}
	}
	if b.modal {
		request = testserver.AppendCommand(request, "RESET")
	}
	abandon := c.gen.oneIn(50)
	if err = c.conn.SendRaw(testserver.AppendCommand(request, endMark)); err == nil && !abandon {
		err = c.receive(b)
	}
	killed := c.killable && closedByPeer(err)
	if err != nil && !killed && (!b.modal || errors.Is(err, os.ErrDeadlineExceeded)) {
		return fmt.Errorf("%w\nthe batch:\n%s", err, b)
	}
	if err != nil || abandon {
		c.disconnect()
	}
	return nil
}

func closedByPeer(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}

func (c *client) receive(b batch) error {
	var got []testserver.Value
	for {
		v, err := c.conn.Receive()
		switch {
		case err != nil:
			return fmt.Errorf("after %d replies: %w", len(got), err)
		case v.IsError() && strings.Contains(v.Str, "unknown command '"+endMark):
			if !b.modal && len(got) != len(b.commands) {
				return fmt.Errorf("%d replies to %d commands: %.100s", len(got), len(b.commands), got)
			}
			return nil
		case slices.ContainsFunc(v.Elems, isScratchKey) && b.listsKeysAt(len(got)):
			return fmt.Errorf("KEYS has seen half of a script: %.200s", v)
		case b.modal || v.Type == '>':
			continue
		case v.IsError():
			code, _, _ := strings.Cut(v.Str, " ")
			c.replies[code]++
		default:
			c.replies["ok"]++
		}
		got = append(got, v)
	}
}

func isScratchKey(v testserver.Value) bool { return strings.HasSuffix(v.Str, scratchSuffix) }

// listsKeysAt reports whether a reply is known to be that of KEYS. SCAN may see half of a script.
func (b batch) listsKeysAt(reply int) bool {
	return !b.modal && reply < len(b.commands) && b.commands[reply][0] == "KEYS"
}

func (b batch) String() string {
	var out strings.Builder
	for _, args := range b.commands {
		fmt.Fprintf(&out, "%.30q\n", args[:min(len(args), 40)])
	}
	return out.String()
}
