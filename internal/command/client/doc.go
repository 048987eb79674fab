// Package client is the family of commands about a connection: PING, HELLO, AUTH, SELECT, CLIENT and the
// transaction commands. commands.go has the table rows, docs.go the entries of COMMAND DOCS, and testdata the
// replies of real servers.
//
// client.go has the rows of CLIENT, and transaction.go those of MULTI, EXEC and WATCH. A command that needs
// connections has its handler in package server. This package parses its arguments (filter.go, conditions.go and
// tracking.go) and formats CLIENT LIST (view.go).
package client
