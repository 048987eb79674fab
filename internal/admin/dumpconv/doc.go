// Package dumpconv prepares RESTORE commands for nodes of any version. The restore and sync subcommands share it.
//
// [Accepted] finds the versions of DUMP payloads that a node reads, a [Converter] encodes a payload in one of them,
// and [Options] chooses the arguments that follow the payload. A payload that the node reads is sent unchanged, so
// a value is decoded in memory only for a conversion, a digest, or the rules of a time series (links.go, series.go).
//
// A [KeyCopier] copies keys between RDB files, also without decoding them.
package dumpconv
