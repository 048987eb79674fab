package core

import "sync/atomic"

// DebugState is what DEBUG has switched for a node.
type DebugState struct {
	// AnySum: RESTORE takes payloads with a wrong checksum
	// (SET-SKIP-CHECKSUM-VALIDATION).
	AnySum atomic.Bool
	// PlainFrom is the length from which an element of a list is a node of its
	// own in payloads; 0: what list-max-listpack-size says
	// (QUICKLIST-PACKED-THRESHOLD).
	PlainFrom atomic.Int64
	// AOFFlushSleep is the delay before each write to the AOF, in nanoseconds.
	AOFFlushSleep atomic.Int64

	scriptsMayAdminister atomic.Bool // SET-DISABLE-DENY-SCRIPTS
}

// LetScriptsAdminister turns the exceptions of AllowsInScript on or off.
func LetScriptsAdminister(d *DebugState, on bool) { d.scriptsMayAdminister.Store(on) }

// AllowsInScript reports whether a script may call a NoScript command. A script runs on its client's connection, so
// commands that change the connection, run other commands or replace the dataset stay forbidden.
func (d *DebugState) AllowsInScript(spec *Spec) bool {
	if !d.scriptsMayAdminister.Load() {
		return false
	}
	root := spec
	if p := spec.Parent(); p != nil {
		root = p
	}
	switch root.Name {
	case "debug":
		return spec.Name != "reload" && spec.Name != "loadaof"
	case "client":
		return spec.Name == "id" || spec.Name == "getname"
	case "config", "latency", "role":
		return true
	}
	return false
}
