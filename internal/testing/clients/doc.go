// Package clients holds tests that use the server as its users do: real cluster clients against real processes, each with a
// workload whose results are checked.
//
// Words:
//
//   - local: `clusternode local`, the whole cluster in one process.
//   - separate: three processes, each a node, introduced to each other by CLUSTER MEET or by redis-cli.
//
// The tests have the build tag clients (`make clients`), and fail if a client is missing. redis-py is installed into a virtual
// environment in the user's cache folder; the command-line programs come from $ORACLES and PATH, all versions found.
// A real Prometheus watches a cluster, and redis_exporter's page of redis-server is compared with its page of a
// node and with the node's own.
//
// go-redis and redis-py go on while one primary after the other is killed (failover_test.go).
//
// The matrix (matrix_test.go) is nine clients of five languages on one cluster, each a small program that does the same work while a primary
// dies and slots move. The jars of Jedis and Lettuce come from Maven Central by testdata/jedis/pom.xml, the others by the lock files beside
// their programs.
//
// Seven clients with default settings and one seed go through planned changes together (maintenance_test.go): a
// failover, a SIGTERM, a rolling restart, a scale-out, a scale-in, the removal of the seed and a switch of regions.
// Their programs (testdata/maintenance) only report each result, and maintenance_judge_test.go finds the failed
// commands, the lost and doubled writes and jobs, and the missed messages. TestMaintenance accepts only the findings in
// clientFaults, on a default cluster and on the set-up of `clusternode init`. BenchmarkMaintenance adds Valkey 9.1.
// Both print the results as Markdown. This runs one cell, and keeps the logs of the nodes and the programs:
//
//	CHANGES=scale-in KEEP_LOGS=/tmp go test -tags clients -run '^$' -bench Maintenance/init -timeout 30m
//
// The applications (apps_test.go, testdata/apps) depend on Lua scripts: redis-py's Lock, Celery, BullMQ, asynq and Redisson. Each runs
// on a standalone node. All but Celery, which has no cluster mode, also work through a failover and three atomic slot migrations.
// Their pinned dependencies are installed into the user's cache directory. To tell a library's fault from the server's, set
// $CLUSTERNODE_BIN to the valkey-server of Valkey 9.
//
// Celery, Sidekiq, RQ, BullMQ, bee-queue, Socket.IO, rueidis and Django's cache also run through the proxy, with only a URL,
// while their databases migrate, their owner is killed and a shard is added (proxy_test.go). At the same time, every application runs
// in a tenant of its own, as do a second Celery, Spring Session and redis-py's client-side cache.
//
// go-redis and redis-py fill JSON documents, Bloom filters, vector sets and arrays through a failover and slot
// migrations, directly and through the proxy (catalog_test.go).
//
// RedisVL and Redis OM write and query through a failover and a reshard (search_test.go).
//
// The secured cluster (secured_test.go) has only TLS ports and the least-privilege users of docs/security/acl.md. Every subcommand of
// `clusternode cluster` runs on it, and redis-py, Jedis and go-redis write to it through failovers and slot migrations.
//
// The code blocks of docs/develop/clients.md run on a cluster of `clusternode init`, through the crash of a primary and
// the loss of a region (manual_test.go). That test needs unshare, ip and nft, and user namespaces.
//
// The Sentinel clients of redis-py, Jedis and go-redis write while the primary is killed, with and without passwords (sentinel_test.go).
//
// Beside the workloads, the documentation's examples of data types, of pub/sub, plain and sharded, of queues and of client-side
// caching are played. redis-py and Jedis cache only with a server that reports version 7.4 or later.
//
// The workloads: keys on every slot range, values of all bytes, hash tags in MGET and transactions, pipelines over all
// nodes, counters from several goroutines, SCAN over all primaries, expiry; then a node is killed, comes back, and comes
// back on another port, and the client has to find its way without help.
//
// Start reading at goredis_test.go.
package clients
