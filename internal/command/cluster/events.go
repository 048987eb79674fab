package cluster

import (
	"math"
	"slices"

	"clusternode/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/timeline"
	"clusternode/resp"
)

// EventSource is implemented by a Cluster that records events. It is separate because Cluster cannot gain methods.
type EventSource interface {
	Events(since int64) []cluster.Event
}

// clusterEvents is CLUSTER EVENTS [SINCE unix-time-milliseconds] for a user without @admin. Package audit
// handles the other users and forms.
func clusterEvents(c *core.Ctx) {
	var since int64
	if len(c.Args) > 2 {
		if len(c.Args) != 4 || !core.EqualFold(c.Args[2], "since") {
			c.W.Error(resp.ErrSyntax)
			return
		}
		var ok bool
		if since, ok = core.IntBetween(c, c.Args[3], 0, math.MaxInt64, "ERR SINCE must be a Unix time in milliseconds"); !ok {
			return
		}
	}
	source, ok := c.Env.Cluster.(EventSource)
	if !ok {
		c.W.Error("ERR This node does not record cluster events")
		return
	}
	timeline.WriteReply(c.W, slices.DeleteFunc(slices.Clone(source.Events(since)), cluster.Event.IsChange))
}
