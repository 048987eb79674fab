// Package ranges evaluates the options of TS.RANGE on one series, and formats samples for replies.
//
// Samples flow in batches from the series, through the filters and the buckets, to a Sink. A reverse
// query aggregates in descending order, as Redis does, so that its first and last are swapped.
//
// Start with options.go and reader.go. buckets.go aggregates, gaps.go adds the buckets of EMPTY, and
// reply.go writes RESP.
package ranges
