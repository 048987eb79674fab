package backup

import (
	"fmt"
	"sync"
	"time"

	"clusternode/slots"
)

// outcome is what became of a key that a restore wanted to send.
type outcome int

const (
	written  outcome = iota
	existing         // the target has a key with its name
	lapsed           // it expired after the survey
	absent           // a lookup did not find it
	outcomes
)

// slotAccount counts the keys of one slot in the last pass that included the slot.
type slotAccount struct {
	keys                       [outcomes]int
	refused, reduced, unlinked []string // as in RestoreResult

	different  int // existing keys whose value or TTL is not that of the source
	unanswered int // commands whose reply was lost
	// A repeated RESTORE gets BUSYKEY for the keys that have survived a failover. These tell them from clients' keys.
	writtenBefore, keptBefore int
}

// settle returns how many keys the restore has written, and how many of other origin it has kept.
func (a *slotAccount) settle() (restored, kept int) {
	survivors := min(max(a.keys[existing]-max(a.keptBefore, a.different), 0), a.writtenBefore)
	return a.keys[written] + survivors, a.keys[existing] - survivors
}

// ledger accounts for keys by slot, so that a slot can be sent again without a list of its keys.
type ledger struct {
	began time.Time // ShiftTTLs counts from here, so that each pass sends the same times

	mu       sync.Mutex // guards what follows while keys are sent
	slots    [slots.Count]slotAccount
	examples []string // of absent keys
	linked   map[seriesKey]*linkedSeries
}

func newLedger() *ledger { return &ledger{linked: map[seriesKey]*linkedSeries{}} }

// reopen prepares slots for another pass.
func (l *ledger) reopen(set *slots.Set) {
	for slot := range set.All() {
		a := &l.slots[slot]
		_, kept := a.settle()
		*a = slotAccount{writtenBefore: a.writtenBefore + a.keys[written] + a.unanswered, keptBefore: max(a.keptBefore, kept)}
	}
}

// total returns the number of keys with an outcome.
func (l *ledger) total(o outcome) (n int) {
	for i := range l.slots {
		n += l.slots[i].keys[o]
	}
	return n
}

// report adds the keys to a result. checked is the ledger of a later lookup, or nil.
func (l *ledger) report(r *RestoreResult, found *surveyed, checked *ledger) {
	r.Selected = found.keys[keyWanted] + found.keys[keyExpired] + found.keys[keyElsewhere]
	r.Expired = found.keys[keyExpired] + l.total(lapsed)
	r.Elsewhere = found.keys[keyElsewhere]
	r.Unselected = found.keys[keyUnselected]
	r.Strays = found.keys[keyStray]
	r.Unmatched = found.keys[keyUnmatched]
	r.OfRemoved = found.keys[keyRemoved]
	for i := range l.slots {
		a := &l.slots[i]
		restored, kept := a.settle()
		gone := 0
		if checked != nil {
			gone = checked.slots[i].keys[absent]
		}
		r.Absent += gone
		r.Keys += max(restored-gone, 0)
		r.Existing += kept - max(gone-restored, 0)
		r.Refused = append(r.Refused, a.refused...)
		r.Reduced = append(r.Reduced, a.reduced...)
		r.Unlinked = append(r.Unlinked, a.unlinked...)
	}
	r.Skipped = r.Existing + r.Elsewhere + len(r.Refused)
	r.Remaining = r.Selected - r.Keys - r.Expired - r.Skipped - r.Absent
}

// requireSum fails unless the replies of the target account for the keys that the survey has counted.
func (r *RestoreResult) requireSum() error {
	if r.Remaining == 0 {
		return nil
	}
	return fmt.Errorf("%d keys were selected, but %d are accounted for: check that nothing writes to the source's files", r.Selected, r.Selected-r.Remaining)
}
