// Package web is the HTTP server on metrics-port: /metrics for Prometheus and /healthz for health
// checks. It follows changes of metrics-port, metrics-bind, metrics-tls and bind, and applies
// protected mode.
//
// A request never enters the keyspace, so it cannot delay the gate. It may wait for an event loop,
// as INFO does. CONFIG SET therefore closes the old connections without waiting for their requests;
// only Close waits. The mutex that guards the listeners is never taken by a request.
//
// Start reading at Server.Open in server.go, which registers the routes.
package web
