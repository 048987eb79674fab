package debug

import (
	"clusternode/cluster"
	"clusternode/internal/command/core"
	"clusternode/resp"
)

// BusDebugger is an optional interface of a Cluster that can inject bus faults.
type BusDebugger interface {
	// KillLinks closes the bus links with a node. It does not block.
	KillLinks(id string)
	// SetPacketFilter discards matching incoming messages. It waits like Cluster.Do.
	SetPacketFilter(cluster.PacketFilter) error
}

const errNoBusDebugger = "ERR Debug option only available for cluster mode enabled setup!"

// debugClusterLink is DEBUG CLUSTERLINK KILL <to|from|all> <node-id>. Each bus
// connection carries both directions, so killing one direction kills both.
func debugClusterLink(c *core.Ctx) {
	bus, ok := c.Env.Cluster.(BusDebugger)
	direction, id := c.Args[3], resp.Quoted(c.Args[4])
	switch {
	case !core.EqualFold(c.Args[2], "kill"):
		debugUnknown(c)
	case !ok:
		c.W.Error(errNoBusDebugger)
	case !c.Env.Cluster.View().Knows(id):
		c.W.Error("ERR Unknown node " + id)
	case !core.EqualFold(direction, "to") && !core.EqualFold(direction, "from") && !core.EqualFold(direction, "all"):
		c.W.Error("ERR Unknown direction " + resp.Quoted(direction))
	default:
		bus.KillLinks(id)
		c.W.OK()
	}
}

// debugPacketFilter is DEBUG DROP-CLUSTER-PACKET-FILTER <packet-type>.
func debugPacketFilter(c *core.Ctx) {
	packetType, ok := core.IntArg(c, c.Args[2])
	if !ok {
		return
	}
	if c.Env.Cluster == nil { // Redis accepts it too: there are no packets to drop
		c.W.OK()
		return
	}
	bus, ok := c.Env.Cluster.(BusDebugger)
	if !ok {
		c.W.Error(errNoBusDebugger)
		return
	}
	if err := bus.SetPacketFilter(cluster.NewPacketFilter(packetType)); err != nil {
		c.W.Error(err.Error())
		return
	}
	c.W.OK()
}
