//go:build oracle

package scenarios

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

// impostor is a primary made of a few lines: it shakes hands as a primary does and then does what the story says.
type impostor struct {
	listener net.Listener
	met      atomic.Int64 // replicas that came so far
	done     sync.WaitGroup

	mu    sync.Mutex
	conns []net.Conn
}

// act is what the impostor does with a replica; the connection ends with it.
type act func(c *guest)

// guest is a replica that talks to the impostor.
type guest struct {
	net.Conn
	r    *bufio.Reader
	turn int64 // 1 for the first that came
}

// newImpostor listens for the length of the story.
func newImpostor(t *testing.T, play act) *impostor {
	im := &impostor{}
	var err error
	im.listener, err = net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	im.done.Go(func() {
		for {
			c, err := im.listener.Accept()
			if err != nil {
				return
			}
			im.mu.Lock()
			im.conns = append(im.conns, c)
			im.mu.Unlock()
			g := &guest{Conn: c, r: bufio.NewReader(c), turn: im.met.Add(1)}
			im.done.Go(func() {
				defer c.Close()
				play(g)
			})
		}
	})
	t.Cleanup(func() {
		_ = im.listener.Close()
		im.mu.Lock()
		for _, c := range im.conns {
			_ = c.Close()
		}
		im.mu.Unlock()
		im.done.Wait()
	})
	return im
}

func (im *impostor) addr() string { return im.listener.Addr().String() }

// command reads one command; nil when the replica is gone.
func (g *guest) command() []string {
	head, err := g.r.ReadString('\n')
	if err != nil {
		return nil
	}
	head = strings.TrimSpace(head)
	if !strings.HasPrefix(head, "*") {
		return strings.Fields(head)
	}
	count, _ := strconv.Atoi(head[1:])
	args := make([]string, 0, count)
	for range count {
		head, err := g.r.ReadString('\n')
		if err != nil {
			return nil
		}
		size, _ := strconv.Atoi(strings.TrimSpace(head)[1:])
		arg := make([]byte, size+2)
		if _, err := io.ReadFull(g.r, arg); err != nil {
			return nil
		}
		args = append(args, string(arg[:size]))
	}
	return args
}

func (g *guest) say(text string) { _, _ = io.WriteString(g, text) }

// shakesHands answers until the replica asks for the stream; false when it went away.
func (g *guest) shakesHands() bool {
	for {
		args := g.command()
		if args == nil {
			return false
		}
		switch strings.ToUpper(args[0]) {
		case "PING":
			g.say("+PONG\r\n")
		case "PSYNC", "SYNC":
			return true
		default:
			g.say("+OK\r\n")
		}
	}
}

// fakeID is the impostor's replication id.
var fakeID = strings.Repeat("f", 40)

// offers answers PSYNC with a full copy whose stream starts at offset 1.
func (g *guest) offers() { g.say(fmt.Sprintf("+FULLRESYNC %s 1\r\n", fakeID)) }

// copies sends a whole RDB, marked, and waits until the replica says that it has it: until then no primary sends more.
func (g *guest) copies(data []byte) {
	g.say(marked(data))
	for args := g.command(); args != nil; args = g.command() {
		if len(args) > 1 && strings.EqualFold(args[1], "ACK") {
			return
		}
	}
}

// silent reads until the replica goes away.
func (g *guest) silent() { _, _ = io.Copy(io.Discard, g.r) }

// sized frames an RDB by its length, as a disk-based primary does.
func sized(data []byte) string { return fmt.Sprintf("$%d\r\n%s", len(data), data) }

// marked frames it by a mark at its end, as a diskless primary does.
func marked(data []byte) string {
	// The mark must not overlap itself, or it is found early when the checksum ends with its first byte.
	mark := "0" + strings.Repeat("e", 39)
	return "$EOF:" + mark + "\r\n" + string(data) + mark
}
