package snapshot

import (
	"math/rand/v2"
	"time"

	"clusternode/config"
)

// pacer applies rdb-key-save-delay or key-load-delay. A value of n waits n microseconds for each key,
// and -n waits one microsecond for every n-th key on average.
type pacer struct {
	delay    config.Var
	canceled func() bool // nil if the work cannot be canceled
	owed     time.Duration
}

const (
	// sleepAtLeast is the shortest sleep that the system can do with some precision.
	sleepAtLeast = time.Millisecond
	// sleepAtMost is how long a pacer takes to notice a cancellation, or that the delay was turned off.
	sleepAtMost = 20 * time.Millisecond
)

// wait is called once for each key. It adds up short delays.
func (p *pacer) wait() {
	d := p.delay.Load()
	switch {
	case d == 0:
		return
	case d > 0:
		p.owed += time.Duration(d) * time.Microsecond
	case rand.Int64N(-d) == 0:
		p.owed += time.Microsecond
	}
	if p.owed < sleepAtLeast {
		return
	}
	for p.owed > 0 && !p.interrupted() {
		part := min(p.owed, sleepAtMost)
		time.Sleep(part)
		p.owed -= part
	}
	p.owed = 0
}

func (p *pacer) interrupted() bool {
	return p.delay.Load() == 0 || p.canceled != nil && p.canceled()
}
