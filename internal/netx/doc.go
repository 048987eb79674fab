// Package netx opens a node's outgoing connections and implements its TLS.
//
// Cluster bus links, replication, MIGRATE and atomic slot migration all use Dialer.
// One dialer applies bind-source-addr and the Control hook in the same way to all of
// them. Tests use that hook to partition nodes, so a connection that is opened in any
// other way would cross the partition.
//
// Conn sends requests, Login authenticates them, and Backoff spaces the attempts. Only the
// caller knows whether a request is safe to repeat, so nothing here retries.
//
// LoadTLS turns the tls-* directives into crypto/tls configurations (tls_config.go).
// tls_pem.go and tls_authorities.go read certificates as OpenSSL does, also for the tools.
// Handshakes bounds the handshakes of accepted connections (tls_accept.go). Both it and
// Dialer produce a TLSConn, which goroutines and event loops can drive (tls_conn.go).
// Unpoll makes the busy connection of a replica cheaper (unpolled_linux.go). With ShareInput, event loops can
// read it too (shared_input_linux.go).
// Every TLS listener uses DropAbandoned to skip clients that have left (tls_abandoned.go).
package netx
