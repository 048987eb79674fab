// Package sentinel is the family of the SENTINEL command. It also builds the command table of a sentinel, which
// has only a few commands of the other families. commands.go has the table rows, and docs.go the entries of
// COMMAND DOCS.
//
// The rows have no handlers. Package server connects all subcommands to internal/sentinel when it builds the
// table.
package sentinel
