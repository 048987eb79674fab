package watchdog

import "clusternode/internal/observe/activity"

// The locks show that a node is stalled, but not whether a slow command or a deadlock is the
// cause. The states of the goroutines that package activity has marked do. Unlike CPU time, they
// also show a command that sleeps or waits for a peer.

// working reports whether a command, save or load is in progress that can end by itself.
// It may stop the world for a moment, and it sees all nodes of the process.
func (s *sample) working() bool {
	if s.fileIO {
		return true
	}
	work := activity.Sample()
	// The short commands of clients that are still served release no lock that stands still.
	anyLong := s.Working || s.script || s.loopFor > 0
	return work.File || work.GateSelect || work.Command && anyLong
}
