// Package timeseries has the commands that write time series, TS.INFO, and compaction. Package series stores the
// values, package aggregator reduces buckets, and package query has the reading commands.
//
// # Rules
//
// A compaction rule is stored in its source, with the state of its open bucket: the bucket of the newest sample. The
// destination stores the name of the source. A rule counts only while both name each other, so DEL, expiration, eviction
// and overwriting need no hook, and RESTORE may bring the two keys in any order. A stale rule is hidden, and is removed
// when it would write. Reads remove nothing, because replicas would not follow.
//
// The dispatcher locks the other key, and holds commands back while MIGRATE separates the two; see core.Links.
// Opening a key can move the others of its partition. A command therefore first changes the source and collects the
// updates of the destinations, and then applies them.
//
// # Replication
//
// As in Redis, compacted samples are not replicated: replicas run the rules themselves. Everything else that depends on
// the node is explicit in the effects. They have the timestamp in place of "*", and create each series with a TS.CREATE
// that lists all options.
//
// Start reading at add.go and compaction.go.
package timeseries
