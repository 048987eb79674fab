// Package overview defines what the dashboard shows of a cluster. internal/admin/monitor collects it, and
// internal/observe/web serves it as the JSON API that docs/operate/dashboard.md describes. Fields may be added, but not changed
// or removed.
//
// Source and Sink connect those two packages, so that neither imports the other.
//
// Times are Unix milliseconds. Start reading at State in state.go.
package overview
