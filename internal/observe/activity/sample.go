package activity

import (
	"reflect"
	"runtime"
	"strings"
)

// Work lists the kinds of marked work that can end without the help of another goroutine.
type Work struct {
	Command bool // a command is running, sleeping or waiting for I/O
	File    bool // a save or load is running, sleeping or waiting for I/O
	// GateSelect reports that the holder of the global lock is in a select, which may have a timeout.
	// Other selects do not count, because idle goroutines and those that wait for a slot also select.
	GateSelect bool
}

// Sample returns the work of all goroutines in the process. It briefly stops the world.
//
// Go reports the state of a goroutine only in a stack dump. A state that is unknown here counts as work.
func Sample() (w Work) {
	command, file, gate := frame(Command), frame(File), frame(Gate)
	for stack := range strings.SplitSeq(allStacks(), "\n\n") {
		_, state, _ := strings.Cut(stack, " [")
		is := func(prefix string) bool { return strings.HasPrefix(state, prefix) }
		has := func(marker string) bool { return strings.Contains(stack, marker) }
		switch {
		case is("sync.") || is("semacquire") || is("chan "): // only another goroutine can wake it
		case is("select"):
			w.GateSelect = w.GateSelect || has(gate)
		default:
			w.Command = w.Command || has(command) || has(gate)
			w.File = w.File || has(file)
		}
	}
	return w
}

// frame asks the runtime how a marker appears in a stack dump.
func frame(marker func(func())) string {
	return "\n" + runtime.FuncForPC(reflect.ValueOf(marker).Pointer()).Name() + "("
}

func allStacks() string {
	for size := 1 << 20; ; size *= 4 {
		buf := make([]byte, size)
		if n := runtime.Stack(buf, true); n < size {
			return string(buf[:n])
		}
	}
}
