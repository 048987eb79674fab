// Package client is the RESP client of the admin tools. It works with Redis and Valkey too.
//
// A [Conn] belongs to one goroutine at a time. If its context has a [RetryPolicy], it reconnects and waits out
// temporary error replies, and resends only the commands that are safe to repeat (retry.go).
//
// Errors are typed and name no command-line option. A caller adds such advice through [Credentials].
//
// Start reading at conn.go.
package client
