package command

import (
	"math"

	"clusternode/cluster"
	"clusternode/resp"
)

// EventSource is implemented by a Cluster that records events. It is separate because Cluster cannot gain methods.
type EventSource interface {
	Events(since int64) []cluster.Event
}

// clusterEvents is CLUSTER EVENTS [SINCE unix-time-milliseconds].
func clusterEvents(c *Ctx) {
	var since int64
	if len(c.Args) > 2 {
		if len(c.Args) != 4 || !equalFold(c.Args[2], "since") {
			c.W.Error(resp.ErrSyntax)
			return
		}
		var ok bool
		if since, ok = c.intBetween(c.Args[3], 0, math.MaxInt64, "ERR SINCE must be a Unix time in milliseconds"); !ok {
			return
		}
	}
	source, ok := c.Env.Cluster.(EventSource)
	if !ok {
		c.W.Error("ERR This node does not record cluster events")
		return
	}
	text, number := c.writeTextField, c.writeNumberField
	events := source.Events(since)
	c.W.Array(len(events))
	for _, e := range events {
		c.W.Map(8)
		text("id", e.ID)
		number("time", e.Time)
		number("updated", e.Updated)
		text("kind", string(e.Kind))
		text("node", e.Node)
		text("text", e.Text)
		text("cause", e.Cause)
		number("rank", int64(e.Rank))
	}
}
