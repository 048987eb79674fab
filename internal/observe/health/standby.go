package health

import (
	"fmt"
	"math/bits"
	"strings"
	"time"
)

// Standby describes one node's part in a cluster with standby regions. The zero value is a cluster without them.
type Standby struct {
	Is  bool          // the node is outside the active region
	Lag time.Duration // behind a primary in another region; negative if it is unknown

	// The rest describes a primary with slots.
	Protected        bool // it has a standby in another region
	OnlyStandbys     bool // no replica that responds could be elected, because all are standbys
	DeletionWaitsFor string
	Backlog          Backlog

	OtherUsers bool // it has ACL users besides default and masteruser
	Libraries  bool // it has function libraries
}

// Backlog relates repl-backlog-size to the recent writes of a primary.
type Backlog struct {
	Bytes          int64
	BytesPerSecond float64
}

const (
	// MaxStandbyLag is the lag above which a standby is reported.
	MaxStandbyLag = maxSilentSeconds * time.Second
	// minBacklogSeconds is the length of an outage that should not cause a full resynchronization.
	minBacklogSeconds = 60
	// maxBacklogSeconds is the result for a primary that is idle.
	maxBacklogSeconds = 24 * 60 * 60
)

// Seconds returns for how long a replica can be disconnected without needing a full resynchronization.
func (b Backlog) Seconds() int64 {
	if b.BytesPerSecond*maxBacklogSeconds <= float64(b.Bytes) {
		return maxBacklogSeconds
	}
	return int64(float64(b.Bytes) / b.BytesPerSecond)
}

// advisedMiB covers at least twice the minimum. It is a power of two, so that the advice does not follow every change of the rate.
func (b Backlog) advisedMiB() int64 {
	return 1 << bits.Len64(uint64(b.BytesPerSecond*2*minBacklogSeconds)>>20)
}

func (s *Standby) judge(l *findings, shared *Shared) {
	if s.Is && s.Lag > MaxStandbyLag {
		l.add(StandbyLagging, "INFO replication", "is a standby that is over %d seconds behind its primary, and a promotion could lose the writes of that time. "+
			"Check the network between the regions and its CPU, or reduce the write rate. To see the state of its link, run:", maxSilentSeconds)
	}
	if s.DeletionWaitsFor != "" {
		l.add(DeletionWaiting, "", "keeps the keys of migrated slots in memory until the standbys know their new owner. It is waiting for %s.",
			strings.TrimRight(s.DeletionWaitsFor, "."))
	}
	if s.OnlyStandbys {
		l.add(NoReplica, "", "has only standbys, which are not elected automatically. Restart or add a replica in the active region.")
	}
	if !s.Protected {
		return
	}
	if seconds := s.Backlog.Seconds(); seconds < minBacklogSeconds {
		size := fmt.Sprintf("%dmb", s.Backlog.advisedMiB())
		l.add(BacklogTooSmall, "CONFIG SET repl-backlog-size "+size,
			"has a replication backlog for only %d seconds of its current writes. After a longer outage, its standbys need a full resynchronization. "+
				"The backlog counts toward maxmemory, so raise that by the same amount first, if the hosts have the memory. "+
				"Then raise the size on all nodes of the shard, in their configuration files and with:", seconds)
	}
	const share = "Sharing needs cluster-secret or tls-cluster. To share them, run:"
	if s.OtherUsers && !shared.Users {
		l.add(UsersNotShared, "CLUSTER CONFIG SET cluster-shared-users yes", "has ACL users that are not shared, so a change of them does not reach the standby region. "+share)
	}
	if s.Libraries && !shared.Functions {
		l.add(FunctionsNotShared, "CLUSTER CONFIG SET cluster-shared-functions yes", "has function libraries that are not shared. Each shard replicates its own, "+
			"so the shards can have different versions after a promotion. "+share)
	}
}
