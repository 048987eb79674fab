// Package web has the node's HTTP servers. metrics-port serves /metrics for Prometheus and /healthz, /livez and /readyz for health checks.
// dashboard-port serves the page in assets and its JSON API. Both follow CONFIG SET and apply protected mode.
//
// A request never enters the keyspace, so it cannot delay the gate. It may wait for an event loop,
// as INFO does. CONFIG SET therefore closes the old connections without waiting for their requests;
// only Close waits. The mutex that guards the listeners is never taken by a request.
//
// The dashboard has no access of its own to any node. A feed (feeds.go) polls the cluster over the client ports with
// a viewer's user and password, and all viewers who have the same ones share it. login.go checks them in each request.
// scrape.go has the login of /metrics.
//
// Start reading at Server.Open in server.go and Server.OpenDashboard in dashboard.go, which register the routes.
package web
