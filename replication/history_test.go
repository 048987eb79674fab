package replication

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// historyNode is a node whose data is the text of all that was ever written to it,
// so that its length is the offset. It does in one step what servers do with
// locks and goroutines.
type historyNode struct {
	name    string
	stream  *Stream
	id      Identity
	data    []byte
	primary *historyNode // whom it follows
	link    *Cursor      // in the primary's stream, while connected
	resumes bool         // data and identity may be continued
}

// history is a world of nodes that follow each other.
type history struct {
	t     *testing.T
	r     *rand.Rand
	nodes []*historyNode
	ids   int
	full  int // syncs
	part  int
}

func (h *history) freshID() string {
	h.ids++
	return fmt.Sprintf("%040x", h.ids)
}

// lose ends the connections of a node's replicas.
func (h *history) lose(n *historyNode) {
	for _, o := range h.nodes {
		if o.primary == n && o.link != nil {
			o.link.Close()
			o.link = nil
		}
	}
}

func (n *historyNode) hangUp() {
	if n.link != nil {
		n.link.Close()
		n.link = nil
	}
}

func (h *history) write(n *historyNode) {
	b := make([]byte, 1+h.r.IntN(9))
	fill(h.r, b)
	n.data = append(n.data, b...)
	if !n.stream.Active() { // a node that may become a primary keeps one
		n.stream.Begin(1)
	}
	n.stream.Append(-1, -1, b)
}

func (h *history) promote(n *historyNode) {
	n.hangUp()
	n.primary = nil
	n.resumes = false
	n.id = n.id.Shift(h.freshID(), n.stream.Offset())
	h.lose(n)
}

func (h *history) follow(n, primary *historyNode) {
	n.hangUp() // its replicas stay: what they have is a part of what it has
	if n.primary == nil {
		n.resumes = true
		if !n.stream.Active() {
			n.stream.Begin(1)
		}
	}
	n.primary = primary
}

// answer is what a node says to PSYNC, and where the replica is fed from.
func (h *history) answer(p *historyNode, ask Request) (string, *Cursor) {
	if p.primary != nil && p.link == nil {
		return "-NOMASTERLINK Can't SYNC while not connected with my master\r\n", nil
	}
	d := Decide(ask, "r", p.id, p.stream.Offset(), p.stream.Backlog())
	if d.Partial {
		c, ok := p.stream.CursorAt(d.From)
		require.True(h.t, ok)
		return "+CONTINUE " + p.id.ID + "\r\n", c
	}
	if !p.stream.Active() && p.primary == nil {
		p.id = NewIdentity(h.freshID())
		p.stream.Begin(1)
	}
	c, ok := p.stream.CursorAt(p.stream.Offset())
	require.True(h.t, ok)
	return fmt.Sprintf("+FULLRESYNC %s %d\r\n$%d\r\n%s", p.id.ID, p.stream.Offset(), len(p.data), p.data), c
}

func (h *history) connect(n *historyNode) {
	p := n.primary
	if p == nil || n.link != nil {
		return
	}
	ask := AskAll
	if n.resumes {
		ask = Request{n.id.ID, n.stream.Offset() + 1}
	}
	says, c := h.answer(p, ask)
	if h.r.IntN(20) == 0 { // the connection breaks somewhere
		says = says[:h.r.IntN(len(says))]
	}
	w, _ := play(introed+says, nil)
	a, err := w.Handshake(HandshakeOptions{Ask: ask}, func(Line) {})
	if !h.agree(n, w, a, err) {
		if c != nil {
			c.Close()
		}
		return
	}
	require.NotNil(h.t, c)
	n.link = c
}

// agree does what an answer asks of a replica. It reports whether the stream
// flows.
func (h *history) agree(n *historyNode, w *Wire, a Answer, err error) bool {
	if err != nil || a.Kind == AnswerLater || a.Kind == AnswerSync {
		return false
	}
	if a.Kind == AnswerContinue {
		h.part++
		before := n.id
		n.id = n.id.Continued(a.ID, n.stream.Offset())
		if n.id != before {
			h.lose(n)
		}
		return true
	}
	n.resumes = false
	p, err := w.Payload()
	if err != nil {
		return false
	}
	data, err := io.ReadAll(p)
	if err != nil {
		return false
	}
	h.full++
	h.lose(n)
	n.data, n.id, n.resumes = data, NewIdentity(a.ID), true
	n.stream.Reset(a.Offset)
	n.stream.Begin(1)
	return true
}

// pull lets a part of the primary's stream come.
func (h *history) pull(n *historyNode, all bool) {
	if n.link == nil {
		return
	}
	b := n.link.Next()
	if !all && b != nil {
		b = b[:h.r.IntN(len(b)+1)]
	}
	n.data = append(n.data, b...)
	n.stream.AppendRaw(b)
	n.link.Advance(len(b))
}

// check looks at every node, and at all pairs.
func (h *history) check() {
	for i, n := range h.nodes {
		require.EqualValues(h.t, len(n.data), n.stream.Offset())
		for _, o := range h.nodes[:i] {
			short, long := n.data, o.data
			if len(short) > len(long) {
				short, long = long, short
			}
			if n.id.ID == o.id.ID {
				require.True(h.t, bytes.HasPrefix(long, short), "%s and %s are of one history and differ", n.name, o.name)
			}
		}
		if n.link != nil {
			require.Equal(h.t, n.primary.id.ID, n.id.ID, "%s follows under another name", n.name)
			require.True(h.t, bytes.HasPrefix(n.primary.data, n.data), "%s is no beginning of %s", n.name, n.primary.name)
		}
	}
}

// TestHistories lets nodes follow each other, themselves and in circles, be
// promoted, lose links and backlogs, and write, in any order. Who has the same
// history has the same data, and all get it in the end.
func TestHistories(t *testing.T) {
	testrun.Tier2(t)
	full, part := 0, 0
	for seed := range uint64(60) {
		h := &history{t: t, r: rand.New(rand.NewPCG(seed, 4))}
		for i := range 5 {
			n := &historyNode{name: string(rune('A' + i)), stream: NewStream()}
			n.id = NewIdentity(h.freshID())
			h.nodes = append(h.nodes, n)
		}
		any := func() *historyNode { return h.nodes[h.r.IntN(len(h.nodes))] }
		for range 400 {
			switch n := any(); h.r.IntN(16) {
			case 0, 1, 2:
				if n.primary == nil {
					h.write(n)
				}
			case 3, 4, 5, 6:
				h.connect(n)
			case 7, 8, 9, 10, 11:
				h.pull(n, false)
			case 12, 13:
				n.hangUp()
			case 14:
				if n.primary != nil && h.r.IntN(3) == 0 {
					h.promote(n)
				} else if o := any(); o != n.primary {
					h.follow(n, o)
				}
			case 15:
				if n.primary == nil && h.r.IntN(3) == 0 && n.stream.Backlog().On { // repl-backlog-ttl
					h.lose(n)
					n.stream.End()
					n.id = NewIdentity(h.freshID())
				}
			}
			h.check()
		}
		h.settle()
		full, part = full+h.full, part+h.part
	}
	require.Greater(t, part, 100, "of %d full ones", full)
}

// settle makes all follow one node, and waits.
func (h *history) settle() {
	top := h.nodes[0]
	if top.primary != nil {
		h.promote(top)
	}
	for i, n := range h.nodes[1:] {
		if p := h.nodes[h.r.IntN(i+1)]; n.primary != p {
			h.follow(n, p)
		}
	}
	h.write(top)
	for range 4 * len(h.nodes) {
		for _, n := range h.nodes {
			h.connect(n)
			h.pull(n, true)
		}
	}
	for _, n := range h.nodes[1:] {
		require.Equal(h.t, string(top.data), string(n.data))
		require.Equal(h.t, top.id.ID, n.id.ID)
	}
	h.check()
}

// TestCircles tells two nodes to follow each other, and one to follow itself: they
// get nowhere and keep what they have.
func TestCircles(t *testing.T) {
	h := &history{t: t, r: rand.New(rand.NewPCG(1, 1))}
	for i := range 3 {
		n := &historyNode{name: strings.Repeat("n", i), stream: NewStream(), id: NewIdentity(h.freshID())}
		h.nodes = append(h.nodes, n)
		h.write(n)
	}
	a, b, c := h.nodes[0], h.nodes[1], h.nodes[2]
	h.follow(a, b)
	h.follow(b, a)
	h.follow(c, c)
	before := []string{string(a.data), string(b.data), string(c.data)}
	for range 10 {
		for _, n := range h.nodes {
			h.connect(n)
			require.Nil(t, n.link)
		}
	}
	require.Equal(t, before, []string{string(a.data), string(b.data), string(c.data)})
	h.promote(a)
	h.connect(b)
	h.pull(b, true)
	require.Equal(t, string(a.data), string(b.data))
}
