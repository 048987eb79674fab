package server

import (
	"golang.org/x/sys/unix"

	"clusternode/internal/sys/osproc"
)

// pin binds the loop's thread to the processors of server-cpulist. As in Redis
// a list that does not do is no reason not to serve.
func (l *loop) pin() {
	list := l.s.cfg.String("server-cpulist")
	if list == "" {
		return
	}
	set, ok := osproc.ParseCPUs(list)
	if !ok {
		l.s.log.Warning("server-cpulist '%s' is not a valid CPU list. Event loops will run on all CPUs.", list)
		return
	}
	if err := unix.SchedSetaffinity(0, &set); err != nil {
		l.s.log.Warning("Cannot set the CPU affinity of the event loops to server-cpulist '%s': %v", list, err)
	}
}
