package member

import (
	"sync/atomic"
	"time"

	"clusternode/internal/observe/health"
	"clusternode/metrics"
)

// writesSampledEvery makes the meter's 16 samples cover about a minute, so that a short burst does not count as the write rate.
const writesSampledEvery = 4 * time.Second

// writeRate measures the growth of a primary's replication stream.
type writeRate struct {
	meter   metrics.Meter
	sampled atomic.Int64 // Unix nanoseconds; 0 after a reset
}

// SampleWrites takes the replication offset, at least once a second. It does nothing in a cluster without regions.
func (b *Member) SampleWrites(offset int64, loaded bool, now time.Time) {
	w, regions := &b.writes, b.node.View().Regions()
	last := w.sampled.Load()
	measures := loaded && regions.Self.Owner // loading and a full resynchronization make the offset jump
	switch {
	case !measures && last != 0:
		w.sampled.Store(0)
		w.meter.Reset()
	case measures && now.Sub(time.Unix(0, last)).Abs() >= writesSampledEvery:
		w.sampled.Store(now.UnixNano())
		w.meter.Sample(offset, now)
	}
}

func (b *Member) backlog() health.Backlog {
	return health.Backlog{Bytes: b.cfg.Int("repl-backlog-size"), BytesPerSecond: b.writes.meter.PerSecond()}
}

// describeStandby adds what the cluster knows about regions to the facts of a node.
func (s *Voting) describeStandby(f *health.Standby) {
	regions := s.view.Regions()
	if !regions.On() {
		return
	}
	f.Is, f.Lag = regions.Self.Standby, regions.Lag.Load()
	f.DeletionWaitsFor, f.Backlog = regions.DeletionWaitsFor, s.backlog()
	if !regions.Self.Owner {
		return
	}
	electable := false
	for _, m := range s.layout.Members {
		if m.Primary == regions.Self.ID {
			f.Protected = f.Protected || regions.Distant(m.ID)
			electable = electable || m.Up && !m.Standby
		}
	}
	f.OnlyStandbys = f.Protected && !electable && s.view.Durability().Async() // a synchronous shard reports single-copy
}
