package config

// clusterTable: the cluster bus, failure detection, announced endpoints.
var clusterTable = []row{
	yesNo("cluster-enabled", false).fixed(),
	text("cluster-config-file", "nodes.conf").fixed(),
	integer("cluster-databases", 1, 1, maxInt32).fixed(),
	integer("cluster-node-timeout", 15000, 0, maxInt64), // milliseconds
	integer("cluster-ping-interval", 0, 0, maxInt64).flag(hidden).without("the heartbeat interval is derived from cluster-node-timeout"),
	integer("cluster-port", 0, 0, 65535).fixed(),
	memory64("cluster-link-sendbuf-limit", 0),
	yesNo("cluster-require-full-coverage", true),
	yesNo("cluster-allow-reads-when-down", false),
	yesNo("cluster-allow-pubsubshard-when-down", true),
	choice("cluster-durability", "async", "async", "sync"),
	integer("cluster-min-in-sync-replicas", 0, 0, 31),
	integer("cluster-voters", 0, 0, maxInt32).fixed().checked(voterCount),
	yesNo("cluster-witness", false).fixed(),
	choice("cluster-autopilot", "no", "no", "yes", "join", "observe").fixed(),
	integer("cluster-shards", 0, 0, 16384).fixed(),
	integer("cluster-replicas", 1, 0, 31).fixed(),
	choice("cluster-balance", "slots", "slots", "memory", "load").fixed(),
	yesNo("cluster-accept-data-loss", false).fixed(),
	integer("cluster-migration-barrier", 1, 0, maxInt32),
	yesNo("cluster-allow-replica-migration", true),
	integer("cluster-replica-validity-factor", 10, 0, maxInt32).alias("cluster-slave-validity-factor"),
	yesNo("cluster-replica-no-failover", false).alias("cluster-slave-no-failover"),
	optional("cluster-announce-ip"),
	integer("cluster-announce-port", 0, 0, 65535),
	integer("cluster-announce-tls-port", 0, 0, 65535),
	integer("cluster-announce-bus-port", 0, 0, 65535),
	optional("cluster-announce-hostname").checked(hostname),
	optional("cluster-announce-human-nodename").checked(nodeName),
	choice("cluster-preferred-endpoint-type", "ip", "ip", "hostname", "unknown-endpoint"),
	special("cluster-listener", listenerCodec{}, Value{}).flag(manyWords | adds).fixed(),
	// For a node without a nodes.conf: whom it meets, as host:port, and which shard it joins.
	optional("cluster-seeds").fixed(),
	optional("cluster-shard-name").fixed().checked(nodeName),
	optional("availability-zone").checked(zoneName),
	yesNo("auto-failover-on-shutdown", true),   // as in Valkey 9, where it is off by default
	yesNo("cluster-slot-stats-enabled", false), // as in Redis 8.2 and Valkey 8.0
	// This project's own: they authenticate and encrypt the bus.
	optional("cluster-secret").flag(sensitive),
	optional("cluster-secret-alternate").flag(sensitive),
	yesNo("cluster-secret-optional", false),
}

func voterCount(v Value) error {
	if v.num != 0 && v.num != 3 && v.num != 5 {
		return wording("argument must be 0, 3 or 5")
	}
	return nil
}

// observeTable: what operators look at.
var observeTable = []row{
	integer("slowlog-log-slower-than", 10000, -1, maxInt64).alias("commandlog-execution-slower-than"), // microseconds
	integer("slowlog-max-len", 128, 0, maxInt64).alias("commandlog-slow-execution-max-len"),
	integer("latency-monitor-threshold", 0, 0, maxInt64), // milliseconds
	yesNo("latency-tracking", true),
	special("latency-tracking-info-percentiles", percentileCodec{}, Value{list: []string{"50", "99", "99.9"}}).
		flag(manyWords),
	special("notify-keyspace-events", notifyCodec{}, Value{}),
}
