// Package sketch has what the probabilistic data types share: a byte array with random access (store.go),
// parts of command handlers (handlers.go) and a hash function (murmur.go).
// It imports internal/command/core, so code that the cluster tools use must not import it.
//
// The tests that compare the packages cuckoo, cms, topk and tdigest with the RedisBloom module are in package all.
package sketch
