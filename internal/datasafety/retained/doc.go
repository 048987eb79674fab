// Package retained keeps data that a node is about to replace or delete and that may be the last copy. The caller
// decides whether data is worth keeping. [Store.Keep] makes hard links to the node's RDB file or AOF, and [Store.Write]
// stores a snapshot of data that is only in memory.
//
// Each set of files is a subdirectory of dir, which is laid out like dir itself: "retained", "retained.2" and so on. A
// set that may be the last copy never gives way to another. In a cluster, a set is silent if its shard has all of its
// acknowledged writes, and is then deleted after a day. Any other stays until an operator dismisses it, or the disk is
// short. The files of package cachefiles are always deleted first, and may take only [Store.Spare].
//
// A set is built in "retained.new" and then renamed. Its description, retained.json, is written last and deleted last.
// A crash therefore leaves no partial set, and a directory that the node has not made is never emptied.
//
// store.go adds sets, space.go limits and deletes them, set.go has the directory, and files.go finds a node's data
// files. verdict.go compares sets with their shard, and position.go finds where files end in the replication stream.
// forgotten.go reports the files that a forgotten or damaged node has set aside. The package uses the operating system
// directly, because vfs.FS has no hard links.
package retained
