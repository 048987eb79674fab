// Package dumpconv prepares RESTORE commands for nodes of any version. The restore and sync subcommands share it.
//
// [Accepted] finds the versions of DUMP payloads that a node reads, a [Converter] encodes a payload in one of them,
// and [Options] chooses the arguments that follow the payload. A payload that the node reads is sent unchanged, so
// only a conversion decodes the value in memory.
//
// A [KeyCopier] copies keys between RDB files, also without decoding them.
package dumpconv
