package chaos

import (
	"strings"
	"time"

	"clusternode/internal/testing/testserver"
)

// reply is one reply of a server.
type reply = testserver.Value

// client sends commands for keys of one shard. It finds the primary as cluster clients do: it follows redirects, and asks another
// node when one does not answer.
type client struct {
	shard    *Shard
	patience time.Duration // for a reply; then the primary is looked for elsewhere

	at       string // address of the node that is asked
	turn     int    // which node of the shard comes next
	conn     *testserver.Conn
	answered time.Time // when the last first reply came
}

// outcome of a command.
type outcome byte

const (
	refused outcome = iota // nobody executed it
	unsure                 // it may have been executed, or may still be
	done
)

// newClient returns a client that has not chosen a node yet. A node that does not answer within the cluster-node-timeout will not
// soon.
func (s *Shard) newClient() *client {
	return &client{shard: s, patience: max(s.c.Timeout/2, 200*time.Millisecond)}
}

// do sends the commands in one write. The outcome is that of the first; the replies that came are returned.
func (c *client) do(commands ...[]string) ([]reply, outcome) {
	if c.conn == nil && !c.connect() {
		return nil, refused
	}
	var out []byte
	for _, args := range commands {
		out = testserver.AppendCommand(out, args...)
	}
	if err := c.conn.SendRaw(out); err != nil {
		c.giveUp()
		return nil, unsure
	}
	var replies []reply
	for i := range commands {
		v, err := c.conn.Receive()
		if err != nil {
			c.giveUp()
			break
		}
		if i == 0 {
			c.answered = time.Now()
		}
		replies = append(replies, v)
	}
	switch {
	case len(replies) == 0:
		return nil, unsure
	case replies[0].IsError():
		c.redirect(replies[0].Str)
		return nil, refused
	}
	return replies, done
}

func (c *client) connect() bool {
	if c.at == "" {
		c.at = c.shard.Nodes[c.turn%len(c.shard.Nodes)].Addr
		c.turn++
	}
	conn, err := testserver.DialWithin(c.at, c.patience)
	if err != nil {
		c.giveUp()
		return false
	}
	c.conn = conn
	return true
}

// redirect follows MOVED; after any other refusal the next node is asked.
func (c *client) redirect(refusal string) {
	c.giveUp()
	if f := strings.Fields(refusal); len(f) == 3 && f[0] == "MOVED" {
		c.at = f[2]
	}
}

// giveUp leaves the node. The pause keeps a client without a primary from spinning.
func (c *client) giveUp() {
	if c.conn != nil {
		c.conn.Close()
	}
	c.conn, c.at = nil, ""
	time.Sleep(time.Millisecond)
}
