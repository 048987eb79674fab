// Package commandtest runs command handlers in tests, against a keyspace but without a server. A Node has one
// client and a clock that the test sets. Each family's TestMain calls Main.
//
// Replay compares a family with its recordings of real servers. dialogue.go, events.go and effects.go define the
// three file formats. snapshot.go can run every command during a snapshot, and oracle.go talks to real servers.
package commandtest
