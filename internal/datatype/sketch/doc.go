// Package sketch has what the probabilistic data types share: a byte array with random access (store.go), the
// reading of RDB fields (fields.go), parts of command handlers (handlers.go) and a hash function (murmur.go).
//
// The tests that compare the packages cuckoo, cms, topk and tdigest with the RedisBloom module are in package all.
package sketch
