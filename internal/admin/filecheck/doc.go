// Package filecheck is the engine of `clusternode check-rdb` and `clusternode check-aof`. [RDB] validates an RDB file.
// [AOF] validates an append-only file or a manifest, and can truncate the last file.
//
// Both pass their report to a callback, line by line. Its wording is that of redis-check-rdb and redis-check-aof,
// because scripts parse it. Control characters in text from a file are escaped.
//
// Start reading at rdb.go.
package filecheck
