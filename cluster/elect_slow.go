package cluster

import (
	"slices"
	"time"
)

// slowVotes is what the attempts of one failover have found out about the voters' speed. Disks that are too slow for
// one attempt would be too slow for all, so late votes make the next attempts longer.
type slowVotes struct {
	expired []expiredAttempt // the last ones; an attempt that was lost or given up says nothing about speed
	longest time.Duration    // how long the slowest of the late votes took
}

type expiredAttempt struct {
	epoch uint64
	asked time.Duration
}

// maxExpired is more attempts than fit into twice the node timeout.
const maxExpired = 16

func (s *slowVotes) noteExpired(e *election) {
	if len(s.expired) == maxExpired {
		s.expired = slices.Delete(s.expired, 0, 1)
	}
	s.expired = append(s.expired, expiredAttempt{e.epoch, e.asked})
}

// noteLate records a granted vote that no longer counts. The current attempt may have expired since the last tick.
func (s *slowVotes) noteLate(now time.Duration, epoch uint64, current *election) {
	i := slices.IndexFunc(s.expired, func(a expiredAttempt) bool { return a.epoch == epoch })
	if i >= 0 {
		s.longest = max(s.longest, now-s.expired[i].asked)
	} else if epoch != 0 && epoch == current.epoch {
		s.longest = max(s.longest, now-current.asked)
	}
}

// limit returns how long an attempt has to last at least. The maximum is the length of an attempt in Redis.
func (s *slowVotes) limit(nodeTimeout time.Duration) time.Duration {
	return min(2*s.longest, max(2*nodeTimeout, slowest))
}
