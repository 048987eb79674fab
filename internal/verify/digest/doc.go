// Package digest reduces a data set to hashes that are equal on all nodes with equal data, whatever the encodings.
// It follows the equality rules of `cluster compare`. Nodes compute the hashes, and `cluster verify` compares them.
//
// summary.go hashes one key. table.go adds the keys up in buckets, or lists the keys of some buckets. protocol.go has
// the requests and replies. The hashes have 64 bits and are not cryptographic: they detect faults, not forgery.
package digest
