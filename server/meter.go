package server

import (
	"math/bits"
	"strings"

	"clusternode/internal/command/core"
	"clusternode/internal/observe/info"
	"clusternode/internal/observe/latency"
	"clusternode/internal/sys/osproc"
	"clusternode/metrics"
)

// meter holds the statistics of one worker. collector.go adds them up.
type meter struct {
	keys       core.Stats
	stats      info.WorkerStats
	thread     osproc.ThreadTime // the CPU time of its loop at the last reading
	threadBase osproc.ThreadTime // the loop's CPU time minus that of its current thread
	recent     metrics.RecentPeaks
	perCmd     []info.CommandStats // by Spec.ID
	changed    uint64              // bit i is set if perCmd has changed at an ID in group i; see statsGroupSize
	times      latency.Histograms
}

// maxErrorCode is the longest first word that errorstats lists. Other errors count as ERR, as in Redis.
const maxErrorCode = 30

func newMeter(table *core.Table) meter {
	return meter{
		stats:  info.WorkerStats{Errors: make(map[string]int64)},
		perCmd: make([]info.CommandStats, table.Len()),
		times:  latency.NewHistograms(table),
	}
}

func (m *meter) countInput(c *conn, n int) {
	c.netIn += int64(n)
	m.stats.NetIn += int64(n)
	m.stats.Reads++
}

// statsGroupSize is the number of commands that share a bit of meter.changed. The last bit covers all remaining ones.
const statsGroupSize = 16

// statsOf returns a command's statistics for a change.
func (m *meter) statsOf(spec *core.Spec) *info.CommandStats {
	id := spec.ID()
	m.changed |= 1 << min(uint(id)/statsGroupSize, 63)
	return &m.perCmd[id]
}

// changedRanges yields the ranges of perCmd outside of which it is zero. A pooled worker's statistics are collected
// after each use, which may be a single command.
func (m *meter) changedRanges(yield func(from, to int) bool) {
	for groups := m.changed; groups != 0; groups &= groups - 1 {
		group := bits.TrailingZeros64(groups)
		to := min((group+1)*statsGroupSize, len(m.perCmd))
		if group == 63 {
			to = len(m.perCmd)
		}
		if !yield(group*statsGroupSize, to) {
			return
		}
	}
}

func (m *meter) countCall(c *conn, spec *core.Spec) {
	m.statsOf(spec).Calls++
	m.stats.Commands++
	c.commands++
}

func (m *meter) countTime(spec *core.Spec, nanos int64) {
	m.statsOf(spec).Nanos += nanos
	m.stats.CommandNanos += nanos
}

// errorCode returns the name under which errorstats lists an error reply.
func errorCode(text string) string {
	if i := strings.IndexByte(text[:min(len(text), maxErrorCode+1)], ' '); i >= 0 {
		return strings.Clone(text[:i]) // a map must not keep the whole text
	}
	return "ERR"
}

// addTo adds the worker's counters to t. The worker's owner calls it, or the world is stopped.
func (m *meter) addTo(t *info.Totals) {
	t.AddWorker(&m.stats, &m.keys)
	for from, to := range m.changedRanges {
		t.AddCommands(from, m.perCmd[from:to])
	}
}

// reset clears the counters. The worker's owner calls it.
func (m *meter) reset() {
	errors := m.stats.Errors
	clear(errors)
	m.stats = info.WorkerStats{Errors: errors}
	m.keys = core.Stats{}
	for from, to := range m.changedRanges {
		clear(m.perCmd[from:to])
	}
	m.changed = 0
}

// takeOver moves a loop's statistics from old to m, and gives old those of m. It runs on the loop's old thread.
func (m *meter) takeOver(old *meter) {
	m.stats, old.stats = old.stats, m.stats
	m.keys, old.keys = old.keys, m.keys
	m.perCmd, old.perCmd = old.perCmd, m.perCmd
	m.changed, old.changed = old.changed, m.changed
	m.times, old.times = old.times, m.times
	m.recent, m.thread = old.recent, old.threadBase.Plus(osproc.ThreadTimes())
}
