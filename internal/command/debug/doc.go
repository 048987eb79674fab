// Package debug is the family of the DEBUG command. Its subcommands are inner subcommands: each has its own
// handler and lock, but clients, permissions and statistics see one command.
//
// commands.go has the table rows, and testdata the replies of real servers. digest.go has DEBUG DIGEST, which must
// equal that of Redis. The other files are named after what their subcommands inspect or change.
package debug
