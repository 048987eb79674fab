// Package cachefiles names and deletes the files in dir that only make a restart faster: the saved search indexes and
// HNSW graphs. Whatever needs disk space for data deletes them first.
//
// The package keeps no state, so it also finds the files of an earlier process. internal/search/indexer writes and
// reads them, and expects them to vanish at any time.
package cachefiles
