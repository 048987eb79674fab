// Package replay loads data files with the server's own loader, for `clusternode cluster restore`.
//
// It runs a standalone server inside this process. That server has a private temporary directory, and listens only on a
// Unix socket in it. The source files are never written.
//
// Start reading at replay.go.
package replay
