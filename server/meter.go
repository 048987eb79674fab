package server

import (
	"math/bits"
	"strings"

	"clusternode/command"
	"clusternode/internal/observe/latency"
	"clusternode/internal/sys/osproc"
	"clusternode/metrics"
)

// meter holds the statistics of one worker. totals.go adds them up.
type meter struct {
	keys       command.Stats
	stats      workerStats
	thread     osproc.ThreadTime // the CPU time of its loop at the last reading
	threadBase osproc.ThreadTime // the loop's CPU time minus that of its current thread
	recent     metrics.RecentPeaks
	perCmd     []cmdStats // by Spec.ID
	changed    uint64     // bit i is set if perCmd has changed at an ID in group i; see statsGroupSize
	times      latency.Histograms
}

// workerStats are counters of one worker.
type workerStats struct {
	commands     int64
	imported     int64 // commands from the source of a slot migration
	netIn        int64 // bytes read from clients
	netOut       int64 // bytes queued to clients
	reads        int64 // reads that returned input
	writes       int64 // attempts to send
	errors       map[string]int64
	errorsTotal  int64
	parked       int64 // commands parked because their slot was locked
	offloaded    int64 // commands that ran on a pooled worker instead of their loop
	cycles       int64 // rounds of a loop
	cycleNanos   int64 // the duration of those rounds, without the waits between them
	commandNanos int64 // the sum of nanos over perCmd
	errorsOver   bool  // there were more prefixes than maxErrorPrefixes
}

// cmdStats is one line of INFO commandstats.
type cmdStats struct {
	calls, nanos     int64
	rejected, failed int64
}

// maxErrorPrefixes bounds errorstats, which a client could otherwise grow without limit by inventing error codes.
const maxErrorPrefixes = 128

// maxErrorCode is the longest first word that errorstats lists. Other errors count as ERR, as in Redis.
const maxErrorCode = 30

func newMeter(table *command.Table) meter {
	return meter{
		stats:  workerStats{errors: make(map[string]int64)},
		perCmd: make([]cmdStats, table.Len()),
		times:  latency.NewHistograms(table),
	}
}

func (m *meter) countInput(c *conn, n int) {
	c.netIn += int64(n)
	m.stats.netIn += int64(n)
	m.stats.reads++
}

// statsGroupSize is the number of commands that share a bit of meter.changed. The last bit covers all remaining ones.
const statsGroupSize = 16

// statsOf returns a command's statistics for a change.
func (m *meter) statsOf(spec *command.Spec) *cmdStats {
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

func (m *meter) countCall(c *conn, spec *command.Spec) {
	m.statsOf(spec).calls++
	m.stats.commands++
	c.commands++
}

func (m *meter) countTime(spec *command.Spec, nanos int64) {
	m.statsOf(spec).nanos += nanos
	m.stats.commandNanos += nanos
}

// errorCode returns the name under which errorstats lists an error reply.
func errorCode(text string) string {
	if i := strings.IndexByte(text[:min(len(text), maxErrorCode+1)], ' '); i >= 0 {
		return strings.Clone(text[:i]) // a map must not keep the whole text
	}
	return "ERR"
}

// countError adds an error reply to errorstats by its first word.
func (m *meter) countError(text string) {
	m.stats.errorsTotal++
	prefix := errorCode(text)
	if _, known := m.stats.errors[prefix]; !known && len(m.stats.errors) >= maxErrorPrefixes {
		m.stats.errorsOver = true
		return
	}
	m.stats.errors[prefix]++
}

// reset clears the counters. The worker's owner calls it.
func (m *meter) reset() {
	errors := m.stats.errors
	clear(errors)
	m.stats = workerStats{errors: errors}
	m.keys = command.Stats{}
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
