// Package cursor keeps the unread rows of aggregations for FT.CURSOR.
//
// A cursor holds either encoded rows, or references to their documents (deferred.go). It holds no view
// of an index. Its ID contains the tag of the node that has it, which lets any node forward a read. A
// cursor belongs to one user, database and index, and ends when it has been read, deleted or idle for
// too long.
package cursor
