package cluster

import (
	"clusternode/cluster"
	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/resp"
	"clusternode/slots"
)

func clusterInfo(c *core.Ctx) {
	c.W.Verbatim("txt", string(c.Env.Cluster.View().AppendInfo(nil, c.Env.Cluster.LinkStats())))
}

// entrance is how the client has come: it is told the endpoints that suit it.
func entrance(c *core.Ctx) cluster.Entrance {
	return cluster.Entrance{TLS: c.C.Has(core.ClientTLS), Listener: c.C.Listener, IPv6: c.C.Has(core.ClientIPv6)}
}

// slotMap returns the view from which the client learns who has the slots.
func slotMap(c *core.Ctx) *cluster.View {
	if c.Env.Departure != nil {
		return c.Env.Departure.SlotMap(c)
	}
	return c.Env.Cluster.View()
}

func clusterNodes(c *core.Ctx) {
	c.W.Verbatim("txt", string(slotMap(c).AppendNodes(nil, entrance(c))))
}

func clusterReplicas(c *core.Ctx) {
	lines, err := c.Env.Cluster.View().Replicas(resp.Quoted(c.Args[2]), entrance(c))
	if err != nil {
		c.W.Error(err.Error())
		return
	}
	c.W.Strings(lines)
}

func clusterKeySlot(c *core.Ctx) { c.W.Int(int64(slots.Of(c.Args[2]))) }

func clusterSlots(c *core.Ctx) {
	list := slotMap(c).Slots(entrance(c))
	c.W.Array(len(list))
	for i := range list {
		e := &list[i]
		c.W.Array(2 + len(e.Nodes))
		c.W.Int(int64(e.First))
		c.W.Int(int64(e.Last))
		for j := range e.Nodes {
			slotNode(c, &e.Nodes[j])
		}
	}
}

func slotNode(c *core.Ctx, n *cluster.SlotNode) {
	c.W.Array(4)
	endpoint(c, n.Host, n.Null)
	c.W.Int(int64(n.Port))
	c.W.BulkString(n.ID)
	c.W.Map(len(n.Meta) / 2)
	for _, s := range n.Meta {
		c.W.BulkString(s)
	}
}

func endpoint(c *core.Ctx, host string, null bool) {
	if null {
		c.W.Null()
		return
	}
	c.W.BulkString(host)
}

func clusterShards(c *core.Ctx) {
	list := slotMap(c).Shards(entrance(c))
	c.W.Array(len(list))
	for i := range list {
		s := &list[i]
		c.W.Map(2)
		c.W.BulkString("slots")
		c.W.Array(2 * len(s.Slots))
		for _, r := range s.Slots {
			c.W.Int(int64(r.First))
			c.W.Int(int64(r.Last))
		}
		c.W.BulkString("nodes")
		c.W.Array(len(s.Nodes))
		for j := range s.Nodes {
			shardNode(c, &s.Nodes[j])
		}
	}
}

func shardNode(c *core.Ctx, n *cluster.ShardNode) {
	fields := 6
	for _, more := range []bool{n.Port != 0, n.TLSPort != 0, n.Hostname != "", n.Zone != ""} {
		if more {
			fields++
		}
	}
	c.W.Map(fields)
	writeTextField(c, "id", n.ID)
	if n.Port != 0 {
		writeNumberField(c, "port", int64(n.Port))
	}
	if n.TLSPort != 0 {
		writeNumberField(c, "tls-port", int64(n.TLSPort))
	}
	writeTextField(c, "ip", n.IP)
	c.W.BulkString("endpoint")
	c.W.BulkString(n.Endpoint) // empty if unknown, where CLUSTER SLOTS has null
	if n.Hostname != "" {
		writeTextField(c, "hostname", n.Hostname)
	}
	writeTextField(c, "role", n.Role)
	writeNumberField(c, "replication-offset", n.Offset)
	writeTextField(c, "health", n.Health)
	if n.Zone != "" {
		writeTextField(c, "availability-zone", n.Zone)
	}
}

func clusterLinks(c *core.Ctx) {
	list := c.Env.Cluster.Links()
	c.W.Array(len(list))
	for i := range list {
		l := &list[i]
		direction := "from"
		if l.Outbound {
			direction = "to"
		}
		c.W.Map(6)
		c.W.BulkString("direction")
		c.W.BulkString(direction)
		c.W.BulkString("node")
		c.W.BulkString(l.Node)
		c.W.BulkString("create-time")
		c.W.Int(l.CreateTime)
		c.W.BulkString("events")
		c.W.BulkString(l.Events)
		c.W.BulkString("send-buffer-allocated")
		c.W.Int(l.SendBufAllocated)
		c.W.BulkString("send-buffer-used")
		c.W.Int(l.SendBufUsed)
	}
}

func clusterCountKeys(c *core.Ctx) {
	n, ok := core.IntArg(c, c.Args[2])
	switch {
	case !ok:
	case n < 0 || n >= slots.Count:
		c.W.Error("ERR Invalid slot")
	default:
		c.W.Int(int64(c.KS.CountShownIn(c.C.DB, slots.Slot(n)))) // a counter that anybody may read
	}
}

func clusterGetKeys(c *core.Ctx) {
	n, ok := core.IntArg(c, c.Args[2])
	if !ok {
		return
	}
	limit, ok := core.IntArg(c, c.Args[3])
	switch {
	case !ok:
		return
	case n < 0 || n >= slots.Count || limit < 0:
		c.W.Error("ERR Invalid slot or number of keys")
		return
	}
	// A source becomes a replica with its last slot. The tool that moved the slot must not try to MIGRATE these copies.
	if c.C.Has(core.ClientMigratedSlot) && c.Env.Cluster.View().IsReplica() {
		c.W.Array(0)
		return
	}
	s := slots.Slot(n)
	c.Locker.Lock(s)
	defer c.Locker.Unlock(s)
	limit = min(limit, int64(c.KS.CountShownIn(c.C.DB, s)))
	c.W.Array(int(limit))
	if limit == 0 {
		return
	}
	c.KS.Part(c.C.DB, s).Each(func(e keyspace.Entry) bool {
		c.W.Bulk(e.Key())
		limit--
		return limit > 0
	})
}

func clusterHelp(c *core.Ctx) {
	c.W.Help("CLUSTER", []string{
		"ACCEPTLOSS <node-id> [<node-id> ...]",
		"    Let this restarted master serve without nodes that may have newer data.",
		"ACCEPTROLLBACK",
		"    Let all nodes that were started from old copies of their directories continue.",
		"ADDSLOTS <slot> [<slot> ...]",
		"    Assign slots to current node.",
		"ADDSLOTSRANGE <start slot> <end slot> [<start slot> <end slot> ...]",
		"    Assign slots which are between <start-slot> and <end-slot> to current node.",
		"AUTOPILOT [STATUS|PAUSE|RESUME]",
		"    Return what the autopilot is doing, or pause or resume it.",
		"AUTOPILOT SCALE [SHARDS <n>] [REPLICAS <n>] [BALANCE <slots|memory|load>] [REMOVE <node> ...] [DRYRUN]",
		"    Change the goal of the autopilot. DRYRUN returns the steps and changes nothing.",
		"BUMPEPOCH",
		"    Advance the cluster config epoch.",
		"CANCELSLOTMIGRATIONS",
		"    Cancel the slot migrations that this node started with MIGRATESLOTS.",
		"COUNT-FAILURE-REPORTS <node-id>",
		"    Return number of failure reports for <node-id>.",
		"COUNTKEYSINSLOT <slot>",
		"    Return the number of keys in <slot>.",
		"DELSLOTS <slot> [<slot> ...]",
		"    Delete slots information from current node.",
		"DELSLOTSRANGE <start slot> <end slot> [<start slot> <end slot> ...]",
		"    Delete slots information which are between <start-slot> and <end-slot> from current node.",
		"DISMISS <directory>",
		"    End the warning about a set of retained files, and let it expire after a day.",
		"EVENTS [SINCE <unix-time-milliseconds>]",
		"    Return the recent failures, elections and migrations that this node has seen.",
		"    With @admin, also return who flushed or restored data, or changed the configuration.",
		"EVENTS SCOPE",
		"    Return 'all' if the user gets those changes too, and otherwise 'cluster'.",
		"EVENTS RESTORE <id> (STARTED|FINISHED|FAILED) <keys> [<option> ...]",
		"    Record that the user restores data. 'clusternode cluster restore' sends this.",
		"FAILOVER [FORCE|TAKEOVER]",
		"    Promote current replica node to being a master.",
		"FORGET <node-id>",
		"    Remove a node from the cluster.",
		"GETKEYSINSLOT <slot> <count>",
		"    Return key names stored by current node in a slot.",
		"GETSLOTMIGRATIONS",
		"    Return the status of running and recent slot migrations.",
		"FLUSHSLOT <slot> [ASYNC|SYNC]",
		"    Delete all keys in <slot>.",
		"FLUSHSLOTS",
		"    Delete current node own slots information.",
		"INFO",
		"    Return information about the cluster.",
		"KEYSAMPLE <cursor> [BYTES <n>] [KEYS <n>] [LARGEST <count>] [ABOVE <bytes>]",
		"    Iterate over the database, and return the memory of its keys by type, a sample",
		"    of about one key in <n> bytes and one in <n> keys, and the largest keys.",
		"KEYSLOT <key>",
		"    Return the hash slot for <key>.",
		"MEET <ip> <port> [<bus-port>]",
		"    Connect nodes into a working cluster.",
		"MIGRATESLOTS SLOTSRANGE <start slot> <end slot> [...] NODE <node-id> [SLOTSRANGE ...]",
		"    Migrate slots and their keys to other nodes. Each group migrates atomically.",
		"MIGRATION (IMPORT <start slot> <end slot> [...]|CANCEL (ID <task-id>|ALL)|STATUS (ID <task-id>|ALL))",
		"    Import slots and their keys atomically, cancel migrations, or return their status.",
		"MYID",
		"    Return the node id.",
		"MYSHARDID",
		"    Return the node's shard id.",
		"NODES",
		"    Return cluster configuration seen by node. Output format:",
		"    <id> <ip:port@bus-port[,hostname]> <flags> <master> <pings> <pongs> <epoch> <link> <slot> ...",
		"REPLICATE (<node-id>|NO ONE)",
		"    Configure current node as replica to <node-id>, or turn it into an empty master.",
		"RESET [HARD|SOFT]",
		"    Reset current node (default: soft).",
		"SET-CONFIG-EPOCH <epoch>",
		"    Set config epoch of current node.",
		"SETSLOT <slot> (IMPORTING <node-id>|MIGRATING <node-id>|STABLE|NODE <node-id>) [TIMEOUT <milliseconds>]",
		"    Set slot state.",
		"REPLICAS <node-id>",
		"    Return <node-id> replicas.",
		"SAVECONFIG",
		"    Force saving cluster configuration on disk.",
		"SLOT-STATS",
		"    Return an array of slot usage statistics for slots assigned to the current node.",
		"SLOTS",
		"    Return information about slots range mappings. Each range is made of:",
		"    start, end, master and replicas IP addresses, ports and ids",
		"SHARDS",
		"    Return information about slot range mappings and the nodes associated with them.",
		"VOTERS [LIST|SET <0|3|5>|REMOVE <node-id>|FORCE]",
		"    Return the voters, set their number, or move the vote of a node. FORCE makes",
		"    current node the only voter after the loss of a majority, and can lose writes.",
		"REGION [LIST|SWITCH <name>|PLAN <name>|PROMOTE <name> [FORCE] [DRILL]|DETACH <name>|ATTACH <name>|OFF]",
		"    Return the regions, or move the primaries to one. PROMOTE replaces a lost region",
		"    with that of the current node, and loses writes. PLAN returns what it would do.",
		"    DRILL is for copies of the standbys, which must not take over the archive.",
		"CONFIG (GET <pattern> ...|SET <directive> <value> ...|UNSET <directive> ...)",
		"    Return, change or remove the settings that all nodes share.",
		"SHARED (STATUS|DUMP|RESTORE <payload>|RECOVER|ADOPT <username> ...)",
		"    Describe, serialize or replace the shared settings, users and libraries. RECOVER",
		"    returns to those of current node if no node has the latest. ADOPT shares local users.",
		"TENANT ADD <name> [SHARDED] [PASSWORD <password>] [<setting> <value> ...]",
		"    Create a tenant. Without PASSWORD, the reply has a generated one.",
		"TENANT (LIST|SET <name> <setting> <value> ...|REMOVE <name> DELETE-KEYS|DISABLE)",
		"    Return, change or remove tenants. DISABLE allows older releases again.",
		"TENANT (GETFUNCTIONS <name>|SETFUNCTIONS <name> [<code> ...])",
		"    Return or replace all function libraries of a tenant.",
		"TENANT (ROTATE <name> [PASSWORD <password>]|RETIRE <name>|LOCK <name>)",
		"    Add a password to a tenant, remove all but its newest one, or remove all.",
		"PROBE <node-id>",
		"    Check that this node can connect to the addresses that another node announces.",
		"LINKS",
		"    Return information about all network links between this node and its peers.",
		"    Output format is an array where each array element is a map containing attributes of a link",
	})
}

// prober is a Cluster that can connect to other nodes.
type prober interface {
	Probe(id string, secure bool) error
}

func clusterProbe(c *core.Ctx) {
	id := string(c.Args[2])
	bus, ok := c.Env.Cluster.(prober)
	switch v := c.Env.Cluster.View(); {
	case !ok:
		c.W.Error("ERR This node has no cluster bus")
	case !v.Knows(id):
		c.W.Error("ERR Unknown node " + resp.Quoted(c.Args[2]))
	case id == v.MyID():
		c.W.Error("ERR A node cannot probe itself: send the command to another node")
	default:
		secure := c.Env.Config.Get("tls-replication")[0].Value == "yes"
		if err := bus.Probe(id, secure); err != nil {
			c.W.Error(err.Error())
			return
		}
		c.W.OK()
	}
}

// writeTextField writes one field of a map reply.
func writeTextField(c *core.Ctx, name, value string) {
	c.W.BulkString(name)
	c.W.BulkString(value)
}

// writeNumberField writes one field of a map reply.
func writeNumberField(c *core.Ctx, name string, value int64) {
	c.W.BulkString(name)
	c.W.Int(value)
}
