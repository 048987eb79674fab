package gossip

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
)

// A process that was started from a copy of a member's directory has that member's ID and secret, and looks like its next
// incarnation. So before the mesh accepts a new incarnation, it checks that the previous one has left its address.
// A process that is refused for this reason closes its bus until it restarts. It would otherwise take the member's
// place during that member's next restart.

// probeTimeout bounds that check. It delays only a node that restarts at a new address, if the old one drops packets.
const probeTimeout = time.Second

var errDuplicate = errors.New("gossip: another running process uses that node ID")

// judgeIncarnation returns helloOK unless another process with the same ID runs at the member's address. It may block.
func (m *mesh) judgeIncarnation(who peerName) helloStatus {
	var addr string
	var known bootID
	m.mu.Lock()
	if p := m.peers[who.id]; p != nil && p.member {
		addr, known = p.addr, p.boot
	}
	m.mu.Unlock()
	if addr == "" || known == who.boot {
		return helloOK
	}
	if found := m.probe(addr, who.id, known != bootID{}); found.id == who.id && found != who {
		return helloTwin
	}
	return helloOK
}

// probe returns the name of the process with that ID at an address, or the zero value. It asks for a bulk link as a
// non-member, which every release refuses after it has proved the secret. A member that had no link since this node
// started gets less time, because a whole cluster may have restarted at new addresses.
func (m *mesh) probe(addr, id string, wasLinked bool) peerName {
	timeout := probeTimeout
	if !wasLinked {
		timeout /= 4
	}
	ctx, cancel := context.WithTimeout(m.ctx, timeout)
	defer cancel()
	as := m.identity()
	as.self.id = strings.Repeat("f", 2*idBytes)
	conn, _, err := m.connectAs(ctx, as, addr, bulkLink, id)
	if r, refused := errors.AsType[*refusal](err); refused && r.status == helloUnavailable {
		return r.by
	}
	if err == nil {
		_ = conn.Close() // it was only a probe
	}
	return peerName{}
}

// isolate closes all links, makes no new ones, and answers no probe.
func (m *mesh) isolate() {
	m.mu.Lock()
	m.closing = true
	all := m.linksLocked()
	m.mu.Unlock()
	m.pending.closeAll()
	for _, l := range all {
		l.close(errDuplicate)
	}
}

// duplicate implements meshEvents. A process that the cluster has accepted before is the original, which was replaced
// while it was unreachable. It keeps dialing, so that it returns when the copy stops.
func (d *driver) duplicate() {
	d.refusedAt.Store(int64(clock()))
	d.post(func() {
		d.machine.SetDuplicate(true)
		if !d.machine.Verified() && !d.isolated.Swap(true) {
			d.log.warnf("This node was started from a copy of the directory of a running node, and stays out of the cluster until it restarts. " +
				"To run a copy of a cluster, give it another cluster-secret and its own cluster-seeds.")
			d.mesh.isolate()
		}
	})
}

// Duplicate reports whether the other nodes refuse this process, because another one runs with its node ID.
func (n *Node) Duplicate() bool { return n.d.isDuplicate() }

func (d *driver) isDuplicate() bool {
	at := time.Duration(d.refusedAt.Load())
	return d.isolated.Load() || at != 0 && clock()-at < 2*maxBackOff
}

// HasRival reports whether this node is connected to another process with the same node ID. name is a
// cluster.Durability.Name.
func (n *Node) HasRival(name string) bool {
	l := n.d.mesh.control(name[:min(len(name), 2*idBytes)])
	return l != nil && name != fmt.Sprintf("%s.%d.%d", l.peer.id, l.peer.boot.counter, l.peer.boot.nonce)
}
