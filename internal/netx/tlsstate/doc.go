// Package tlsstate keeps a node's current TLS configuration. It loads the certificates that the
// tls-* directives name, and reloads them after CONFIG SET or when the files change. If a reload
// fails, the previous certificates stay in use. Package netx implements the protocol side.
//
// The configurations are read atomically from any goroutine. State.mu is held while files are
// loaded, and only the configuration and the logger are called under it.
//
// Start with State.Open in state.go. dial.go configures outgoing connections, and failures.go
// limits the rate of warnings about failed handshakes.
package tlsstate
