package server

import (
	"clusternode/internal/command/core"
	"clusternode/internal/netx/outlimit"
)

// output is client-output-buffer-limit of a class: bytes, bytes, ns. 0 bytes
// are no limit.
func (l *limits) output(class outlimit.Class) (hard, soft, softFor int64) {
	return l.outputs.Load().Of(class)
}

// outputClass is the class of the connection.
func (c *conn) outputClass() outlimit.Class {
	switch {
	case c.proxy.usage().Subscribed:
		return outlimit.PubSub
	case c.frozen != nil && c.frozen.Subscribed: // the client itself belongs to a pooled worker
		return outlimit.PubSub
	case c.frozen != nil:
		return outlimit.Normal
	case c.replica != nil:
		return outlimit.Replica
	case c.Has(core.ClientPubSub):
		return outlimit.PubSub
	}
	return outlimit.Normal
}
