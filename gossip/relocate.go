package gossip

import (
	"errors"
	"math/rand/v2"
	"time"
)

// Nodes that restart together may exchange addresses, as pods from a small pool
// do. Every dial then reaches the wrong node, and no record with a new address
// can travel. The mesh therefore alternates between a member's announced address
// and a guess. A wrong guess is harmless, because the handshake checks the node
// ID and the cluster secret. A guess never changes the member's address.

// nextAddr returns the address for the next dial of this kind. It requires mesh.mu.
func (p *peer) nextAddr(kind linkKind) string {
	if kind != controlLink {
		return p.addr
	}
	p.guessed = p.guess != "" && !p.guessed
	if !p.guessed {
		return p.addr
	}
	addr := p.guess
	p.guess = ""
	return addr
}

var errRelocated = errors.New("gossip: the member has another address")

// redial schedules a dial to a new address. A dial to the old one may hang until its timeout, so it is canceled unless
// it has connected. It requires mesh.mu.
func (e *linkEnd) redial(at time.Time) {
	e.backOff, e.nextTry = 0, at
	if e.abort != nil {
		e.abort(errRelocated)
	}
}

// dialAt makes addr the next address to dial, if the member has no link.
func (m *mesh) dialAt(id, addr string) {
	m.mu.Lock()
	if p := m.peers[id]; p != nil && p.member && p.ends[controlLink].link == nil {
		p.guess, p.guessed = addr, false
		p.ends[controlLink].redial(time.Time{})
	}
	m.mu.Unlock()
	m.kick()
}

// reachedOther handles a dial for the member wanted that found another node at addr.
func (m *mesh) reachedOther(wanted, found, addr string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if p := m.peers[found]; p != nil && p.member && p.ends[controlLink].link == nil && p.addr != addr {
		p.guess = addr
	}
	if p := m.peers[wanted]; p != nil && p.guess == "" {
		p.guess = m.vacatedLocked()
	}
}

// vacatedLocked picks a saved address that no peer announces any more, or returns
// "". Nothing else dials those: two nodes that have swapped addresses would each
// reach only themselves.
func (m *mesh) vacatedLocked() string {
	announced := make(map[string]bool, len(m.peers))
	for _, p := range m.peers {
		announced[p.addr] = true
	}
	for _, i := range rand.Perm(len(m.savedAddrs)) {
		if addr := m.savedAddrs[i]; addr != "" && !announced[addr] {
			return addr
		}
	}
	return ""
}
