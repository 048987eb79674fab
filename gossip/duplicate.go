package gossip

import (
	"errors"
	"fmt"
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
	timeout := probeTimeout
	if known == (bootID{}) { // no link since this node started: a whole cluster may have restarted at new addresses
		timeout /= 4
	}
	if found, _, err := m.probe(addr, who.id, timeout); err == nil && found != who {
		return helloTwin
	}
	return helloOK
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
