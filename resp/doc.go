// Package resp implements the Redis serialization protocol, as specified for RESP2 and RESP3. It
// parses commands incrementally and writes replies in the version that the client chose. It also
// defines the common error replies. An error that belongs to one command is defined beside its
// handler.
//
// # Terms
//
//   - Command: an array of bulk strings ("*2\r\n$3\r\nGET\r\n$1\r\na\r\n"), or an inline command,
//     which is a line of words.
//   - Parser: the parsing state of one connection. It resumes an incomplete command where it
//     stopped, so input that arrives slowly is not scanned repeatedly.
//   - Limits: the largest lengths and counts that a client may announce. They are small until it
//     has authenticated.
//   - Writer: a reply buffer and its protocol version.
//   - Value: a decoded reply, for tests and for code that acts as a client.
//
// # Memory
//
// Arguments alias the input. They are valid as long as the caller keeps the bytes that it passed to
// [Parser.Next]. A [Writer] does no I/O. Its owner sends the buffer, and can bound it with a
// [Limiter].
//
// # Use of redcon
//
// The Writer uses the Append functions of tidwall/redcon. The Parser does not use redcon's
// ReadNextCommand, which panics on negative and huge lengths, restarts at the first byte on every
// call, has no limits, and accepts Tile38's "$" syntax. Validating the input before calling it
// would take two passes. In BenchmarkParse, a GET takes 17 ns with all checks, and 28 ns in
// ReadNextCommand alone. FuzzParser compares the two parsers.
//
// # Where to start
//
// Start with parser.go, then writer.go and writer_limit.go.
//
//   - errors.go has the common error replies, and proxy_errors.go those of the proxy port.
//   - number.go, shortest.go and grisu.go parse and format numbers as Redis does.
//   - words.go splits inline commands and configuration lines. value.go reads replies.
package resp
