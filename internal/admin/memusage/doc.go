// Package memusage finds out what uses the memory of a cluster, for `cluster memory` and the dashboard.
//
// [Analyze] reads one node of each shard. A node that has CLUSTER KEYSAMPLE measures all its keys, so totals and the
// largest keys are exact. It names a sample in which a key's probability grows with its size, and the prefixes are
// estimated from that sample (walk.go). Redis, Valkey and release 0.4.0 are scanned if they have few keys, and otherwise
// sampled with RANDOMKEY (probe.go).
//
// sources.go chooses the nodes, survey.go has what is known of one, parts.go divides its used_memory, prefix.go groups key
// names, and summary.go adds the nodes up to a [Result]. compression.go has the saving of value-compression.
package memusage
