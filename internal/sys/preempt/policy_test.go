package preempt

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// load is the runs per second of a process, and their mean wait.
type load struct {
	runs float64
	wait time.Duration
}

// machine is what a process measures when it preempts others, and when it does not.
type machine struct{ eager, batching load }

var (
	ownCPU        = machine{load{5000, 6 * time.Microsecond}, load{1100, 260 * time.Microsecond}}
	besideClients = machine{load{3000, 70 * time.Microsecond}, load{2000, 150 * time.Microsecond}}
	besideABuild  = machine{load{2000, 120 * time.Microsecond}, load{700, 1200 * time.Microsecond}}
	idle          = machine{load{50, 100 * time.Microsecond}, load{50, 2 * time.Millisecond}}
)

// batched returns for how much of the time the process batches.
func (m machine) batched(p *policy, total time.Duration) (batched time.Duration) {
	for delay := trial; total > 0; {
		l := m.eager
		if total -= delay; p.batches {
			l, batched = m.batching, batched+delay
		}
		runs := int64(l.runs * delay.Seconds())
		delay = p.next(sample{delay, runs, time.Duration(runs) * l.wait})
	}
	return batched
}

func TestBatchesOnlyBesideShortTimeSlices(t *testing.T) {
	require.Zero(t, ownCPU.batched(new(policy), time.Hour))
	require.Zero(t, idle.batched(new(policy), time.Hour))
	require.GreaterOrEqual(t, besideClients.batched(new(policy), time.Hour), time.Hour)
	require.Less(t, besideABuild.batched(new(policy), time.Hour), time.Hour/1000)
}

func TestFollowsTheMachine(t *testing.T) {
	var p policy
	besideClients.batched(&p, time.Minute)
	require.Equal(t, trial+steady, idle.batched(&p, time.Minute))
	require.Zero(t, p.backoff)

	besideABuild.batched(&p, time.Hour)
	besideClients.batched(&p, maxBackoff)
	require.True(t, p.batches)

	besideABuild.batched(&p, trial)
	require.False(t, p.batches)
	require.Equal(t, trial, p.backoff, "a single long wait costs little")
}
