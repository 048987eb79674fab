package info

import (
	"time"

	"clusternode/metrics"
)

// Rates are the moving averages behind the instantaneous_* fields of INFO stats. They are safe for concurrent use.
type Rates struct {
	Commands, NetIn, NetOut metrics.Meter
	Cycles, CycleNanos      metrics.Meter // rounds of the event loops, and their duration
	KeyUses                 metrics.Meter // reads and changes of keys; not in INFO
	LocalCommands           metrics.Meter // commands other than those of slot imports; not in INFO
}

// Sample records the totals at a point in time. The server's cron calls it.
func (r *Rates) Sample(t *Totals, now time.Time) {
	r.Commands.Sample(t.Commands, now)
	r.KeyUses.Sample(t.Keys.Dirty+t.Keys.Hits+t.Keys.Misses, now)
	r.LocalCommands.Sample(t.Commands-t.Imported, now)
	r.NetIn.Sample(t.NetIn, now)
	r.NetOut.Sample(t.NetOut, now)
	r.Cycles.Sample(t.Cycles, now)
	r.CycleNanos.Sample(t.CycleNanos, now)
}

// Reset discards all samples, for CONFIG RESETSTAT.
func (r *Rates) Reset() {
	meters := []*metrics.Meter{&r.Commands, &r.NetIn, &r.NetOut, &r.Cycles, &r.CycleNanos, &r.KeyUses, &r.LocalCommands}
	for _, m := range meters {
		m.Reset()
	}
}
