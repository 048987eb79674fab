// Package cuckoo is the scalable cuckoo filter and its CF.* commands.
//
// A filter is a chain of sub-filters, each an array of buckets with slots of one byte. An item is stored as a
// fingerprint in one of its two buckets in any sub-filter. Slots are chosen in the same order as in Redis, so the same
// commands give the same bytes.
//
// Start reading at commands.go. filter.go has the algorithm, header.go the parameters, and format.go the RDB format
// and the chunks of CF.SCANDUMP.
package cuckoo
