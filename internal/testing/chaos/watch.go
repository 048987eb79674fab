package chaos

import (
	"fmt"
	"strconv"

	"sync"
	"time"

	"clusternode/internal/testing/testserver"
)

// probing is how often every node is asked.
const probing = 5 * time.Millisecond

// watch asks every node of a shard all the time to read and to write, without waiting for the answers: a stopped node finds the
// questions of its absence when it goes on, as it would find those of its clients.
type watch struct {
	shard *Shard
	key   string

	mu    sync.Mutex
	turns []*turn // in the order in which they began
}

// turn is the time in which a node served its shard under one configuration epoch.
type turn struct {
	node  *Node
	epoch int64
	reads span
	wrote span
}

// span is the time between the first answer and the last question that got one. In between the node certainly served, however long
// questions and answers were under way.
type span struct {
	firstAnswer, lastQuestion time.Time
}

func (s *span) add(asked, answered time.Time) {
	if s.firstAnswer.IsZero() {
		s.firstAnswer = answered
	}
	s.lastQuestion = asked
}

// overlap is a node that went on serving after a successor had begun.
type overlap struct {
	old, next *turn
	reads     time.Duration // how long it answered reads that were asked after the successor's first write
	writes    time.Duration
}

func (o overlap) String() string {
	return fmt.Sprintf("%s (epoch %d) after %s (epoch %d) had taken writes: took writes for %s, answered reads for %s",
		o.old.node, o.old.epoch, o.next.node, o.next.epoch, o.writes.Round(time.Millisecond), o.reads.Round(time.Millisecond))
}

// overlaps finds the turns that were not over when one with a greater epoch had begun. Two nodes under one epoch are no better; then
// the first of them is the old one.
func overlaps(turns []*turn) []overlap {
	var found []overlap
	for _, next := range turns {
		began := next.wrote.firstAnswer
		if began.IsZero() {
			continue
		}
		for _, old := range turns {
			if old.node == next.node || old.epoch > next.epoch || old.epoch == next.epoch && old.wrote.firstAnswer.After(began) {
				continue
			}
			o := overlap{old: old, next: next, reads: old.reads.lastQuestion.Sub(began), writes: old.wrote.lastQuestion.Sub(began)}
			if o.reads > 0 || o.writes > 0 {
				o.reads, o.writes = max(o.reads, 0), max(o.writes, 0)
				found = append(found, o)
			}
		}
	}
	return found
}

func newWatch(s *Shard) *watch { return &watch{shard: s, key: s.key("probe")} }

// observe asks one node until the end, over as many connections as it takes.
func (w *watch) observe(n *Node, ended <-chan struct{}) {
	for !over(ended) {
		if conn, err := testserver.DialWithin(n.Addr, Patience); err == nil {
			w.talk(n, conn, ended)
			conn.Close()
		}
		time.Sleep(probing)
	}
}

// talk sends questions at a steady pace and has the answers read beside it, until the connection breaks.
func (w *watch) talk(n *Node, conn *testserver.Conn, ended <-chan struct{}) {
	asked := make(chan time.Time, 1<<16) // more than are asked within the patience of the connection
	broken := make(chan struct{})
	go func() {
		defer close(broken)
		w.listen(n, conn, asked)
	}()
	defer func() {
		close(asked)
		conn.Close()
		<-broken
	}()
	tick := time.NewTicker(probing)
	defer tick.Stop()
	for {
		select {
		case <-ended:
			return
		case <-broken:
			return
		case now := <-tick.C:
			question := testserver.AppendCommand(nil, "GET", w.key)
			question = testserver.AppendCommand(question, "SET", w.key, n.Name)
			question = testserver.AppendCommand(question, "CLUSTER", "INFO")
			if conn.SendRaw(question) != nil {
				return
			}
			asked <- now
		}
	}
}

// listen reads the answers. One counts only if the epoch was the same before and after it, so that it belongs to a turn for sure.
func (w *watch) listen(n *Node, conn *testserver.Conn, asked <-chan time.Time) {
	before := int64(-1)
	for at := range asked {
		var replies [3]reply
		for i := range replies {
			var err error
			if replies[i], err = conn.Receive(); err != nil {
				return
			}
		}
		answered := time.Now()
		epoch, err := strconv.ParseInt(infoField(replies[2].Str, "cluster_my_epoch"), 10, 64)
		if err == nil && epoch == before {
			w.note(n, epoch, n.pause.reached(at), answered, !replies[0].IsError(), !replies[1].IsError())
		}
		before = epoch
	}
}

// note adds what the node served to its turn.
func (w *watch) note(n *Node, epoch int64, asked, answered time.Time, read, wrote bool) {
	if !read && !wrote {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	t := w.turnLocked(n, epoch)
	if read {
		t.reads.add(asked, answered)
	}
	if wrote {
		t.wrote.add(asked, answered)
	}
}

func (w *watch) turnLocked(n *Node, epoch int64) *turn {
	for _, t := range w.turns {
		if t.node == n && t.epoch == epoch {
			return t
		}
	}
	t := &turn{node: n, epoch: epoch}
	w.turns = append(w.turns, t)
	return t
}

// successor is when a node other than the old primary began to take writes after the moment, zero if none did yet.
func (w *watch) successor(old *Node, after time.Time) time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, t := range w.turns {
		if t.node != old && t.wrote.firstAnswer.After(after) {
			return t.wrote.firstAnswer
		}
	}
	return time.Time{}
}

// overlaps judges the turns so far.
func (w *watch) overlaps() []overlap {
	w.mu.Lock()
	defer w.mu.Unlock()
	return overlaps(w.turns)
}
