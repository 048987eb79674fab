package server

import (
	"bytes"
	"time"

	"clusternode/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/push/hub"
)

// remoteCount is the number of receivers that a connection's message has had on other nodes.
type remoteCount struct {
	channel   []byte
	netIn     int64 // of the connection, when the nodes were asked
	receivers int64
}

// covers reports whether the count can be the reply to another PUBLISH, so that a pipeline does not wait for each
// message. The client must have sent that one before the nodes were asked. A count of 0 holds only for its own message.
func (r *remoteCount) covers(c *conn, channel []byte) bool {
	return r != nil && r.receivers > 0 && r.netIn == c.netIn && bytes.Equal(r.channel, channel)
}

// placeProxiedPublish runs the PUBLISH of a proxy client. If only other nodes can have delivered the message, it
// replaces the handler's reply by their count. It leaves the event loop for that, and holds no slot.
func placeProxiedPublish(w *worker, c *conn, spec *core.Spec, args [][]byte) verdict {
	if w.inGate || c.Has(core.ClientMulti) {
		return w.place(c, spec, args)
	}
	s, began := w.s, time.Now()
	w.pubsub.onlyRemote = false
	v := w.place(c, spec, args)
	if !w.pubsub.onlyRemote {
		return v
	}
	w.w.Buf = bytes.TrimSuffix(w.w.Buf, []byte(":1\r\n"))
	if last := c.extra().published; last.covers(c, args[1]) {
		w.w.Int(last.receivers)
		return finished
	}
	w.publisher.FlushBus()
	tenant, count := c.scope.space(), &remoteCount{channel: bytes.Clone(args[1]), netIn: c.netIn}
	c.extra().published = count
	w.replyLater(c, func() int64 {
		var peers []hub.Peer
		for _, p := range s.bus.node.Peers(cluster.CapScripts) {
			peers = append(peers, p)
		}
		count.receivers = int64(s.hub.Remote.Count(peers, tenant, count.channel, began))
		return count.receivers
	})
	return finished
}
