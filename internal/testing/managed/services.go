package managed

// Services returns all services. The caller may change the result.
func Services() []Service {
	return []Service{
		elastiCache(), elastiCacheServerless(), memoryDB(),
		azureCache(), azureManagedRedis(),
		memorystore(), memorystoreCluster(),
		redisCloud(),
	}
}

// clusterWrites are the subcommands of CLUSTER that change the topology.
const clusterWrites = "addslots addslotsrange bumpepoch delslots delslotsrange failover flushslots forget meet replicate " +
	"reset saveconfig set-config-epoch setslot"

// elastiCache is node-based ElastiCache, from
// https://docs.aws.amazon.com/AmazonElastiCache/latest/dg/SupportedCommands.html, read in a copy of that page.
// The page spells ADDSLOTS and DELSLOTS without the final S, and does not list REPLCONF.
func elastiCache() Service {
	return Service{
		Name: "elasticache",
		Denied: names("bgrewriteaof bgsave config debug migrate psync replicaof save slaveof shutdown sync",
			sub("acl", "setuser load save deluser"),
			sub("cluster", "addslots addslotsrange bumpepoch delslots delslotsrange failover flushslots forget links meet setslot")),
		Standalone: true, Cluster: true, Notifications: true,
	}
}

// elastiCacheServerless adds the second list of the same page, without COMMANDLOG, which Redis 7.2 lacks.
// https://docs.aws.amazon.com/AmazonElastiCache/latest/dg/RedisConfiguration.html says that one virtual node owns all
// slots. That keyspace notifications are missing is known from a quotation of that page.
func elastiCacheServerless() Service {
	more := names("fcall fcall_ro function keys lastsave latency memory monitor move object pfdebug pfselftest",
		"psubscribe punsubscribe slowlog swapdb wait acl|log cluster|count-failure-reports pubsub|numpat script|kill",
		sub("client", "caching getredir id info kill list no-evict pause tracking trackinginfo unblock unpause"))
	return Service{
		Name:    "elasticache-serverless",
		Denied:  append(elastiCache().Denied, more...),
		Cluster: true, OneDatabase: true,
	}
}

// memoryDB is from https://docs.aws.amazon.com/memorydb/latest/devguide/restrictedcommands.html.
// Not confirmed: keyspace notifications.
func memoryDB() Service {
	return Service{
		Name: "memorydb",
		Denied: names("bgrewriteaof bgsave config debug migrate module psync replicaof save shutdown slaveof sync",
			sub("acl", "deluser load save setuser"), sub("cluster", "addslots delslots setslot")),
		Cluster: true, OneDatabase: true, Notifications: true,
	}
}

// azureCache is Azure Cache for Redis in the Basic, Standard and Premium tiers, from
// https://learn.microsoft.com/azure/azure-cache-for-redis/cache-configure, read in a copy of its source. The page
// blocks "cluster write commands" without naming them. The Basic tier has no keyspace notifications.
func azureCache() Service {
	return Service{
		Name: "azure-cache",
		Denied: names("acl bgrewriteaof bgsave config debug migrate psync replicaof replconf save shutdown slaveof sync",
			sub("cluster", clusterWrites)),
		Standalone: true, Cluster: true, Notifications: true,
	}
}

// azureManagedRedis is Azure Managed Redis, which runs Redis Enterprise, as do the Enterprise tiers of Azure Cache for
// Redis. Its page on configuration lists SELECT as blocked, and refers to the tables of redisCloud for the full list.
// Not confirmed: CONFIG and keyspace notifications. Both are withheld here, which is the harder case.
func azureManagedRedis() Service {
	s := redisCloud()
	s.Name = "azure-managed-redis"
	s.Denied = append(s.Denied, "config")
	s.Allowed = nil
	s.Notifications = false
	return s
}

// memorystore is Memorystore for Redis, from https://cloud.google.com/memorystore/docs/redis/product-constraints.
// The newer https://docs.cloud.google.com/memorystore/docs/redis/supported-commands offers some subcommands of CLIENT,
// including TRACKING but not PAUSE, from Redis 6 on. The older list is the harder case.
// Not confirmed: PSYNC, SYNC and SLAVEOF. The older list lacks them, and the newer page could be read only up to the
// letter L.
func memorystore() Service {
	return Service{
		Name: "memorystore",
		Denied: names("acl bgrewriteaof bgsave client cluster command config debug lastsave migrate monitor object",
			"shutdown replicaof save psync sync slaveof"),
		Standalone: true, Notifications: true,
	}
}

// memorystoreCluster is Memorystore for Redis Cluster and Memorystore for Valkey, from
// https://docs.cloud.google.com/memorystore/docs/cluster/supported-commands and
// https://docs.cloud.google.com/memorystore/docs/valkey/supported-commands. They list what is supported, and anything
// else gets NOPERM. Only Valkey can be standalone.
// Not confirmed: keyspace notifications, and the commands after the letter F, where the copies of the pages end. Those
// that replicate or administer a server are assumed to be withheld.
func memorystoreCluster() Service {
	return Service{
		Name: "memorystore-cluster",
		Denied: names("acl bgrewriteaof bgsave client command config debug failover",
			"lastsave migrate module psync replconf replicaof save shutdown slaveof sync",
			sub("cluster", clusterWrites+" myshardid")),
		Allowed: names("config|help",
			sub("client", "caching getname getredir help id info kill list reply setname tracking trackinginfo"),
			sub("command", "count docs getkeys getkeysandflags help info list")),
		Standalone: true, Cluster: true, Notifications: true,
	}
}

// redisCloud is from the tables for standard databases under
// https://redis.io/docs/latest/operate/rs/references/compatibility/commands/, without the commands that Redis 7.2 lacks.
// SELECT is accepted and does nothing, which is imitated by allowing only SELECT 0.
// An ACL cannot imitate the rest: CONFIG knows only a few directives, notify-keyspace-events among them. CLIENT TRACKING
// needs version 7.4 and RESP3, and has no REDIRECT. CLUSTER exists only with the OSS cluster API.
func redisCloud() Service {
	return Service{
		Name: "redis-cloud",
		Denied: names("asking bgrewriteaof bgsave debug failover lastsave migrate move pfdebug pfselftest psync readonly",
			"readwrite replconf replicaof reset restore-asking role save select shutdown slaveof substr swapdb sync wait",
			"config|resetstat script|debug",
			sub("acl", "deluser genpass load log save setuser"),
			sub("client", "getredir no-evict pause unpause"),
			sub("cluster", clusterWrites+" count-failure-reports countkeysinslot getkeysinslot links myid myshardid replicas slaves"),
			sub("latency", "doctor graph help history latest reset"),
			sub("memory", "doctor malloc-stats purge stats"),
			sub("module", "help load loadex unload")),
		Allowed:    []string{"select|0"},
		Standalone: true, Cluster: true, OneDatabase: true, Notifications: true,
	}
}
