package keyspace

import (
	"time"

	"clusternode/slots"
)

// Probe finds locks that make no progress. It costs commands nothing: a sample marks the
// locks that are taken and the executors that have entered, and the stores that unlock and
// leave remove those marks. A keyspace has at most one probe, which one goroutine uses.
type Probe struct {
	ks       *Keyspace
	locks    map[slots.Slot]time.Duration // the marked locks, and for how long they have been
	attempts uint64                       // of the gate, at the last sample
	waited   bool                         // the gate was raised or wanted then
	gate     time.Duration
}

// Standstill says for how long locks have made no progress.
type Standstill struct {
	// Slot is the lock that has been held or reserved for the longest time, SlotFor.
	// It may be one of the ExtraLocks.
	Slot    slots.Slot
	SlotFor time.Duration
	// GateFor is for how long the gate has been raised, or has waited for pinned executors.
	GateFor    time.Duration
	GateRaised bool
	// Working reports that an executor has not left since the last sample, or that the gate
	// is raised. Otherwise nobody is on the way to releasing a lock that stands still.
	Working bool
}

// NewProbe returns the probe of the keyspace.
func (ks *Keyspace) NewProbe() *Probe { return &Probe{ks: ks} }

// Sample takes no slot lock and does not wait for the gate. step counts as the time since the last sample.
func (p *Probe) Sample(step time.Duration) (st Standstill) {
	before := p.locks
	p.locks = nil
	for i := range p.ks.locks.words {
		word, s := &p.ks.locks.words[i], slots.Slot(i)
		v := word.Load()
		if v&(lockHeld|lockReserved) == 0 {
			if v&lockMarked != 0 { // a reservation was cancelled
				word.And(^uint32(lockMarked))
			}
			continue
		}
		var age time.Duration
		if last, known := before[s]; word.Or(lockMarked)&lockMarked != 0 && known {
			age = last + step
		}
		if p.locks == nil {
			p.locks = make(map[slots.Slot]time.Duration)
		}
		if p.locks[s] = age; age > st.SlotFor {
			st.Slot, st.SlotFor = s, age
		}
	}

	g := &p.ks.gate
	st.GateRaised = g.pending.Load()
	attempts, waits := g.attempts.Load(), st.GateRaised || p.ks.GateWanted()
	if p.gate += step; !waits || !p.waited || attempts != p.attempts {
		p.gate = 0
	}
	p.attempts, p.waited, st.GateFor = attempts, waits, p.gate

	g.mu.Lock()
	cells := g.cells
	g.mu.Unlock()
	st.Working = st.GateRaised
	for _, x := range cells {
		if !x.in.CompareAndSwap(cellIn, cellMarked) && x.in.Load() == cellMarked {
			st.Working = true
		}
	}
	return st
}
