// Package store reads and writes named objects in S3-compatible storage or in a directory.
package store
