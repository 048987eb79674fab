// Package audit records who flushed or restored data, and who changed users, tenants, indexes, functions or settings.
//
// A [Recorder] wraps the handlers of those commands, so no other command pays for it. Each successful call by a client
// becomes a line of the log and, in a cluster, an event of package timeline. The node that executes a command records
// it. If several do, internal/admin/monitor merges their events.
//
// Start reading at recorder.go. commands.go lists the commands and removes their secrets, window.go limits floods, and
// events.go has the forms of CLUSTER EVENTS that depend on the user.
package audit
