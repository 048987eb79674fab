package monitor

import "time"

// Status is what INFO and the metrics show.
type Status struct {
	Tilt                 bool
	TiltSince            time.Duration
	RunningScripts       int
	QueuedScripts        int // including the running ones
	SimulateFailureFlags int
	CurrentEpoch         uint64
	SaveError            error // of the last save; set by the driver
	Primaries            []PrimaryStatus
}

// PrimaryStatus describes one monitored primary.
type PrimaryStatus struct {
	Name               string
	Status             string // ok, sdown or odown
	Address            string
	Replicas           int
	UsableReplicas     int
	Sentinels          int // including this one
	UsableSentinels    int
	Quorum             int
	DownAfter          Millis
	FailoverTimeout    Millis
	ParallelSyncs      int
	ConfigEpoch        uint64
	FailoverInProgress bool
}

// Status returns the current state.
func (m *Machine) Status() Status {
	s := Status{
		Tilt: m.inTilt(), TiltSince: time.Duration(m.age(m.tiltSince)) * time.Millisecond,
		RunningScripts: m.runningScripts(), QueuedScripts: len(m.scripts), SimulateFailureFlags: int(m.simulate), CurrentEpoch: m.epoch,
	}
	for _, g := range m.groups {
		status := "ok"
		if g.odownSince != 0 {
			status = "odown"
		} else if g.primary.sdown() {
			status = "sdown"
		}
		usable := 0
		for _, r := range g.replicas {
			if !r.sdown() {
				usable++
			}
		}
		s.Primaries = append(s.Primaries, PrimaryStatus{
			Name: g.name, Status: status, Address: m.announced(g.primary.addr) + ":" + formatInt(g.primary.addr.port),
			Replicas: len(g.replicas), Sentinels: len(g.sentinels) + 1, UsableSentinels: g.usableSentinels(), Quorum: g.quorum,
			UsableReplicas: usable, DownAfter: g.downAfter, FailoverTimeout: g.failoverTimeout, ParallelSyncs: g.parallelSyncs,
			ConfigEpoch: g.configEpoch, FailoverInProgress: g.failover.state != noFailover,
		})
	}
	return s
}
