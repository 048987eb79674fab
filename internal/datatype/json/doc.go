// Package json is the JSON data type and its JSON.* commands.
//
// Package document stores and edits the values, and package jsonpath selects parts of them. A command computes
// its changes on the Go heap and then commits them at once, so a failed command changes nothing. Spec.Cost uses
// this too: it runs a command with a small budget, and discards the changes and the reply.
//
// Start reading at commands.go and call.go. type.go and cbor.go have the RDB formats, and rewrite.go the AOF
// rewrite. Read effects.go and package dialect before you change the result of a write.
// docs/develop/json.md is the manual.
package json
