package osproc

import (
	"time"

	"golang.org/x/sys/unix"
)

// ThreadTimes is the processor time that the calling thread took.
func ThreadTimes() ThreadTime {
	var u unix.Rusage
	if unix.Getrusage(unix.RUSAGE_THREAD, &u) != nil {
		return ThreadTime{}
	}
	return ThreadTime{Sys: time.Duration(u.Stime.Nano()).Seconds(), User: time.Duration(u.Utime.Nano()).Seconds()}
}
