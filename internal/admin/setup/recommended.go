package setup

import "clusternode/config"

// Recommended returns the directives of the recommended set-up that need no secret, certificate or address.
// `local --all`, the Helm chart and the Compose file use them too.
func Recommended() []config.Pair {
	return []config.Pair{
		{Name: "cluster-node-timeout", Value: "2000"},
		{Name: "cluster-durability", Value: "sync"},
		{Name: "cluster-require-full-coverage", Value: "no"},
		{Name: "appendonly", Value: "yes"},
		{Name: "cluster-shared-users", Value: "yes"},
		{Name: "cluster-shared-functions", Value: "yes"},
		{Name: "cluster-databases", Value: "16"},
		{Name: "cluster-pinned-from", Value: "1"},
		{Name: "repl-verify-interval", Value: "86400"},
		{Name: "maxmemory-clients", Value: "25%"},
		{Name: "reported-redis-version", Value: "8.8.0"},
	}
}

// tlsEverywhere needs no client certificate from applications and browsers. The cluster bus always requires one.
var tlsEverywhere = lines{"port 0", "tls-cluster yes", "tls-replication yes", "metrics-tls yes", "tls-auth-clients no"}

// forCache trades durability for memory and latency, and recovers from lost shards and voters without an operator.
var forCache = lines{"cluster-durability async", "appendonly no", `save ""`, "maxmemory-policy allkeys-lru", "cluster-accept-data-loss yes"}

// MemoryPercent is the part of a machine's memory that all its nodes together get as maxmemory.
// docs/start/production.md has the reasoning.
const MemoryPercent = 60.0

// swapdbPercent replaces it with repl-diskless-load swapdb, where a replica holds two data sets.
const swapdbPercent = 35

// backlogPercent is the same for repl-backlog-size. The backlog counts toward maxmemory.
const backlogPercent = 1

// minNodes is the smallest number of fixed voters.
const minNodes = 3
