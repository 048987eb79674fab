// Package cms is the count-min sketch and its CMS.* commands.
//
// A sketch is a matrix of 32-bit counters that saturate. An item has one counter in each row, and its estimate is
// the smallest of them. Collisions can only make an estimate too high.
//
// Start reading at commands.go. matrix.go has the storage and the RDB format, and merge.go CMS.MERGE.
package cms
