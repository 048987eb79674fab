package keyspace

import "time"

// This file decides how much time active expiration takes, and when.

const (
	// Once expiration has been behind for catchUpTime, it runs without pauses, and does catchUpFactor
	// times the work for each hold of a slot lock. The latter matters when many clients queue for the slot.
	catchUpTime   = time.Second
	catchUpFactor = 16

	batchRate    = 50 // removals per second from which they are batched
	batchPercent = 4  // of the memory that may expire between two batches
	batchPeriods = 9  // the longest pause between two batches

	promptTime = time.Minute // without batching, after a removal that had listeners
)

// expirePace returns how long a run may take, and the work for each hold of a slot lock. It starts at
// Redis' share of the period: 25 percent, and 2 more for each effort above 1.
func expirePace(period time.Duration, effort int, behind time.Duration) (limit time.Duration, budget int) {
	urgency := min(float64(effort)*float64(behind)/float64(catchUpTime), 1)
	limit = period * time.Duration(23+2*effort) / 100
	limit += time.Duration(urgency * float64(period-limit))
	return limit, int(visitWork * (1 + urgency*(catchUpFactor-1)))
}

// removals counts what expiration has removed.
type removals struct {
	keys     int   // because of their own TTL
	elements int   // fields and records
	bytes    int64 // of the keys and fields
}

func (n *removals) add(o removals) {
	n.keys += o.keys
	n.elements += o.elements
	n.bytes += o.bytes
}

// frequent reports whether the removals of an interval are worth batching. A batch needs one wake-up,
// and shares the reading of ranges. Rare expirations cost little, so they are notified promptly.
func (n *removals) frequent(interval time.Duration) bool {
	count := n.keys + n.elements
	return count >= batchRate/10 && float64(count) >= batchRate*interval.Seconds()
}

// batchPause returns the time until the next batch, given the removals of an interval and the used memory.
func (n *removals) batchPause(interval time.Duration, used int64, period time.Duration, effort int) time.Duration {
	tolerable := float64(interval) * float64(used) * batchPercent / 100 / float64(n.bytes+1)
	longest := min(batchPeriods*period, surveyPeriod)
	return time.Duration(min(tolerable, float64(longest))) / time.Duration(effort)
}
