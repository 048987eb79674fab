package cli

import (
	"context"
	"fmt"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/resp"
)

// subject is a node that is watched.
type subject struct {
	ctx     context.Context
	leave   context.CancelFunc // also ends the connection
	addr    string
	round   int            // in which it was asked last
	asking  bool           // n belongs to the goroutine that asks
	n       *topology.Node // nil: not connected
	answers chan *said     // one at most
	last    *said          // nil before the first answer
	heard   time.Time      // when it answered last, or we began to ask
	err     error          // why it has not answered since
}

// said is what a node says of itself and of others.
type said struct {
	topology.Line
	peers []topology.Line
	keys  int
	info  string
	moves []resp.Value // of CLUSTER GETSLOTMIGRATIONS, none where that is not known
	err   error
}

func (w *watcher) newSubject(addr string, n *topology.Node) *subject {
	m := &subject{addr: addr, answers: make(chan *said, 1), heard: time.Now()}
	m.ctx, m.leave = context.WithCancel(w.ctx)
	m.use(n)
	return m
}

// use goes on with a connection, if there is one.
func (m *subject) use(n *topology.Node) {
	if m.n = n; n != nil {
		context.AfterFunc(m.ctx, n.Conn.Close)
	}
}

// ask asks the node, which has to be the one with this id.
func (m *subject) ask(id string, who client.Credentials) {
	s := &said{}
	if m.n == nil {
		var n *topology.Node
		n, s.err = topology.Ask(m.ctx, m.addr, who)
		m.use(n)
	} else {
		s.err = m.n.Refresh()
	}
	if s.err == nil && m.n.ID != id {
		s.err = fmt.Errorf("%s now has a different node ID", m.addr)
	}
	if s.err == nil {
		s.err = s.read(m.n)
	}
	if m.n != nil && s.err != nil {
		m.n.Conn.Close()
		m.n = nil
	}
	m.answers <- s
}

func (s *said) read(n *topology.Node) error {
	replies, err := n.Conn.Exchange(client.Timeout, [][]string{{"INFO"}, {"CLUSTER", "GETSLOTMIGRATIONS"}})
	if err != nil {
		return err
	}
	if replies[0].IsError() {
		return n.Conn.Refused(replies[0].Str)
	}
	s.Line, s.peers, s.keys, s.info, s.moves = n.Line, n.Peers, n.Keys, replies[0].Str, replies[1].Elems
	return nil
}

// take notes an answer.
func (m *subject) take(s *said) {
	m.asking = false
	if m.err = s.err; s.err == nil {
		m.last, m.heard = s, time.Now()
	}
}

// refresh asks all members, and those that they name.
func (w *watcher) refresh() {
	w.round++
	for more := true; more; more = w.adopt() {
		w.gather()
	}
}

// gather asks who has not been asked in this round, and waits for the answers for a while.
func (w *watcher) gather() {
	for id, m := range w.members {
		if !m.asking && m.round != w.round {
			m.asking, m.round = true, w.round
			go m.ask(id, w.s.Who)
		}
	}
	enough, cancel := context.WithTimeout(w.ctx, answerLimit)
	defer cancel()
	for _, m := range w.members {
		if !m.asking {
			continue
		}
		select {
		case s := <-m.answers:
			m.take(s)
			continue
		default:
		}
		select {
		case s := <-m.answers:
			m.take(s)
		case <-enough.Done():
		}
	}
}

// adopt makes those members whom others name, and drops who is named by nobody. It reports whether there are new ones.
func (w *watcher) adopt() (more bool) {
	named := map[string]string{} // addresses by id
	for id, m := range w.members {
		if m.last == nil {
			continue
		}
		for _, l := range m.last.peers {
			if l.ID != id && !l.Has("handshake") && !l.Has("noaddr") {
				named[l.ID] = l.Address(&topology.Node{Addr: m.addr})
			}
		}
	}
	for id, addr := range named {
		switch m := w.members[id]; {
		case m == nil:
			w.members[id] = w.newSubject(addr, nil)
			more = true
		case m.err != nil && !m.asking: // it may have moved
			m.addr = addr
		}
	}
	for id, m := range w.members {
		if named[id] == "" && len(named) > 0 {
			m.leave()
			delete(w.members, id)
		}
	}
	return more
}
