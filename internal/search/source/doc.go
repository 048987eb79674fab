// Package source reads hashes and JSON documents for search.
//
// A Source is a compiled index definition. A Record is a private copy of one key. Only the copying
// needs the slot lock, and it neither records an access nor deletes what has expired. Afterwards the
// Record yields the index.Document that the definition makes of the key, and the values that a
// reply shows.
//
// Start reading at record.go. hash.go and json*.go have the rules for each type of key, document.go
// builds documents, and reply.go reads values for replies and expressions.
package source
