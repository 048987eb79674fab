package hub

import (
	"clusternode/internal/command/core"
	"clusternode/pubsub"
	"clusternode/resp"
)

// ListTopics executes PUBSUB CHANNELS and SHARDCHANNELS.
func (h *Hub[C, O]) ListTopics(x *core.Ctx, k pubsub.Kind) {
	if len(x.Args) > 3 {
		x.W.Error(resp.SubcommandSyntax(x.Args[1], "pubsub"))
		return
	}
	x.W.Strings(h.Of(x.C.Tenant()).Names(k, x.Args[2:]...))
}

// CountSubscribers executes PUBSUB NUMSUB and SHARDNUMSUB.
func (h *Hub[C, O]) CountSubscribers(x *core.Ctx, k pubsub.Kind) {
	registry := h.Of(x.C.Tenant())
	x.W.Array(2 * (len(x.Args) - 2))
	for _, name := range x.Args[2:] {
		x.W.Bulk(name)
		x.W.Int(int64(registry.Subscribers(k, name)))
	}
}

// CountTopics executes PUBSUB NUMPAT.
func (h *Hub[C, O]) CountTopics(x *core.Ctx, k pubsub.Kind) {
	x.W.Int(int64(h.Of(x.C.Tenant()).Topics(k)))
}
