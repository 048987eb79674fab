// Package tdigest is the t-digest and its TDIGEST.* commands.
//
// A digest is a sorted list of centroids, each a mean with a weight. Centroids near both ends stay light, which keeps
// extreme quantiles accurate.
//
// Redis buffers new observations, and merges them when the digest is read or saved. Its content therefore depends on
// the times of reads and snapshots, and its RDB format cannot hold the buffer. Here each write merges its
// observations, so reads change nothing and replicas stay equal to their primary.
//
// Start reading at commands.go. digest.go has the storage and the merging, estimate.go the queries, and format.go the
// RDB format.
package tdigest
