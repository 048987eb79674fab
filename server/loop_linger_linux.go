package server

import (
	"runtime"
	"sync/atomic"
)

// How long, in milliseconds, a loop waits for events without telling the Go scheduler.
// Handing the processor over and taking it back costs more than the wait: it wakes the
// runtime's monitor thread up to fifty times. The collector interrupts the wait with a signal.
const (
	shortLinger = 1 // other goroutines may need the processor
	longLinger  = 5
)

// openLoops counts the loops of all servers in the process.
var openLoops atomic.Int32

// lingerTime is longLinger if two processors remain while every loop holds one. The
// binary reserves them, but a program that embeds several servers may not.
func lingerTime() uintptr {
	if runtime.GOMAXPROCS(0) >= int(openLoops.Load())+2 {
		return longLinger
	}
	return shortLinger
}
