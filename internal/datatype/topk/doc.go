// Package topk is the top-k sketch and its TOPK.* commands.
//
// The algorithm is HeavyKeeper: a matrix of buckets, each with a fingerprint and a count that other items decay with
// some probability, and a min-heap of the k items with the highest counts.
//
// The random numbers follow from the item and a sequence number that is part of the value and is saved with it.
// Commands can therefore be replicated verbatim.
//
// Start reading at commands.go. keeper.go has the buckets, decay.go their decay, heap.go the heap and its items,
// and format.go the RDB format.
package topk
