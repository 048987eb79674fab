// Package keyspec finds the keys of a command from a server's own description of it, the reply of COMMAND. That works
// for commands that clusternode does not have, and needs no round trip for each command.
//
// [Parse] reads the reply into a [Table]. [Command.Keys] evaluates the key specifications of Redis 7.0. Where they are
// not conclusive, the caller asks the server with COMMAND GETKEYSANDFLAGS, and passes the reply to [FromReply].
package keyspec
