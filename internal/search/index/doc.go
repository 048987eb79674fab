// Package index stores the documents of one search index on one node, and evaluates queries.
//
// One goroutine writes an index, and publishes immutable views of it. Any number of goroutines may
// query a view, and they never wait for the writer. The package knows neither the keyspace nor the
// cluster: it gets documents whose values have already been extracted from their keys.
//
// The documents are in segments (package segment), and their vectors in one store for each field
// (package vectors). put.go adds documents, amend.go updates long ones in place, and merging.go decides
// when segments merge. restore.go saves and loads segments. search.go collects the results that package
// match finds.
package index
