// Package memory is the interface through which search indexes get memory.
//
// On a node, an Allocator takes blocks from outside the Go heap, and counts them toward maxmemory
// and the limit of the index's tenant. Heap is an Allocator for tests, and for the short-lived
// private indexes of transactions and scripts.
package memory
