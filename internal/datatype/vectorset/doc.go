// Package vectorset has the vector sets of Redis 8: named vectors with attributes, searched by cosine
// similarity in an HNSW graph (Malkov and Yashunin, 2016).
//
// The elements of a set are numbered from 0 without gaps. The last one takes the number of one that
// is removed. Vectors and links are records of object.Table, so a search computes their addresses and
// a snapshot copies only the chunks that change.
//
// Links are mutual, as Redis requires of a file, so a removal knows every link to its element and
// leaves no tombstone. An element's level is derived from its name, so a replica that applies the
// same commands builds the same graph. The graph is an index and not content: the digest omits it.
//
// set.go has the layout, and vector.go quantization and distances. search.go reads the graph,
// graph.go changes it, and edit.go adds and removes elements. format.go has the RDB format, and
// rewrite.go the commands that recreate a set. commands.go is the command table. The expressions of
// FILTER are in package vecfilter, and the algorithms that search indexes share in package hnsw.
package vectorset
