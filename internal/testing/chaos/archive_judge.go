package chaos

import (
	"fmt"
	"slices"
	"time"
)

// account is one slot of an archiveLoad. Transaction n appends n to two lists and adds it to a sum.
type account struct {
	tag      string
	attempts []attempt // by number; the writer owns them while it runs
	final    []int     // the list that the cluster had in the end
}

// attempt is a client's record of a transaction.
type attempt struct {
	sent, ended time.Time
	outcome     outcome
	length, sum int // from the reply, which identify the state that it produced
}

// balance is the content of an account's keys.
type balance struct {
	first, second []int
	sum           int
}

// stallAfter is the most that the time between two attempts counts for. In a longer pause, the node or the whole machine
// may not have been running.
const stallAfter = 100 * time.Millisecond

// window returns the times at the distance of delay before and after at, not counting stalls.
func (a *account) window(at time.Time, delay time.Duration) (from, to time.Time) {
	next, _ := slices.BinarySearchFunc(a.attempts, at, func(w attempt, at time.Time) int { return w.sent.Compare(at) })
	walk := func(i, step int) time.Time {
		edge, left := at, delay
		for ; i >= 0 && i < len(a.attempts); i += step {
			counted := min(a.attempts[i].sent.Sub(edge).Abs(), stallAfter)
			if counted >= left {
				break
			}
			edge, left = a.attempts[i].sent, left-counted
		}
		return edge.Add(time.Duration(step) * left)
	}
	return walk(next-1, -1), walk(next, 1)
}

// judgeRestore returns an error unless the slot can have had a state at some time between from and to. Without synchronous
// replication, the state may have or lack the writes that a failover discarded.
func (a *account) judgeRestore(got balance, from, to time.Time, synchronous bool) error {
	if !slices.Equal(got.first, got.second) {
		return fmt.Errorf("a transaction is split: the lists differ, with %d and %d elements", len(got.first), len(got.second))
	}
	restored, sum := map[int]bool{}, 0
	for i, n := range got.first {
		if n < 0 || n >= len(a.attempts) || a.attempts[n].outcome == refused || restored[n] {
			return fmt.Errorf("write %d is repeated or was never executed", n)
		}
		restored[n] = true
		sum += n
		switch w := a.attempts[n]; {
		case w.sent.After(to):
			return fmt.Errorf("write %d is too new by %v", n, w.sent.Sub(to))
		case w.outcome == done && (w.length != i+1 || w.sum != sum):
			return fmt.Errorf("write %d follows other writes than it did: it is element %d, and was element %d", n, i+1, w.length)
		case synchronous && i < len(a.final) && a.final[i] != n:
			return fmt.Errorf("write %d was never committed as element %d", n, i+1)
		}
	}
	if sum != got.sum {
		return fmt.Errorf("a transaction is split: the sum is %d instead of %d", got.sum, sum)
	}
	for n, w := range a.attempts {
		due := w.outcome == done && w.ended.Before(from)
		if due && !restored[n] && (synchronous || slices.Contains(a.final, n)) {
			return fmt.Errorf("write %d is missing, and overdue by %v", n, from.Sub(w.ended))
		}
	}
	return nil
}

// lag returns how long before a time a restored state was overwritten by an acknowledged write that no failover discarded.
func (a *account) lag(got balance, at time.Time) time.Duration {
	for n := slices.Max(append([]int{-1}, got.first...)) + 1; n < len(a.attempts); n++ {
		w := a.attempts[n]
		if w.outcome == done && (w.length > len(a.final) || a.final[w.length-1] == n) {
			return max(at.Sub(w.ended), 0)
		}
	}
	return 0
}
