// Package zset is the family of commands on sorted sets. Package object stores the values. commands.go has the
// table rows, docs.go the entries of COMMAND DOCS, and testdata the replies of real servers.
//
// add.go has ZADD. range.go has the range commands, whose bounds parse.go reads. algebra.go has ZUNION, ZINTER and
// ZDIFF, and store.go stores their results. pop.go has the pops, ZRANDMEMBER and ZSCAN, and blocking.go the
// blocking pops, with their rows. Package geo uses the exported functions.
package zset
