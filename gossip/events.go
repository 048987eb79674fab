package gossip

import (
	"errors"
	"net"
	"time"

	"clusternode/cluster"
)

// What happens on the links and in memberlist becomes calls of the machine here. The methods below run in goroutines of the
// mesh and of memberlist; what they post runs in the driver's.

var (
	_ meshEvents   = (*driver)(nil)
	_ membersOwner = (*driver)(nil)
)

// linkUp implements meshEvents.
func (d *driver) linkUp(l *link) {
	d.pubsub.auditLinkUp(l)
	if l.kind != controlLink {
		d.pubsub.linkUp(l)
		return
	}
	d.post(func() {
		if !d.current(l) {
			return
		}
		boot := cluster.Boot{Counter: l.peer.boot.counter, Nonce: l.peer.boot.nonce}
		d.introduce(l)
		d.setData(clock()) // a restarted primary must hear of every write that this node has acknowledged
		d.machine.LinkUp(clock(), l.peer.id, boot, ipOf(l.conn.LocalAddr()), ipOf(l.conn.RemoteAddr()))
		d.carrier.Load().joiner.kick()
	})
}

// linkDown implements meshEvents.
func (d *driver) linkDown(l *link, err error) {
	d.log.debugf("cluster bus: %s link with %.8s is closed: %v", l.kind, l.peer.id, err)
	d.pubsub.auditLinkDown(l)
	if l.kind != controlLink {
		d.pubsub.linkDown(l)
		return
	}
	d.post(func() {
		if d.mesh.control(l.peer.id) == nil {
			d.machine.LinkDown(clock(), l.peer.id)
			d.timeSilence(l.peer.id)
		}
	})
}

// timeSilence starts the node timeout of a peer whose link has closed, and has a tick follow its end at once. That saves
// up to two ticks of a failover, which matter only under a short timeout. The closed link itself proves nothing.
func (d *driver) timeSilence(id string) {
	timeout := d.cfg.Cluster.NodeTimeout
	if timeout >= cluster.Patience(0) {
		return
	}
	d.machine.Suspect(clock(), id)
	time.AfterFunc(timeout+time.Millisecond, func() { d.post(func() { d.tick(clock()) }) })
}

// current reports whether the link is the one in use, made under our present name.
func (d *driver) current(l *link) bool { return l.self == d.self && d.mesh.control(l.peer.id) == l }

// frame implements meshEvents.
func (d *driver) frame(l *link, typ byte, body []byte) error {
	// A link from before a CLUSTER RESET may still deliver a frame. The new memberlist would learn the old cluster from it.
	list := d.carrier.Load()
	fromMember := func() bool { return l.self == list.name && d.mesh.isMember(l.peer.id) }
	switch {
	case typ == frameMachine && l.kind == controlLink:
		if len(body) > cluster.MaxMessage {
			return errMalformed
		}
		body = append([]byte(nil), body...)
		d.post(func() { d.step(l, body) })
		return nil
	case typ == framePacket && l.kind == controlLink && fromMember():
		list.carry.deliverPacket(body, l.conn.RemoteAddr())
		return nil
	case typ == frameStream && l.kind == bulkLink && fromMember():
		return l.streams.frame(body, list.carry.deliverStream)
	case (typ == frameCall || typ == frameReply) && l.kind == bulkLink && fromMember():
		return d.peerCalls.frame(l, typ, body)
	case typ == framePubSub && l.kind == bulkLink:
		return d.pubsub.frame(l, body)
	case typ == frameDirect && l.kind == bulkLink:
		return d.pubsub.directFrame(l, body)
	case typ == frameTally:
		return d.pubsub.tallyFrame(l, body)
	default:
		d.stats.droppedUnknown.Add(1)
		return nil
	}
}

// step gives the machine a message. A node that is stuck hears nothing, as if it stood still.
func (d *driver) step(l *link, body []byte) {
	if l.self != d.self || d.stuck() {
		return
	}
	if d.machine.RunsOldRelease(l.peer.id) {
		l.close(cluster.ErrOldRelease)
		return
	}
	if err := d.machine.Step(clock(), l.peer.id, body); err != nil {
		d.stats.droppedHostile.Add(1)
		l.close(err)
	}
}

// dialled implements meshEvents.
func (d *driver) dialled(token uint64, l *link, err error) {
	var r *refusal
	d.post(func() {
		switch {
		case err == nil && l.self != d.self: // the link was closed by a CLUSTER RESET
			d.machine.MeetFailed(clock(), token, net.ErrClosed)
		case err == nil:
			d.machine.MeetLink(clock(), token, l.peer.id)
		case errors.As(err, &r) && r.status == helloSelf:
			d.machine.MeetLink(clock(), token, d.self.id)
		default:
			d.machine.MeetFailed(clock(), token, err)
		}
	})
}

// twin implements meshEvents.
func (d *driver) twin(who peerName, where net.Addr) {
	d.stats.twins.Add(1)
	if !due(&d.lastTwinLog, twinLogEvery) {
		return
	}
	if where == nil {
		d.log.warnf("Another running process uses this node's ID %s: two nodes were started from copies of one cluster configuration file. "+
			"Stop one of them.", who.id)
		return
	}
	d.log.warnf("Two running processes use the node ID %s, one of them at %s: they were started from copies of one cluster configuration "+
		"file. Stop one of them.", who.id, where)
}

// addressTaken implements meshEvents.
func (d *driver) addressTaken(id, addr string) {
	d.post(func() {
		for _, p := range d.peers {
			if p.ID == id && address(p.Addr) == addr {
				d.machine.AddressTaken(clock(), id, p.Addr)
			}
		}
	})
}

// knows implements membersOwner.
func (d *driver) knows(id string) bool { return d.mesh.isMember(id) }

// gossiped implements membersOwner. What was for a node that was reset would bring it back into its old cluster.
func (d *driver) gossiped(to peerName, delta []byte) {
	d.offer(func() {
		if to != d.self {
			return
		}
		if err := d.machine.Merge(clock(), delta); err != nil {
			d.stats.droppedHostile.Add(1)
			d.mesh.complain("memberlist", err)
		}
	})
}

// lost implements membersOwner.
func (d *driver) lost(name peerName) {
	d.offer(func() {
		if l := d.mesh.control(name.id); l == nil || l.peer == name {
			d.machine.Suspect(clock(), name.id)
		}
	})
}

// ipOf is the IP address of one end of a link, "" if it has none.
func ipOf(a net.Addr) string {
	if t, ok := a.(*net.TCPAddr); ok {
		return t.IP.String()
	}
	return ""
}
