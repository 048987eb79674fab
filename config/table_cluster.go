package config

// clusterTable: the cluster bus, failure detection, announced endpoints.
var clusterTable = []row{
	yesNo("cluster-enabled", false).fixed(),
	text("cluster-config-file", "nodes.conf").fixed(),
	integer("cluster-databases", 1, 1, maxInt32).fixed().
		extension("The number of databases in cluster mode, as in Valkey 9. Use the same value on every node."),
	integer("cluster-pinned-from", 0, 0, maxInt32).fixed().
		extension("The first pinned database. All keys of a pinned database belong to one slot. It must be below `cluster-databases` and equal on every node, and cannot change later. 0 pins none."),
	integer("cluster-node-timeout", 15000, 0, maxInt64).shared(), // milliseconds
	integer("cluster-ping-interval", 0, 0, maxInt64).flag(hidden).without("the heartbeat interval is derived from cluster-node-timeout").shared(),
	integer("cluster-port", 0, 0, 65535).fixed(),
	memory64("cluster-link-sendbuf-limit", 0).local(),
	yesNo("cluster-require-full-coverage", true).shared(),
	yesNo("cluster-allow-reads-when-down", false).shared(),
	yesNo("cluster-allow-pubsubshard-when-down", true).shared(),
	choice("cluster-durability", "auto", "auto", "async", "sync").shared().
		extension("With `sync`, a primary replies when its in-sync replicas have the write. " +
			"`auto` is the cluster's [stored mode](../data/durability.md#the-default-mode): `sync`, except in a cache."),
	integer("cluster-min-in-sync-replicas", 0, 0, 31).shared().
		extension("The replicas that each write needs. A shard with fewer in sync refuses writes with NOREPLICAS."),
	integer("cluster-voters", 0, 0, maxInt32).fixed().checked(voterCount).
		extension("With 3 or 5, that many fixed nodes vote instead of the primaries. It only starts the mode; CLUSTER VOTERS SET changes it. " +
			"With the autopilot, 5 means 3 while there are fewer than five nodes, or if only 3 can be spread."),
	yesNo("cluster-witness", false).fixed().
		extension("Makes the node a witness, which can vote but has no slots, replicas or keys."),
	choice("cluster-autopilot", "no", "no", "yes", "join", "observe", "once").local().
		extension("With `yes`, the nodes form, repair and resize their cluster. `join` never founds a cluster, `once` is like `yes` and rewrites itself to `join` when the cluster has formed, and `observe` only reports what it would do. A change from or to `no` needs a restart."),
	integer("cluster-shards", 0, 0, 16384).fixed().
		extension("The number of shards that the autopilot starts with. With 0, an existing cluster keeps its shards and replicas, and no new one is founded."),
	integer("cluster-replicas", 1, 0, 31).fixed().
		extension("The number of replicas per shard that the autopilot starts with, if `cluster-shards` is set. `clusternode cluster scale` changes both."),
	choice("cluster-balance", "slots", "slots", "memory", "load").fixed().
		extension("What the autopilot spreads evenly over the shards. `clusternode cluster scale --balance` changes it."),
	yesNo("cluster-accept-data-loss", false).fixed().
		extension("Lets the autopilot serve the slots of an asynchronous shard again, without keys, after it has lost every copy, and replace a lost majority of the voters. All nodes must set it."),
	integer("cluster-migration-barrier", 1, 0, maxInt32).shared(),
	yesNo("cluster-allow-replica-migration", true).shared(),
	integer("cluster-replica-validity-factor", 10, 0, maxInt32).alias("cluster-slave-validity-factor").shared(),
	yesNo("cluster-replica-no-failover", false).alias("cluster-slave-no-failover").local(),
	optional("cluster-announce-ip").local(),
	integer("cluster-announce-port", 0, 0, 65535).local(),
	integer("cluster-announce-tls-port", 0, 0, 65535).local(),
	integer("cluster-announce-bus-port", 0, 0, 65535).local(),
	optional("cluster-announce-hostname").checked(hostname).local(),
	optional("cluster-announce-human-nodename").checked(nodeName).local(),
	choice("cluster-preferred-endpoint-type", "ip", "ip", "hostname", "unknown-endpoint").shared(),
	special("cluster-listener", listenerCodec{}, Value{}).flag(manyWords | adds).fixed().
		extension("Opens another client port for clients that reach the nodes at other addresses. May be repeated; see [Docker](../start/docker.md#addresses)."),
	// For a node without a nodes.conf: whom it meets, as host:port, and which shard it joins.
	special("cluster-seeds", seedsCodec{textCodec{optional: true}}, Value{}).flag(manyWords).fixed().
		extension("Nodes to meet, as `host:port[@busport]`, separated by spaces or commas. The lines of one file add up. Used by a node that has no `nodes.conf` or has lost contact with its cluster."),
	optional("cluster-shard-name").fixed().checked(nodeName).
		extension("The shard that a node joins through `cluster-seeds`. Without a name, it joins the shard that it was in before it lost its `nodes.conf`, or else the one with the fewest working replicas."),
	optional("cluster-region").checked(clusterRegion).local().
		extension("The node's [region](../operate/regions.md). Nodes outside the active region are standbys."),
	optional("cluster-active-region").checked(clusterRegion).fixed().
		extension("The region that is active at first. It only starts the mode, with fixed voters; `clusternode cluster region HOST:PORT switch` changes it."),
	optional("availability-zone").checked(zoneName).local().
		extension("The node's [availability zone](../operate/cluster.md#availability-zones), as in Valkey."),
	yesNo("auto-failover-on-shutdown", true).shared().
		extension("A cluster primary fails over to a replica before it shuts down. Valkey 9 has this directive too, but disables it by default."),
	yesNo("cluster-slot-stats-enabled", false).shared().
		extension("Collects per-slot usage for CLUSTER SLOT-STATS, as in Redis 8.2 and Valkey 8.0."),
	yesNo("cluster-shared-users", false).shared().
		extension("With `yes`, ACL SETUSER and ACL DELUSER apply to the whole cluster. CONFIG SET changes it on all nodes. In a file, it turns sharing on unless the cluster has a value."),
	yesNo("cluster-shared-functions", false).shared().
		extension("The same for FUNCTION LOAD, DELETE, FLUSH and RESTORE."),
	// This project's own: they authenticate and encrypt the bus.
	optional("cluster-secret").flag(sensitive).local().
		extension("Authenticates and encrypts the cluster bus. All nodes of a cluster need the same value."),
	optional("cluster-secret-alternate").flag(sensitive).local().
		extension("A second secret that is accepted from other nodes while `cluster-secret` is rotated."),
	yesNo("cluster-secret-optional", false).local().
		extension("Also accepts nodes without a secret, while a running cluster adopts or drops `cluster-secret`."),
}

func voterCount(v Value) error {
	if v.num != 0 && v.num != 3 && v.num != 5 {
		return wording("argument must be 0, 3 or 5")
	}
	return nil
}

// observeTable: what operators look at.
var observeTable = []row{
	integer("slowlog-log-slower-than", 10000, -1, maxInt64).alias("commandlog-execution-slower-than").shared(), // microseconds
	integer("slowlog-max-len", 128, 0, maxInt64).alias("commandlog-slow-execution-max-len").shared(),
	integer("latency-monitor-threshold", 0, 0, maxInt64).shared(), // milliseconds
	yesNo("latency-tracking", true).shared(),
	special("latency-tracking-info-percentiles", percentileCodec{}, Value{list: []string{"50", "99", "99.9"}}).
		flag(manyWords).shared(),
	special("notify-keyspace-events", notifyCodec{}, Value{}).shared(),
}
