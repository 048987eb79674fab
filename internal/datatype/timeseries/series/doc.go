// Package series is the stored value of a time series: its settings, labels, links to other keys,
// and samples. It applies no duplicate policy and runs no rule. The caller holds the slot's lock.
//
// # Layout
//
//	body: header | rules | destinations | source | labels | words of the last chunk | spare bytes
//
// The last chunk, or tail, is in the body and grows with its content. An append thus visits no tree,
// and a short series is one small block. The tail is empty only if the series is.
//
// The other chunks are sealed. Two trees without keys have their heads and their words at equal
// indexes. In one cell, a chunk of 4096 bytes would need the next size class, which is 7% larger.
//
// Chunks start, split and expire where those of RedisTimeSeries do, and loading keeps their
// boundaries. That matters because retention frees only whole chunks, and a longer retention makes
// the remaining samples visible again. Replicas must agree on them.
//
// # RDB format
//
// The format of the module type TSDB-TYPE was derived from the files that Redis writes and accepts.
//
//	series        key, retention, chunk size, encoding, last timestamp, last value, samples,
//	              duplicate policy, has source, [source], ignored interval, ignored difference,
//	              n, n*(label, value), n, n*rule, n, n*chunk
//	rule          destination, duration, alignment, aggregator, bucket start, aggregator.Words
//	compressed    size, samples, bits, first value, first timestamp, last timestamp, last interval,
//	              last value, leading bits, trailing bits, bytes
//	uncompressed  first timestamp, samples, size, bytes
//
// Version 9 is written, and versions 6 to 9 are read. Loading decodes every sample, and recomputes
// the fields that follow from the samples.
//
// Redis omits the source and the rules from DUMP, but RESTORE accepts them. Payloads of this package
// have them, so that migrations and backups keep them. The digest omits them, because `compare`
// sees a Redis server through DUMP.
//
// Start with series.go. metadata.go has labels and links, read.go and edit.go the samples, chunks.go
// the trees, and type.go, save.go and load.go the formats.
package series
