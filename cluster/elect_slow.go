package cluster

import (
	"slices"
	"time"
)

// slowVotes is what the attempts of one failover have found out about the voters' speed. Disks that are too slow for
// one attempt would be too slow for all, so late votes make the next attempt longer.
type slowVotes struct {
	expired []uint64      // the epochs of the last attempts that ran out of time
	late    bool          // a vote has arrived for one of them
	limit   time.Duration // of the last attempt, or 0 if none had to be longer
}

// maxExpired is more attempts than fit into twice the node timeout.
const maxExpired = 16

func (s *slowVotes) noteExpired(epoch uint64) {
	if len(s.expired) == maxExpired {
		s.expired = slices.Delete(s.expired, 0, 1)
	}
	s.expired = append(s.expired, epoch)
}

// noteIgnored takes a vote that no longer counts. One for an attempt that was lost or given up says nothing about speed.
func (s *slowVotes) noteIgnored(v *vote, current uint64) {
	if v.granted && (v.epoch == current || slices.Contains(s.expired, v.epoch)) {
		s.late = true
	}
}

// stretch returns the length of an attempt that begins now, or 0 for the usual one. It doubles up to Redis' limit.
func (s *slowVotes) stretch(nodeTimeout, floor time.Duration) time.Duration {
	if s.late {
		last := max(s.limit, nodeTimeout/electionTimeout, floor)
		s.limit = min(2*last, max(2*nodeTimeout, slowest))
		s.late = false
	}
	return s.limit
}
