// Package strings is the family of commands on strings, such as GET, SET and INCR. commands.go has the table rows,
// docs.go the entries of COMMAND DOCS, and testdata the replies of real servers.
//
// commands.go also has GET, SET and their multi-key forms, and options.go the options of SET. compare.go has the
// conditional commands, such as DELEX, range.go has APPEND, SETRANGE and GETRANGE, and incr.go and increx.go the
// counters. Package bitmap uses the exported functions, which change a string in place.
package strings
