package watchdog

import (
	"runtime"
	"slices"
	"strings"
)

// The locks show that a node is stalled, but not whether a slow command or a deadlock is the
// cause. Goroutine stacks do. Unlike CPU time, they also show a command that sleeps or waits for
// a peer, and unlike announcements they cannot be forgotten in a new command.

// Prefixes of the functions in a stack. A wrong match only delays the exit of a deadlocked
// node, but a missing one can lose data.
var (
	gateFrames    = []string{"clusternode/keyspace.(*gate).try("}
	commandFrames = []string{"clusternode/server.(*worker).", "clusternode/command.", "clusternode/keyspace.", "clusternode/internal/script."}
	fileFrames    = []string{
		"clusternode/keyspace.(*Snapshot).", "clusternode/internal/snapshot.", "clusternode/rdb.",
		"clusternode/internal/appendonly.", "clusternode/aof.", "clusternode/internal/vfs.",
	}
)

// working reports whether a command, save or load is in progress that can end by itself.
// It may stop the world for a moment, and it sees all nodes of the process.
func (s *sample) working() bool {
	// The short commands of clients that are still served release no lock that stands still.
	return s.fileIO || anyWork(allStacks(), s.Working || s.script || s.loopFor > 0)
}

func allStacks() string {
	for size := 1 << 20; ; size *= 4 {
		buf := make([]byte, size)
		if n := runtime.Stack(buf, true); n < size {
			return string(buf[:n])
		}
	}
}

// anyWork reports whether a goroutine that saves, loads or, with commands, executes a command
// is running, sleeping or waiting for I/O.
func anyWork(stacks string, commands bool) bool {
	for stack := range strings.SplitSeq(stacks, "\n\n") {
		_, state, _ := strings.Cut(stack, " [")
		is := func(prefix string) bool { return strings.HasPrefix(state, prefix) }
		in := func(frames []string) bool {
			return slices.ContainsFunc(frames, func(f string) bool { return strings.Contains(stack, "\n"+f) })
		}
		switch {
		case is("sync.") || is("semacquire") || is("chan "): // only another goroutine can wake it
		case is("select"):
			// Under the global lock, it may have a timeout. Idle goroutines and those that wait for a slot also select.
			if in(gateFrames) {
				return true
			}
		case in(fileFrames) || commands && in(commandFrames):
			return true
		}
	}
	return false
}
