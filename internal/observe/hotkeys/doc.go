// Package hotkeys implements HOTKEYS: it finds the keys whose commands use the most time or network bytes.
//
// A Tracker has at most one session. The server asks Active for every command, which is one atomic
// load, and calls Record only during a session. A session has one short mutex, under which no other
// lock is taken, and its memory does not depend on the number of keys (ranking.go).
//
// Start reading at tracker.go.
package hotkeys
