// Package store reads and writes named objects in S3-compatible storage or in a directory.
//
// Start at store.go, which has the interface, and open.go. directory.go and s3.go implement it. credentials.go is the
// AWS credential chain, and transport.go ends requests that make no progress. retry.go repeats failed S3 requests, briefly
// for a node and for minutes for a tool. A hung file system blocks the directory store's caller.
package store
