package gossip

import (
	"errors"

	"clusternode/cluster"
)

// While an urgent write of nodes.conf is slow, the driver goes on, and a cluster.Backlog decides what has to wait.

// errSlowSave says that a write has not ended yet.
var errSlowSave = errors.New("the cluster configuration is still being saved")

// beginBacklog has r wait for its Save. before is the Save before that.
func (d *driver) beginBacklog(r *cluster.Ready, before *cluster.Save) {
	d.backlog = cluster.NewBacklog(d.machine, d.view.Load(), before, r, d.later(r, true))
	d.advance()
}

// postpone is execute while there is a backlog.
func (d *driver) postpone(r *cluster.Ready) {
	urgent, awaited := d.queueSave(r), len(d.waiting) > 0
	heartbeats := d.backlog.Add(r, urgent, awaited, d.later(r, urgent))
	if r.Renamed { // the links belong to the old name
		heartbeats = nil
		_ = d.awaitWrites(nil) // the admin is told through lastErr
	}
	d.advance()
	d.transmit(heartbeats)
}

// later returns what is left to do for r, which includes the answers to the admins who are waiting now.
func (d *driver) later(r *cluster.Ready, urgent bool) func() {
	waiting := d.waiting
	d.waiting = nil
	return func() {
		d.act(r, false)
		if urgent {
			answer(waiting, d.lastErr)
		} else {
			answer(waiting, nil)
		}
	}
}

func (d *driver) advance() {
	ended := d.backlog.Advance(func(v *cluster.View) {
		d.show(v)
		d.pubsub.setTargets(d.peers, v)
	})
	d.opening.Store(0)
	if ended {
		d.backlog = nil
	}
}
