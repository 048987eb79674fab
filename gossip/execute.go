package gossip

import (
	"errors"

	"clusternode/cluster"
)

// execute does what the machine asks for, in the order of cluster.Ready. Its error is that of an urgent save. Then, and until
// the save has worked, messages that may rest on it are dropped (the machine repeats what still matters). The view is
// published nevertheless: a disk that fails takes a node's say in the cluster, not its service.
func (d *driver) execute() error {
	r := d.machine.Ready()
	if r.Empty() && d.backlog == nil {
		d.machine.Published()
		return nil
	}
	for _, line := range r.Log {
		d.log.Log(line.Level, line.Text)
	}
	d.recordEvents(&r)
	if d.backlog != nil {
		r.Log, r.Events = nil, nil
		d.postpone(new(r)) // a copy, so that r need not be on the heap
		return nil
	}
	// A replica serves nobody by its view. The clients of one that was a primary are waiting to hear where to go.
	early := r.View != nil && r.View.IsReplica()
	if early {
		d.publish(r.View)
	}
	before := d.lastSave
	err := d.saveOrJournal(&r)
	if errors.Is(err, errSlowSave) {
		if early { // the backlog will not publish it again
			d.pubsub.auditMembers(nil, r.View)
		}
		d.beginBacklog(new(r), before)
		return nil
	}
	if !early {
		d.publish(r.View)
	}
	d.act(&r, r.View != nil)
	return err
}

// act does what follows the save and the view.
func (d *driver) act(r *cluster.Ready, newView bool) {
	if r.Renamed {
		d.pubsub.sendFinalTallies() // to the peers, the node with the old ID shuts down
		d.rename()
	}
	if r.PeersChanged {
		d.peers = r.Peers
		d.pubsub.setTargets(d.peers, d.view.Load()) // before anybody of them may dial
		d.setPeers(r.Peers)
	} else if newView {
		d.pubsub.auditMembers(nil, d.view.Load())
	}
	d.send(r)
	for _, dial := range r.Meet {
		if failed := d.mesh.meet(address(dial.Addr), dial.Token); failed != nil {
			d.machine.MeetFailed(clock(), dial.Token, failed)
		}
	}
	for _, p := range r.Probe {
		d.startProbe(p)
	}
	if r.Lost != nil && d.cfg.Lost != nil {
		d.cfg.Lost(r.Lost)
	}
	if r.Emptied && d.cfg.Emptied != nil {
		d.cfg.Emptied()
	}
	d.handOver(r)
}

// publish puts a view into effect, nil if there is no new one, and the lease that goes with it.
func (d *driver) publish(v *cluster.View) {
	if v != nil {
		d.show(v)
	}
	d.machine.Published()
	d.opening.Store(0)
}

func (d *driver) show(v *cluster.View) {
	if was := d.view.Load(); was != nil && !was.OK() && v.OK() {
		d.opening.Store(int64(clock()))
	}
	d.pubsub.setShard(v)
	d.view.Store(v)
	if d.cfg.Published != nil {
		d.cfg.Published(v)
	}
}

// handOver carries out the node's part in a failover without a failure.
func (d *driver) handOver(r *cluster.Ready) {
	if r.Resume && d.cfg.Resume != nil {
		d.cfg.Resume()
	}
	if r.Pause != nil && d.cfg.Pause != nil && !d.view.Load().IsReplica() { // the demotion may have overtaken it in a backlog
		d.cfg.Pause(r.Pause)
	}
	if r.Await != nil && d.cfg.Await != nil {
		d.cfg.Await(*r.Await)
	}
}

func (d *driver) send(r *cluster.Ready) {
	if d.unsafe {
		r.DropBinding()
	}
	if len(r.Broadcast) > 0 {
		d.stale = true
		for _, b := range r.Broadcast {
			if !d.supersededSoon(b.ID) {
				d.carrier.Load().broadcast(b.ID, b.Body)
			}
		}
	}
	d.transmit(r.Send)
}

// supersededSoon reports whether another node's record is not worth passing on, because it belongs to a reshard in progress.
// The source and the target write a record for each slot, and send it to the nodes that need it at once. They also
// broadcast it, and heartbeats reveal whether a node lacks the last one.
func (d *driver) supersededSoon(id string) bool {
	return id != d.self.id && d.store.burst.ongoing(clock()) && d.view.Load().IsPrimary(id)
}

func (d *driver) transmit(messages []cluster.Send) {
	if len(messages) == 0 || d.stuck() {
		return
	}
	links := make([]*link, 0, 32)
	for _, s := range messages {
		if l := d.mesh.control(s.To); l != nil {
			_ = l.queue(frameMachine, s.Body, false) // lost with the link: the machine repeats
			links = append(links, l)
		}
	}
	for _, l := range links { // one write for all messages to a node
		l.push()
	}
}

func (d *driver) setPeers(peers []cluster.Peer) {
	addrs := make(map[string]string, len(peers))
	for _, p := range peers {
		addrs[p.ID] = address(p.Addr)
	}
	d.mesh.setMembers(addrs)
	d.stale = true
	d.carrier.Load().joiner.kick()
}

// rename follows a RESET: everything that was made under the old name goes.
func (d *driver) rename() {
	d.self = d.name()
	d.mesh.setIdentity(d.self)
	if err := d.renew(); err != nil {
		// Records still spread over the control links, only slower.
		d.log.warnf("cluster bus: memberlist could not be restarted: %v", err)
	}
}
