// Package search connects the parts of search with each other and with a node. It is the only one of
// them that package server imports. It also connects the search for time series by labels.
//
// An index is derived data. It is never replicated, and can always be rebuilt from the keys. Each
// node indexes its own keys, and any node coordinates a query. While there is no index, the service
// runs no goroutine and observes no database.
//
// A write reaches an index through the packages indexer, source and index, in that order. Start
// reading at service.go.
package search
