// Package catalog holds the definitions of all search indexes, with their aliases and synonyms, and the
// dictionaries for spell checking.
//
// They are entries of a sharedstate.State: one for each index, alias, synonym group and chunk of a
// dictionary. A cluster keeps them in its shared state. A standalone server keeps a state of its own, saves
// it in an AUX field of its RDB files, and sends each change to its replicas and its AOF. So one piece of
// code decides what a command changes, in both kinds of server and in the tools.
//
// A [Set] is an immutable, decoded state. An [Edit] is a parsed command, which computes changes from a Set.
// entries.go has the stored form, and stream.go the form of changes in files and the replication stream.
// The package knows neither the keyspace nor the server.
package catalog
