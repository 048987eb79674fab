// Package latency implements the slow log, the latency monitor and the per-command latency
// histograms: SLOWLOG, COMMANDLOG, LATENCY and INFO latencystats.
//
// The server measures durations and reports them to one Tracker. For each command it checks
// Tracking and IsSlow, which are single atomic loads, and records the duration in the Histograms
// of the worker. Histograms have one owner and no lock; the server sums them on request.
//
// The slow log, the monitor and the histograms of pooled workers each have a short mutex. None is
// held while another lock is taken, so a Tracker may be called under the gate or a slot lock.
//
// Start reading at tracker.go.
package latency
