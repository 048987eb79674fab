package gossip

import (
	"time"

	"clusternode/cluster"
)

// Events returns the events that were recorded or updated at or after a time in Unix milliseconds, in that order.
func (n *Node) Events(since int64) []cluster.Event { return n.d.timeline.Since(since) }

// Record adds an event that the state machine does not see. It does not wait for the driver.
func (n *Node) Record(e cluster.Event) { n.d.timeline.Record(time.Now().UnixMilli(), e) }

func (d *driver) recordEvents(r *cluster.Ready) {
	if r.Renamed { // after CLUSTER RESET, the node may join another cluster
		d.timeline.Clear()
	}
	for _, e := range r.Events {
		d.timeline.Record(time.Now().UnixMilli(), e)
	}
}
