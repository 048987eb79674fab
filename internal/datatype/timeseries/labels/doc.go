// Package labels finds time series by their labels.
//
// A Filter is the parsed FILTER of a command. Indexes holds an inverted index for each database that
// has been queried. It is derived data: the first query builds it, and a keyspace.Observer then
// updates it within each write. It is dropped with the last series, and when the database is flushed,
// swapped or loaded. New samples are not reported to observers, so they cost nothing here.
//
// No query waits for another. Each takes the next step of an unfinished build itself, which is what
// lets a transaction use the index while it holds its locks.
//
// The lock order is the gate, slots, and the mutex of an index. Queries hold that in short steps.
package labels
