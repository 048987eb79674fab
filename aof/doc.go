// Package aof holds the append-only file in the form of Redis 7: a folder with a
// base, which is the data of one moment, and increments, which are the commands
// since then. It knows bytes, names and the order in which files are made, synced
// and removed; what the commands do is the server's affair.
//
//	appendonlydir/
//	  appendonly.aof.manifest        which files there are, and in which order
//	  appendonly.aof.3.base.rdb      the data when increment 5 began
//	  appendonly.aof.5.incr.aof      every change since
//	  appendonly.aof.6.incr.aof      a rewrite is under way: the next base is the
//	                                 data when this one began
//	  appendonly.aof.seal-<secret>   empty; listed while no other server has written (marker.go)
//
// # Words
//
//   - Manifest: a text file with one line for each file, written aside and renamed.
//     A file that it does not name does not count.
//   - Base: an RDB, or with aof-use-rdb-preamble no, commands that make the data.
//   - Increment: commands as replicas get them, in RESP.
//   - Annotation: a line between commands that begins with '#'. Loaders skip those
//     that they do not know. "#TS:" is a time in unix seconds (aof-timestamp-enabled);
//     "#REPL:" the place in the history of replication from which on the commands are; a node
//     that ends in good order ends with one; "#CRC:" a seal.
//   - Seal: stands in front of every sync, and now and then between, and has the checksum
//     of what came since the seal before. With it, and with the manifest, which says where
//     the node began to write, a loader can tell after a loss of power what was on the
//     disk from what was on its way (tail.go).
//   - Rewrite: to write a new base, so that the older files can go.
//
// # What is on the disk when
//
// Log (log.go) owns the folder while the node writes. Every step that another one
// needs is synced before it: an increment is in the manifest before the first
// command is in it, a base is whole before the manifest names it, files go after the
// manifest has forgotten them. So a loss of power leaves, at every moment, files from
// which everything that was synced can be loaded; log_crash_test.go tries every moment.
//
// # A base of commands
//
// CommandWriter (commands.go) takes keys as rdb.FileWriter does, and writes the
// commands that make them, those of Redis word by word: testdata/aof has what real
// servers make of the files in testdata/rdb.
//
// # Reading
//
// Reader (reader.go) takes files apart into whole commands, without running them, and
// says up to where a file is good: a loader and check-aof use it. Whatever is in a
// file, it takes no more memory than the file is long.
//
// Source: Redis' documentation of persistence, and files of Redis 7.0, 7.2 and 8.0.
package aof
