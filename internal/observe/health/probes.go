package health

import (
	"cmp"

	"clusternode/internal/indexstate"
)

// NotLive says why the process should be restarted, or returns "". The state of other nodes never counts.
func (f *Facts) NotLive() string {
	if f.Stall != "" {
		return "execution_stalled: " + f.Stall
	}
	return ""
}

// NotReady says why the node does not count as a working copy of its data, or returns "".
func (f *Facts) NotReady() string {
	switch {
	case f.Stall != "":
		return f.NotLive()
	case f.ShuttingDown:
		return "shutting_down: the node is about to stop"
	case f.Loading:
		return "loading: the node is loading its data"
	case f.Directory.notReady() != "":
		return f.Directory.notReady()
	case f.CannotVote:
		return "cannot_vote: this voter has lost its state, or cannot save its cluster configuration"
	case f.Recovering:
		return "recovering: the node has restarted, and a replica may have newer data"
	case f.Shared.notReady() != "":
		return f.Shared.notReady()
	case f.Search.State == indexstate.Restoring:
		return "indexing: the node is building its search indexes from the data that it has loaded"
	case !f.Replica:
		return ""
	case f.Link.Diverged != "":
		return DivergedReason(f.Link.Diverged)
	case !f.Link.Up:
		return "replica_not_synchronized: " + cmp.Or(f.Link.Failure, "the synchronization with its primary is not complete")
	case f.Link.FarBehind:
		return "replica_not_synchronized: it has not caught up with its primary"
	case f.Synchronous && !f.InSync && !f.Standby.Is:
		return "replica_not_in_sync: its primary has not added it to the in-sync set"
	}
	return ""
}

// EditedFile is the value of Link.Diverged for data that comes from an edited file.
const EditedFile = "edited-file"

// DivergedReason says why a node with this value of Link.Diverged is not ready.
func DivergedReason(command string) string {
	if command == EditedFile {
		return "replica_diverged: loaded an edited file and needs a full resynchronization"
	}
	return "replica_diverged: could not apply '" + command + "' and needs a full resynchronization"
}
