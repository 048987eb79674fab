// Package hyperloglog is the family of commands on HyperLogLogs: PFADD, PFCOUNT, PFMERGE, PFDEBUG and PFSELFTEST.
// A HyperLogLog is a string in the format of Redis, which internal/encoding/hll reads and writes.
//
// commands.go has the table rows and the handlers, docs.go the entries of COMMAND DOCS, and testdata the replies
// of real servers.
package hyperloglog
