package proxy

import "clusternode/internal/netx/reactor"

// The reasons with which a node closes the backend of a tenant's client; see reactor.Explainer. They are part of the link protocol.
const (
	ShortOfMemory      uint8 = 1
	ShortOfConnections uint8 = 2
)

var shortages = map[uint8]string{ShortOfMemory: "memory", ShortOfConnections: "connections"}

// evictionReply returns the last error for a client that a node has evicted. It returns "" otherwise, and in the middle of a reply.
func (r *router) evictionReply() (text string) {
	for _, b := range append([]*backend{r.local}, r.remotes...) {
		if b.replies.inReply {
			return ""
		}
		if p, ok := b.link.(reactor.Explainer); ok && shortages[p.Reason()] != "" {
			text = "ERR Closing the connection: the node is short of " + shortages[p.Reason()] +
				", and this tenant exceeds its share. Commands without a reply may have been executed"
		}
	}
	return text
}
