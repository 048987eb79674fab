// Package stream is the family of commands on streams. Package object stores the values. commands.go has the table
// rows, docs.go the entries of COMMAND DOCS, and testdata the replies of real servers.
//
//   - add.go has XADD, XTRIM and XSETID, and idmp.go idempotent producers.
//   - read.go has XREAD and XREADGROUP, and read_claim.go their option CLAIM.
//   - group.go has XGROUP and XACK, claim.go has XCLAIM and XAUTOCLAIM, pending.go has XPENDING, and nack.go has XNACK.
//   - refs.go has XDELEX and XACKDEL, and info.go has XINFO.
//   - id.go parses entry IDs, cost.go estimates durations, and effects.go builds the commands that replicas get.
package stream
