// Package bylabel runs TS.MGET, TS.MRANGE, TS.MREVRANGE and TS.QUERYINDEX on all shards of a database.
//
// The coordinator sends the command's arguments through package fanout. Each shard finds its series in
// the label index, and reads them one at a time under their slot locks. It answers with one finished
// RESP fragment for each series, which the coordinator only orders by key. With GROUPBY, it answers
// with the reducer's state for each group and timestamp instead, so memory and traffic depend on the
// size of the result and not on the number of samples.
//
// Start with service.go. request.go parses commands, shard.go and access.go read keys, groups.go
// reduces, reply.go formats, and wire.go has the messages.
package bylabel
