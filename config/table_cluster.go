package config

// clusterTable: the cluster bus, failure detection, announced endpoints.
var clusterTable = []row{
	yesNo("cluster-enabled", false).fixed(),
	text("cluster-config-file", "nodes.conf").fixed(),
	integer("cluster-databases", 1, 1, maxInt32).fixed(),
	integer("cluster-pinned-from", 0, 0, maxInt32).fixed(),
	integer("cluster-node-timeout", 15000, 0, maxInt64).shared(), // milliseconds
	integer("cluster-ping-interval", 0, 0, maxInt64).flag(hidden).without("the heartbeat interval is derived from cluster-node-timeout").shared(),
	integer("cluster-port", 0, 0, 65535).fixed(),
	memory64("cluster-link-sendbuf-limit", 0).local(),
	yesNo("cluster-require-full-coverage", true).shared(),
	yesNo("cluster-allow-reads-when-down", false).shared(),
	yesNo("cluster-allow-pubsubshard-when-down", true).shared(),
	choice("cluster-durability", "async", "async", "sync").shared(),
	integer("cluster-min-in-sync-replicas", 0, 0, 31).shared(),
	integer("cluster-voters", 0, 0, maxInt32).fixed().checked(voterCount),
	yesNo("cluster-witness", false).fixed(),
	choice("cluster-autopilot", "no", "no", "yes", "join", "observe").fixed(),
	integer("cluster-shards", 0, 0, 16384).fixed(),
	integer("cluster-replicas", 1, 0, 31).fixed(),
	choice("cluster-balance", "slots", "slots", "memory", "load").fixed(),
	yesNo("cluster-accept-data-loss", false).fixed(),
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
	special("cluster-listener", listenerCodec{}, Value{}).flag(manyWords | adds).fixed(),
	// For a node without a nodes.conf: whom it meets, as host:port, and which shard it joins.
	optional("cluster-seeds").fixed(),
	optional("cluster-shard-name").fixed().checked(nodeName),
	optional("availability-zone").checked(zoneName).local(),
	yesNo("auto-failover-on-shutdown", true).shared(),   // as in Valkey 9, where it is off by default
	yesNo("cluster-slot-stats-enabled", false).shared(), // as in Redis 8.2 and Valkey 8.0
	yesNo("cluster-shared-users", false).shared(),
	yesNo("cluster-shared-functions", false).shared(),
	// This project's own: they authenticate and encrypt the bus.
	optional("cluster-secret").flag(sensitive).local(),
	optional("cluster-secret-alternate").flag(sensitive).local(),
	yesNo("cluster-secret-optional", false).local(),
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
