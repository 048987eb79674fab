// Package compression has the parts of value-compression that need no knowledge of hash tables: the dictionaries and
// their training, the choice of values that are worth an attempt, the queue of recent writes, and the rule that decides
// whether a node compresses. Package keyspace stores the results (keyspace/compressed.go), and package valuecodec
// encodes them.
//
// # Terms
//
//   - Library: the dictionaries of one node, and their memory budget.
//   - Group: the compressed values of one database. No dictionary is shared between groups, so none is shared between
//     tenants, and a flush drops it.
//   - Kind: strings, JSON documents or collections. Each kind of a group has one current dictionary, or none yet.
//   - Retired dictionary: one that compresses nothing new. It is freed after its last value.
//
// # Training
//
// A kind starts without a dictionary. Once it has seen enough data, it copies the next values as samples, and a
// goroutine trains on them. The result is used if it beats the current dictionary on samples that it has not seen.
// The same happens again whenever the ratio gets worse, and less often after each attempt that gained nothing.
//
// # Locks
//
// A Library's mutex guards it and the training state of its groups. It comes after the slot locks, and nothing is
// compressed or trained while it is held.
//
// Start with group.go.
package compression
