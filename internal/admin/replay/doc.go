// Package replay turns an AOF, or a snapshot and a replication stream, into RDB files for `clusternode cluster restore`.
//
// It runs a standalone server inside this process (replay.go). That server keeps its files in a scratch.FS (stage.go), and
// listens only on a Unix socket in a private directory. The source files are never written. [StartEmpty] gives
// `cluster assess` such a server.
//
// # Streams
//
// [Loader.Replay] works in bounded memory, in three steps:
//
//  1. stream.go copies the stream's data commands to a journal, which is a temporary file (journal.go). It notes
//     which keys they use, and puts keys that share a command into one group (groups.go).
//  2. base.go writes RESTORE commands for those keys to another journal. The other keys of the snapshot go directly to
//     an RDB file (copy.go). Time series share a group with their destinations (links.go).
//  3. execute.go executes the journals and saves the result. If the server outgrows its bound, batch.go divides the groups among
//     smaller journals and starts again with each.
package replay
