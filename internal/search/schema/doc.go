// Package schema describes a search index: which keys it covers, and which of their fields it
// indexes in which way. It holds what FT.CREATE, FT.ALTER and FT.SYNUPDATE declare.
//
// A Definition is immutable once it is in use. A change makes a new one, so that queries and the
// indexer can read it without a lock. The package knows neither the keyspace nor the server.
package schema
