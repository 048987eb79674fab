package server

import (
	"bytes"
	"time"

	"clusternode/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/push/hub"
)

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
	w.publisher.FlushBus()
	tenant, channel := c.scope.space(), bytes.Clone(args[1])
	w.replyLater(c, func() int64 {
		var peers []hub.Peer
		for _, p := range s.bus.node.Peers(cluster.CapScripts) {
			peers = append(peers, p)
		}
		return int64(s.hub.Remote.Count(peers, tenant, channel, began))
	})
	return finished
}
