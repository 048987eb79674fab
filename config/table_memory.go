package config

// Why the tuning of things that always happen has no meaning.
const (
	alwaysFreed   = "big values are always freed in the background"
	alwaysEvacuat = "incremental defragmentation is always enabled"
	noCron        = "background tasks do not share a single timer"
)

// memoryTable: limits, eviction, expiry, frees.
var memoryTable = []row{
	memory64("maxmemory", 0).shared(),
	choice("maxmemory-policy", "noeviction", "volatile-lru", "volatile-lfu", "volatile-random", "volatile-ttl",
		"allkeys-lru", "allkeys-lfu", "allkeys-random", "noeviction").shared(),
	integer("maxmemory-samples", 5, 1, maxInt32).shared(),
	integer("maxmemory-eviction-tenacity", 10, 0, 100).shared(),
	integer("lfu-log-factor", 10, 0, maxInt32).shared(),
	integer("lfu-decay-time", 1, 0, maxInt32).shared(),
	integer("active-expire-effort", 1, 1, 10).shared(),
	yesNo("import-mode", false).local().
		extension("Suspends expiration and eviction while a tool such as `cluster sync` writes to the node, as in Valkey. See [Import mode](../data/migrating.md#import-mode)."),
	yesNo("value-compression", false).shared().
		extension("Compresses idle values in memory, and any value before a key is evicted or a write refused. " +
			"See [Compression](../data/compression.md)."),
	yesNo("lazyfree-lazy-eviction", false).shared(),
	yesNo("lazyfree-lazy-expire", false).shared(),
	yesNo("lazyfree-lazy-server-del", false).shared(),
	yesNo("lazyfree-lazy-user-del", false).without(alwaysFreed).shared(),
	yesNo("lazyfree-lazy-user-flush", false).shared(),
	yesNo("activedefrag", false).without(alwaysEvacuat).shared(),
	integer("active-defrag-cycle-min", 1, 1, 99).without(alwaysEvacuat).shared(),
	integer("active-defrag-cycle-max", 25, 1, 99).without(alwaysEvacuat).shared(),
	integer("active-defrag-threshold-lower", 10, 0, 1000).without(alwaysEvacuat).shared(),
	integer("active-defrag-threshold-upper", 100, 0, 1000).without(alwaysEvacuat).shared(),
	integer("active-defrag-max-scan-fields", 1000, 1, maxInt64).without(alwaysEvacuat).shared(),
	memory("active-defrag-ignore-bytes", 100*mib, 1, maxInt64).without(alwaysEvacuat).shared(),
	yesNo("jemalloc-bg-thread", true).without("jemalloc is not used").shared(),
	yesNo("activerehashing", true).without("hash tables always grow incrementally").shared(),
	special("hz", intCodec{max: maxInt32, lowest: 1, highest: 500}, Value{num: 10}).shared(),
	yesNo("dynamic-hz", true).without(noCron).shared(),
}

// encodingTable: when the collections change their encoding.
var encodingTable = []row{
	integer("hash-max-listpack-entries", 512, 0, maxInt64).alias("hash-max-ziplist-entries").shared(),
	memory("hash-max-listpack-value", 64, 0, maxInt64).alias("hash-max-ziplist-value").shared(),
	integer("list-max-listpack-size", -2, minInt32, maxInt32).alias("list-max-ziplist-size").shared(),
	integer("list-compress-depth", 0, 0, maxInt32).shared(),
	integer("set-max-intset-entries", 512, 0, maxInt64).shared(),
	integer("set-max-listpack-entries", 128, 0, maxInt64).shared(),
	integer("set-max-listpack-value", 64, 0, maxInt64).shared(),
	integer("zset-max-listpack-entries", 128, 0, maxInt64).alias("zset-max-ziplist-entries").shared(),
	memory("zset-max-listpack-value", 64, 0, maxInt64).alias("zset-max-ziplist-value").shared(),
	memory("hll-sparse-max-bytes", 3000, 0, maxInt64).shared(),
	memory("stream-node-max-bytes", 4096, 0, maxInt64).shared(),
	integer("stream-node-max-entries", 100, 0, maxInt64).shared(),
	integer("stream-idmp-duration", 100, 1, 86400).shared().
		extension("For how many seconds a [stream](../develop/data-types.md#stream-features-of-redis-88) keeps the record of an idempotent XADD, as in Redis 8.8."),
	integer("stream-idmp-maxsize", 100, 1, 10000).shared().
		extension("How many such records a stream keeps for each producer."),
}
