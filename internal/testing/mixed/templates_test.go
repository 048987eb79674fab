//go:build integration && !race

package mixed

// excluded are the commands that are never sent, by reason.
var excluded = map[string][]string{
	"ends the process":                   {"shutdown"},
	"changes which node is the primary":  {"replicaof", "slaveof", "failover"},
	"is sent only by other nodes":        {"sync", "psync", "cluster|syncslots", "vloadchunk"},
	"takes away the slots or the member": {"cluster|delslots", "cluster|delslotsrange", "cluster|flushslots", "cluster|reset"},
	"needs another cluster node":         {"cluster|meet"},
	"needs fixed voters":                 {"cluster|tenant"},
}

// family is a group of templates in the syntax of package difftest. Lower-case words are
// placeholders (see generator.word), and a semicolon separates commands that are sent together.
type family struct {
	weight    int
	kind      string // the keys that "key" prefers; "": any
	modal     bool   // replies may be missing or added, or the connection may close
	heavy     bool   // slow, so light rounds leave it out
	templates []string
}

var families = []family{
	{weight: 120, kind: "string", templates: []string{
		"SET key value [NX | XX] [GET] [EX seconds | PX millis | EXAT at | PXAT atmillis | KEEPTTL]", "SET key value",
		"SET key value (IFEQ | IFNE) value [GET] [PX millis]", "GET key", "GET key ; GET key", "GETDEL key", "GETSET key value",
		"GETEX key [EX seconds | PX millis | PXAT atmillis | PERSIST]", "SETEX key seconds value", "PSETEX key millis value",
		"SETNX key value", "APPEND key value", "SETRANGE key count value", "GETRANGE key index index", "SUBSTR key index index",
		"STRLEN key", "MGET key...", "MSET (key value)...", "MSETNX (key value)...", "LCS key key [LEN | IDX]", "DIGEST key",
		"MSETEX 2 key value key value [NX | XX] [PX millis | KEEPTTL]", "DELEX key [(IFEQ | IFNE) value]", "DELIFEQ key value",
		"SETBIT key offset (0 | 1)", "GETBIT key offset", "BITCOUNT key [index index]", "BITPOS key (0 | 1) [index]",
		"BITOP (AND | OR | XOR | DIFF | DIFF1 | ANDOR | ONE) key key key", "BITOP NOT key key", "BITFIELD_RO key GET 'u8' offset",
		"BITFIELD key [OVERFLOW (WRAP | SAT | FAIL)] (GET 'u8' offset | SET 'i5' offset index | INCRBY 'u2' offset index)...",
	}},
	{weight: 25, kind: "number", templates: []string{
		"INCR key", "DECR key", "INCRBY key index", "DECRBY key index", "INCRBYFLOAT key score", "SET key index [PX millis]",
		"INCREX key [BYINT index | BYFLOAT score] [PX millis | PERSIST]",
	}},
	{weight: 80, kind: "hash", templates: []string{
		"HSET key (member value)...", "HSET key (member index)...", "HMSET key member value", "HSETNX key member value", "HGET key member",
		"HMGET key member...", "HDEL key member...", "HEXISTS key member", "HLEN key", "HSTRLEN key member", "HGETALL key", "HKEYS key",
		"HVALS key", "HINCRBY key member index", "HINCRBYFLOAT key member score", "HRANDFIELD key [index [WITHVALUES]]", "HSCAN key 0 [NOVALUES]",
		"HEXPIRE key seconds [NX | XX | GT | LT] fields", "HPEXPIRE key millis [NX | XX | GT | LT] fields", "HEXPIREAT key at fields",
		"HPEXPIREAT key atmillis [GT | LT] fields", "HTTL key fields", "HPTTL key fields", "HEXPIRETIME key fields", "HPEXPIRETIME key fields",
		"HPERSIST key fields", "HGETDEL key fields", "HGETEX key [PX millis | PXAT atmillis | PERSIST] fields",
		"HSETEX key [FNX | FXX] [PX millis | PXAT atmillis | KEEPTTL] FIELDS 2 member value member index",
	}},
	{weight: 70, kind: "list", templates: []string{
		"RPUSH key value...", "LPUSH key index...", "RPUSH key index...", "LPUSHX key value", "RPUSHX key index", "LPOP key [count]", "RPOP key [count]",
		"LMPOP 2 key key side [COUNT count]", "LLEN key", "LRANGE key index index", "LINDEX key index", "LSET key (0 | -1) value",
		"LINSERT key (BEFORE | AFTER) index value", "LREM key index index", "LTRIM key (0 | 1) index", "LPOS key index",
		"RPUSH key lines", "LSET key index value", "LREM key index value",
		"LMOVE key key side side", "RPOPLPUSH key key", "BLPOP key... timeout", "BRPOP key... timeout", "BRPOPLPUSH key key timeout",
		"BLMOVE key key side side timeout", "BLMPOP timeout 2 key key side [COUNT count]",
		"SORT key ALPHA [DESC] [LIMIT 0 count] [STORE key]", "SORT_RO key ALPHA", "SORT key BY 'nosort' [STORE key]",
		"SORT key ALPHA BY '{a}string*' GET '{b}number*' LIMIT 0 count [STORE key]", "SORT key BY 'nosort' GET '{a}hash*->m0' STORE key",
	}},
	{weight: 50, kind: "set", templates: []string{
		"SADD key member...", "SADD key index...", "SADD key member value", "SREM key member...", "SCARD key", "SISMEMBER key member", "SMISMEMBER key member...",
		"SMEMBERS key", "SMOVE key key member", "SPOP key [count]", "SRANDMEMBER key [index]", "SSCAN key 0", "SDIFF key...", "SINTER key...",
		"SUNION key...", "SDIFFSTORE key key...", "SINTERSTORE key key...", "SUNIONSTORE key key...", "SINTERCARD 2 key key",
		"SORT key (ALPHA | BY 'nosort' | BY 'missing*' [ALPHA]) [LIMIT 0 count] STORE listkey",
	}},
	{weight: 70, kind: "zset", templates: []string{
		"ZADD key [NX | XX | GT | LT] [CH] (score member)...", "ZADD key (score member)...", "ZADD key score value", "ZADD key INCR score member", "ZINCRBY key score member",
		"ZCARD key", "ZCOUNT key score score", "ZLEXCOUNT key - +", "ZSCORE key member", "ZMSCORE key member...", "ZRANK key member",
		"ZREVRANK key member", "ZRANGE key index index [REV] [WITHSCORES]", "ZREVRANGE key index index", "ZRANGEBYSCORE key score score",
		"ZREVRANGEBYSCORE key score score", "ZRANGEBYLEX key - +", "ZREVRANGEBYLEX key + -", "ZRANGESTORE key key index index",
		"ZREM key member...", "ZREMRANGEBYRANK key index index", "ZREMRANGEBYSCORE key score score", "ZREMRANGEBYLEX key (- | lexbound) lexbound",
		"ZRANGESTORE key key lexbound + BYLEX", "ZPOPMIN key [count]", "ZPOPMAX key [count]", "ZMPOP 2 key key (MIN | MAX) [COUNT count]", "BZPOPMIN key... timeout",
		"BZPOPMAX key... timeout", "BZMPOP timeout 2 key key (MIN | MAX)", "ZRANDMEMBER key [index]", "ZSCAN key 0", "ZDIFF 2 key key",
		"ZINTER 2 key key", "ZUNION 2 key key", "ZINTERCARD 2 key key", "ZDIFFSTORE key 2 key key",
		"ZINTERSTORE key 2 key (key | setkey) [WEIGHTS score score] [AGGREGATE (SUM | MIN | MAX | COUNT)]",
		"ZUNIONSTORE key 3 key key (key | setkey) [WEIGHTS score score score] [AGGREGATE (SUM | MIN | MAX | COUNT)]",
	}},
	{weight: 20, kind: "geo", templates: []string{
		"GEOADD key [NX | XX] (place member)...", "GEOADD key (place member)...", "GEODIST key member member", "GEOHASH key member", "GEOPOS key member",
		"GEORADIUS key place 300 KM [COUNT count [ANY]] [STORE key | STOREDIST zsetkey]", "GEORADIUS_RO key place 300 KM",
		"GEORADIUSBYMEMBER key member 300 KM [STORE key]", "GEORADIUSBYMEMBER_RO key member 300 KM", "GEOSEARCH key FROMLONLAT place BYBOX 400 400 KM",
		"GEOSEARCHSTORE key key FROMLONLAT place BYRADIUS 300 KM [COUNT count [ANY]]", "GEOSEARCHSTORE key key BYPOLYGON 3 place place place",
	}},
	{weight: 20, kind: "hll", templates: []string{
		"PFADD key [value...]", "PFADD key offset...", "PFCOUNT key", "PFCOUNT key...", "PFMERGE key [key...]", "PFDEBUG (GETREG | TODENSE | ENCODING) key",
	}},
	{weight: 150, kind: "stream", templates: []string{
		"XADD key id member value", "XADD key id member index", "XADD key id member index ; XADD key id member index",
		"XADD key [NOMKSTREAM] [KEEPREF | DELREF | ACKED] (MAXLEN ['~'] count | MINID ['~'] oldid) id member index",
		"XADD timedkey (IDMP member member | IDMPAUTO member) MAXLEN 20 * member index", "XCFGSET (key | timedkey) IDMP-MAXSIZE count", "XIDMPRECORD key member member oldid",
		"XLEN key", "XRANGE key - + [COUNT count]", "XREVRANGE key + -", "XDEL key oldid...", "XDELEX key [KEEPREF | DELREF | ACKED] IDS 2 oldid oldid",
		"XTRIM key (MAXLEN ['~'] count | MINID ['~'] oldid) [KEEPREF | DELREF | ACKED]", "XSETID key oldid [ENTRIESADDED offset] [MAXDELETEDID oldid]",
		"XREAD [COUNT count] [BLOCK count] STREAMS (key (oldid | $ | +) | key key oldid $)",
		"XGROUP CREATE key group (0 | $ | oldid) MKSTREAM [ENTRIESREAD count]", "XGROUP CREATE key group 0 MKSTREAM", "XGROUP CREATE key group 0 MKSTREAM",
		"XGROUP SETID key group (0 | $ | oldid) [ENTRIESREAD count]", "XGROUP DESTROY key group", "XGROUP CREATECONSUMER key group member",
		"XGROUP DELCONSUMER key group member", "XREADGROUP GROUP group member [COUNT count] [BLOCK count] [NOACK] STREAMS key >",
		"XREADGROUP GROUP group member [COUNT count] STREAMS key (> | 0 | oldid)", "XREADGROUP GROUP group member [BLOCK count] STREAMS key key > (> | 0)",
		"XREADGROUP GROUP group member CLAIM (0 | count) [BLOCK count] [NOACK] STREAMS key >", "XACK key group oldid...",
		"XACKDEL key group [KEEPREF | DELREF | ACKED] IDS 2 oldid oldid", "XNACK key group (SILENT | FAIL | FATAL) IDS 2 oldid oldid [FORCE]",
		"XPENDING key group [- + count]", "XCLAIM key group member (0 | count) oldid... [FORCE] [JUSTID] [IDLE count] [RETRYCOUNT count] [LASTID oldid]",
		"XAUTOCLAIM key group member (0 | count | seconds) (0 | oldid) [COUNT count] [JUSTID]",
		"XINFO STREAM key [FULL]", "XINFO GROUPS key", "XINFO CONSUMERS key group",
	}},
	{weight: 20, kind: "array", templates: []string{
		"ARSET key offset value...", "ARMSET key (count index)...", "ARINSERT key member...", "ARRING key count value...", "ARSEEK key count",
		"ARDEL key count...", "ARDELRANGE key count offset", "ARGET key count", "ARMGET key count...", "ARGETRANGE key count count",
		"ARSCAN key count offset [LIMIT count]", "ARLASTITEMS key count [REV]", "ARCOUNT key", "ARLEN key", "ARNEXT key", "ARINFO key [FULL]",
		"AROP key count offset (SUM | MIN | XOR | USED)", "ARGREP key - + (EXACT | MATCH | GLOB | RE) member [NOCASE] [WITHVALUES]",
	}},
	{weight: 15, kind: "vectors", templates: []string{
		"VADD key VALUES 2 count offset member [SETATTR value]", "VREM key member", "VSETATTR key member value",
		"VSIM key VALUES 2 count 1 [WITHSCORES] [FILTER value]", "VCARD key", "VDIM key", "VINFO key", "VEMB key member [RAW]",
		"VGETATTR key member", "VLINKS key member", "VISMEMBER key member", "VRANDMEMBER key [count]", "VRANGE key '-' '+' [count]",
	}},
	{weight: 15, kind: "bloom", templates: []string{
		"BF.RESERVE key 0.01 count [EXPANSION 2 | NONSCALING]", "BF.ADD key value", "BF.MADD key member...", "BF.EXISTS key member",
		"BF.INSERT key [CAPACITY count] [ERROR 0.001] [NOCREATE | NONSCALING] ITEMS member...", "BF.MEXISTS key member...", "BF.CARD key",
		"BF.INFO key [CAPACITY | ITEMS]", "BF.DEBUG key", "BF.SCANDUMP key count", "BF.LOADCHUNK key offset member",
	}},
	{weight: 15, kind: "cuckoo", templates: []string{
		"CF.RESERVE key 8 [BUCKETSIZE count] [EXPANSION 0]", "CF.ADD key value", "CF.ADDNX key member", "CF.DEL key member", "CF.COMPACT key",
		"CF.INSERT key [CAPACITY 4] ITEMS member...", "CF.INSERTNX key [NOCREATE] ITEMS member...", "CF.EXISTS key member", "CF.COUNT key member",
		"CF.MEXISTS key member...", "CF.INFO key", "CF.DEBUG key", "CF.SCANDUMP key count", "CF.LOADCHUNK key offset member",
	}},
	{weight: 10, kind: "cms", templates: []string{
		"CMS.INITBYDIM key 20 2", "CMS.INITBYPROB key 0.1 0.25", "CMS.INCRBY key member count", "CMS.QUERY key member...", "CMS.INFO key",
		"CMS.MERGE key 2 key twin [WEIGHTS 1 count]",
	}},
	{weight: 10, kind: "topk", templates: []string{
		"TOPK.RESERVE key 3 [2 2 0.9]", "TOPK.ADD key value member...", "TOPK.INCRBY key member count member count", "TOPK.QUERY key member...",
		"TOPK.COUNT key member...", "TOPK.LIST key [WITHCOUNT]", "TOPK.INFO key",
	}},
	{weight: 8, kind: "suggest", templates: []string{
		"FT.SUGADD key member count [INCR] [PAYLOAD value]", "FT.SUGGET key member [FUZZY] [WITHSCORES] [WITHPAYLOADS] [MAX 2]",
		"FT.SUGDEL key member", "FT.SUGLEN key",
	}},
	{weight: 40, kind: "timeseries", templates: []string{
		"TS.CREATE key [RETENTION offset] [CHUNK_SIZE 48] [UNCOMPRESSED] [DUPLICATE_POLICY (LAST | SUM)] [LABELS L member]",
		"TS.ALTER key [RETENTION offset] [IGNORE offset count] [LABELS L member]", "TS.ADD key offset (score | NAN) [ON_DUPLICATE MAX]",
		"TS.ADD key (offset | *) score", "TS.MADD (key offset score)...", "TS.INCRBY key score [TIMESTAMP offset]", "TS.DECRBY key score TIMESTAMP offset",
		"TS.DEL key offset (offset | +)", "TS.CREATERULE key twin AGGREGATION (AVG | TWA | LAST) (1 | 100) [count]", "TS.DELETERULE key twin",
		"TS.INFO key [DEBUG]", "TS.GET key [LATEST]", "TS.RANGE key - + [LATEST] [AGGREGATION MAX 100]", "TS.REVRANGE key - + [LATEST] COUNT count",
		"TS.MGET [LATEST] FILTER 'L=m0'", "TS.MRANGE - + [LATEST] FILTER 'L=m1'", "TS.MREVRANGE - + FILTER 'L=m2'", "TS.QUERYINDEX 'L=m0'",
	}},
	{weight: 15, kind: "tdigest", templates: []string{
		"TDIGEST.CREATE key [COMPRESSION count]", "TDIGEST.ADD key offset...", "TDIGEST.MERGE key 1 twin [OVERRIDE]", "TDIGEST.RESET key",
		"TDIGEST.MIN key", "TDIGEST.MAX key", "TDIGEST.QUANTILE key 0.5", "TDIGEST.CDF key offset", "TDIGEST.RANK key offset", "TDIGEST.INFO key",
		"TDIGEST.REVRANK key offset", "TDIGEST.BYRANK key count", "TDIGEST.BYREVRANK key count", "TDIGEST.TRIMMED_MEAN key 0.1 0.9",
	}},
	{weight: 60, templates: []string{
		"DEL key", "UNLINK key", "EXISTS key...", "TOUCH key...", "TYPE key", "RENAME key twin", "RENAMENX key twin", "COPY key twin [DB db] [REPLACE]",
		"MOVE key db", "EXPIRE key seconds [NX | XX | GT | LT]", "PEXPIRE key millis [NX | XX | GT | LT]", "EXPIREAT key at", "PEXPIREAT key atmillis",
		"TTL key", "PTTL key", "EXPIRETIME key", "PEXPIRETIME key", "PERSIST key", "DUMP key", "KEYS *", "SCAN 0 [COUNT count]", "RANDOMKEY", "DBSIZE",
		"RESTORE stringkey (0 | millis) payload [REPLACE]", "RESTORE-ASKING stringkey atmillis payload ABSTTL REPLACE", "EVAL copyscript 2 key twin (0 | millis)",
		"EVAL scratchscript 1 key (1 | 1000 | 40000)",
		"OBJECT ENCODING key", "OBJECT FREQ key", "OBJECT IDLETIME key", "OBJECT REFCOUNT key", "MEMORY USAGE key", "WATCH key...", "UNWATCH",
		"SELECT (0 | 0 | 0 | db)", "MIGRATE 127.0.0.1 sinkport key 0 60000 [COPY] REPLACE",
	}},
	// Slow commands, and values that make other commands slow.
	{weight: 25, kind: "large", heavy: true, templates: []string{
		"EVAL slowscript 1 key", "EVAL slowscript 1 key", "EVAL_RO slowscript 1 key", "FCALL 'slow' 1 key", "FCALL_RO 'slow' 1 key", "EVALSHA slowsha 1 key", "EVALSHA_RO slowsha 1 key",
		"SORT key LIMIT 0 1", "SORT key LIMIT 0 1 STORE listkey", "RPUSH key many ; LTRIM key 0 9999",
	}},
	{weight: 3, heavy: true, templates: []string{
		"SET stringkey huge", "SADD setkey many", "ZADD zsetkey many", "HSET hashkey many", "PFADD hllkey many", "RPUSH listkey huge", "MSET stringkey huge stringkey value",
	}},
	// Commands under the global lock.
	{weight: 40, heavy: true, templates: []string{
		"MULTI ; INFO KEYSPACE ; EXEC", "MULTI ; GET stringkey ; CLIENT LIST ; EXEC", "MULTI ; CONFIG SET 'hz' (10 | 100) ; DBSIZE ; EXEC", "MULTI ; DEL key ; DISCARD",
		"CONFIG RESETSTAT", "DEBUG SLEEP 0", "FUNCTION LOAD REPLACE library", "FUNCTION LOAD REPLACE otherlibrary",
	}},
	{weight: 2, heavy: true, templates: []string{
		"FLUSHDB [ASYNC]", "FLUSHALL [ASYNC]", "SWAPDB db db", "CLUSTER FLUSHSLOT slot", "TRIMSLOTS RANGES 1 slot slot", "SAVE", "BGSAVE [SCHEDULE | CANCEL]", "BGREWRITEAOF",
		"DEBUG RELOAD", "DEBUG LOADAOF", "FUNCTION FLUSH ; FUNCTION LOAD library", "FUNCTION DELETE 'other'", "FUNCTION RESTORE payload", "SCRIPT FLUSH",
		"CLIENT PAUSE count [WRITE]", "CLIENT PAUSE count WRITE ; CLIENT UNPAUSE", "WAIT 1 count", "WAITAOF (0 | 1) 0 count", "MEMORY PURGE",
		"CONFIG SET 'maxmemory-policy' (ALLKEYS-LRU | VOLATILE-TTL | ALLKEYS-LFU | NOEVICTION) 'maxmemory' 1 ; SET stringkey value ; CONFIG SET 'maxmemory' 0",
		"CONFIG SET 'busy-reply-threshold' 1 ; EVAL slowscript 1 key ; CONFIG SET 'busy-reply-threshold' 5000",
		"CONFIG SET ('hash-max-listpack-entries' | 'zset-max-listpack-entries' | 'set-max-listpack-entries' | 'list-max-listpack-size' | 'stream-node-max-entries') (2 | 128)",
		"CONFIG SET 'list-compress-depth' (0 | 1 | 1 | 2)",
		"CONFIG SET 'notify-keyspace-events' ('KEA' | '')", "CONFIG SET 'lazyfree-lazy-expire' (YES | NO)",
	}},
	{weight: 30, heavy: true, templates: []string{
		"PING", "ECHO value", "TIME", "INFO [EVERYTHING | HEALTH]", "ROLE", "LASTSAVE", "LOLWUT", "HELLO (2 | 3)", "READONLY", "READWRITE", "ASKING", "REPLCONF 'listening-port' 1",
		"PUBLISH member value", "SPUBLISH key value", "PUBSUB CHANNELS", "PUBSUB NUMPAT", "PUBSUB NUMSUB member", "PUBSUB SHARDCHANNELS", "PUBSUB SHARDNUMSUB key",
		"CLIENT ID", "CLIENT INFO", "CLIENT LIST", "CLIENT GETNAME", "CLIENT SETNAME member", "CLIENT SETINFO LIB-NAME member", "CLIENT CAPA REDIRECT",
		"CLIENT NO-EVICT (ON | OFF)", "CLIENT NO-TOUCH (ON | OFF)", "CLIENT TRACKING ON [BCAST | OPTIN] [NOLOOP]", "CLIENT TRACKING OFF", "CLIENT CACHING YES",
		"CLIENT GETREDIR", "CLIENT TRACKINGINFO", "CLIENT IMPORT-SOURCE OFF", "CLIENT IMPORT-WATCH value (ON | ON 0 | OFF)",
		"CLIENT UNBLOCK offset [ERROR]", "CLIENT KILL (TYPE PUBSUB | USER 'guest')",
		"ACL CAT", "ACL GENPASS", "ACL LIST", "ACL USERS", "ACL WHOAMI", "ACL LOG [RESET]", "ACL GETUSER 'guest'", "ACL DRYRUN 'guest' GET key", "ACL LOAD", "ACL SAVE",
		"ACL SETUSER 'guest' ON NOPASS ALLKEYS ALLCHANNELS +@ALL [-@LIST] [-@SET]", "ACL DELUSER 'guest'",
		"COMMAND COUNT", "COMMAND DOCS GET", "COMMAND INFO GET", "COMMAND LIST", "COMMAND GETKEYS GET key", "COMMAND GETKEYSANDFLAGS GET key",
		"CONFIG GET 'max*'", "CONFIG REWRITE", "DEBUG DIGEST", "DEBUG DIGEST-VALUE key", "DEBUG OBJECT key",
		"SCRIPT LOAD slowscript", "SCRIPT EXISTS slowsha", "SCRIPT SHOW slowsha", "SCRIPT KILL", "SCRIPT DEBUG NO", "FUNCTION LIST", "FUNCTION DUMP", "FUNCTION STATS", "FUNCTION KILL",
		"SLOWLOG GET 2 [WITHUSER]", "SLOWLOG LEN", "SLOWLOG RESET", "COMMANDLOG GET 2 SLOW", "COMMANDLOG LEN LARGE-REPLY", "COMMANDLOG RESET LARGE-REQUEST",
		"LATENCY DOCTOR", "LATENCY GRAPH 'command'", "LATENCY HISTOGRAM GET", "LATENCY HISTORY 'command'", "LATENCY LATEST", "LATENCY RESET",
		"MEMORY DOCTOR", "MEMORY MALLOC-STATS", "MEMORY STATS", "HOTKEYS START METRICS 2 CPU NET ; GET stringkey ; HOTKEYS STOP", "HOTKEYS GET", "HOTKEYS RESET",
		"MODULE LIST", "MODULE LOAD member", "MODULE LOADEX member", "MODULE UNLOAD member",
	}},
	{weight: 8, heavy: true, templates: []string{
		"CLUSTER INFO", "CLUSTER NODES", "CLUSTER SLOTS", "CLUSTER SHARDS", "CLUSTER LINKS", "CLUSTER MYID", "CLUSTER MYSHARDID", "CLUSTER EVENTS", "CLUSTER KEYSLOT key",
		"CLUSTER COUNTKEYSINSLOT slot", "CLUSTER GETKEYSINSLOT slot count", "CLUSTER SLOT-STATS SLOTSRANGE slot slot [WITHCALLS]", "CLUSTERSCAN 0", "CLUSTER SAVECONFIG", "CLUSTER BUMPEPOCH",
		"CLUSTER REPLICAS myid", "CLUSTER SLAVES myid", "CLUSTER COUNT-FAILURE-REPORTS myid", "CLUSTER SETSLOT slot (STABLE | NODE myid)",
		"CLUSTER EVENTS SCOPE", "CLUSTER EVENTS RESTORE member (STARTED | FINISHED | FAILED) count [member]",
		"CLUSTER KEYSAMPLE 0 [BYTES 100] [KEYS 3] [LARGEST 2] [ABOVE 50]",
		"CLUSTER ACCEPTROLLBACK", "CLUSTER GETSLOTMIGRATIONS", "CLUSTER CANCELSLOTMIGRATIONS", "CLUSTER MIGRATION STATUS ALL", "CLUSTER VOTERS [LIST]", "CLUSTER REGION [LIST]", "CLUSTER AUTOPILOT [STATUS]",
		// The node refuses these, most of them on the cluster driver.
		"CLUSTER ACCEPTLOSS myid", "CLUSTER PROBE myid", "CLUSTER DISMISS member",
		"CLUSTER ADDSLOTS slot", "CLUSTER ADDSLOTSRANGE 0 slot", "CLUSTER FAILOVER", "CLUSTER FORGET myid", "CLUSTER REPLICATE myid", "CLUSTER SET-CONFIG-EPOCH 1",
		"CLUSTER MIGRATESLOTS SLOTSRANGE 0 slot NODE myid", "CLUSTER VOTERS (SET 5 | REMOVE myid | FORCE)", "CLUSTER REGION (SWITCH 'west' | PLAN 'west' | PROMOTE 'west' [FORCE] [DRILL] | DETACH 'west' | ATTACH 'west' | OFF)", "CLUSTER AUTOPILOT (PAUSE | RESUME | SCALE SHARDS 2 [DRYRUN])",
		"CLUSTER CONFIG (GET * | SET HZ 10 | UNSET HZ)", "CLUSTER SHARED (STATUS | DUMP | RESTORE key | RECOVER | ADOPT 'default')",
	}},
	{weight: 1, templates: []string{
		"ACL HELP", "CLIENT HELP", "CLUSTER HELP", "COMMAND HELP", "COMMANDLOG HELP", "CONFIG HELP", "FUNCTION HELP", "HOTKEYS HELP", "LATENCY HELP", "MEMORY HELP",
		"MODULE HELP", "OBJECT HELP", "PUBSUB HELP", "SCRIPT HELP", "SLOWLOG HELP", "XGROUP HELP", "XINFO HELP",
	}},
	{weight: 8, modal: true, templates: []string{
		"SUBSCRIBE member...", "PSUBSCRIBE *", "SSUBSCRIBE key", "UNSUBSCRIBE", "PUNSUBSCRIBE", "SUNSUBSCRIBE", "MONITOR", "RESET", "QUIT", "MULTI",
		"CLIENT REPLY (OFF | SKIP)", "AUTH 'guest' member",
	}},
}

// rare are templates that take long, or that hide differences. A few rounds have one of them.
var rare = family{templates: []string{"PFSELFTEST", "CLIENT KILL TYPE REPLICA", "DEBUG CHANGE-REPL-ID ; CLIENT KILL TYPE REPLICA"}}

// bulky are the templates that most often need much memory or time when their words are large.
var bulky = family{templates: []string{
	"SET stringkey value", "RPUSH listkey value", "HSET hashkey member value", "SADD setkey many", "ZADD zsetkey many", "SETRANGE stringkey count value",
	"GET stringkey", "MGET stringkey...", "LRANGE listkey 0 -1", "HGETALL hashkey", "COPY stringkey twin", "ZUNIONSTORE zsetkey 2 twin twin",
	"SUNION setkey twin", "SRANDMEMBER setkey index", "PUBLISH member value", "SUBSCRIBE member", "PSUBSCRIBE * member", "WATCH key", "CLIENT LIST", "FLUSHALL",
}}
