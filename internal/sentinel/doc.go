// Package sentinel runs the Sentinel state machine of package monitor against real sockets, DNS, scripts and the
// configuration file. Package server provides the listener, ACL, TLS and pub/sub, and passes SENTINEL commands and
// hello messages to it.
//
// One goroutine owns the machine (loop.go). Other goroutines post functions to it: a reader and a writer for each
// connection (conn.go), one for each DNS lookup (resolve.go) and one for each script (script.go). The loop waits for
// nothing but the configuration file.
//
// INFO sentinel (metrics.go) and the health check (health.go) are computed from a Status.
//
// Start reading at sentinel.go.
package sentinel
