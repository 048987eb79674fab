// Package server is the family of commands that administer a node, such as FLUSHALL, CONFIG, ACL, SAVE and
// REPLICAOF. commands.go has the first rows, docs*.go the entries of COMMAND DOCS, and testdata the replies of
// real servers.
//
// Most files are named after their command. primary.go has PSYNC and WAIT, replica.go has REPLICAOF and FAILOVER,
// and monitor.go also removes secrets from logged arguments. A row without a handler gets it by name from a
// service, in commands.go of the top-level package server.
package server
