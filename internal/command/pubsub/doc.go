// Package pubsub is the family of the pub/sub commands, such as SUBSCRIBE, PUBLISH and PUBSUB. commands.go has the
// table rows and their cost estimates, and docs.go the entries of COMMAND DOCS.
//
// The rows have no handlers, because these commands need connections. Package server supplies the handlers by name
// when it builds the table.
package pubsub
