// Package retained keeps the RDB file or the AOF of a data set that a node is about to replace and that may be the last
// copy. The caller decides whether data is worth keeping, and calls [Store.Keep] before the files are overwritten.
//
// The files are hard links in the subdirectory "retained" of dir, which is laid out like dir itself. There is one set.
// It is deleted after a day, or when the disk is short of space. Until then, only a set with a higher [Rank] replaces it.
//
// A set is built in "retained.new" and then renamed. Its description, retained.json, is written last and deleted last.
// A crash therefore leaves the old set or the new one, and a directory that the node has not made is never emptied.
//
// store.go has the policy, set.go the directory, and files.go finds a node's data files. The package uses the operating
// system directly, because vfs.FS has no hard links.
package retained
