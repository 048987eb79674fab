// Package cursor keeps the unread rows of aggregations for FT.CURSOR.
//
// A query computes all its rows at once, so a cursor holds no view of an index and does not depend
// on other nodes. Its ID contains the tag of the node that has it, which lets any node forward a
// read. A cursor belongs to one user, database and index, and ends when it has been read, deleted or
// idle for too long.
package cursor
