package info

import (
	"clusternode/internal/command/core"
	"clusternode/internal/sys/osproc"
)

// WorkerStats are the counters of one worker. Only the worker's owner may use them.
// A new counter also needs a line in Totals.AddWorker.
type WorkerStats struct {
	Commands     int64
	Imported     int64            // commands from the source of a slot migration
	NetIn        int64            // bytes read from clients
	NetOut       int64            // bytes queued to clients
	Reads        int64            // reads that returned input
	Writes       int64            // attempts to send
	Errors       map[string]int64 // error replies by their code
	ErrorsTotal  int64
	Parked       int64 // commands parked because their slot was locked
	Offloaded    int64 // commands that ran on a pooled worker instead of their loop
	Cycles       int64 // rounds of a loop
	CycleNanos   int64 // the duration of those rounds, without the waits between them
	CommandNanos int64 // the sum of CommandStats.Nanos over all commands

	tooManyErrors bool // there were more than maxErrorCodes different codes
}

// CommandStats is one line of INFO commandstats.
type CommandStats struct {
	Calls, Nanos     int64
	Rejected, Failed int64
}

// maxErrorCodes bounds errorstats, which a client could otherwise grow without limit by inventing error codes.
const maxErrorCodes = 128

// CountError adds an error reply to errorstats. Errors must not be nil.
func (w *WorkerStats) CountError(code string) {
	w.ErrorsTotal++
	_, known := w.Errors[code]
	if !known && len(w.Errors) >= maxErrorCodes {
		w.tooManyErrors = true
		return
	}
	w.Errors[code]++
}

// Totals are the summed counters of several workers. The zero value has no counters per command.
type Totals struct {
	WorkerStats
	Keys       core.Stats
	PerCommand []CommandStats    // by Spec.ID
	LoopTime   osproc.ThreadTime // the CPU time of the event loops
}

// Reset clears the totals and gives them counters for the given number of commands. It reuses their memory, because
// PerCommand is larger than an INFO reply.
func (t *Totals) Reset(commands int) {
	clear(t.Errors)
	perCommand := append(t.PerCommand[:0], make([]CommandStats, commands)...)
	*t = Totals{WorkerStats: WorkerStats{Errors: t.Errors}, PerCommand: perCommand}
}

// Add adds other totals, except for their LoopTime.
func (t *Totals) Add(other *Totals) {
	t.AddWorker(&other.WorkerStats, &other.Keys)
	t.AddCommands(0, other.PerCommand)
}

// AddWorker adds the counters of a worker, except for those per command.
func (t *Totals) AddWorker(w *WorkerStats, keys *core.Stats) {
	t.Commands += w.Commands
	t.NetIn += w.NetIn
	t.NetOut += w.NetOut
	t.Reads += w.Reads
	t.Writes += w.Writes
	t.ErrorsTotal += w.ErrorsTotal
	t.Imported += w.Imported
	t.Parked += w.Parked
	t.Offloaded += w.Offloaded
	t.Cycles += w.Cycles
	t.CycleNanos += w.CycleNanos
	t.CommandNanos += w.CommandNanos
	t.tooManyErrors = t.tooManyErrors || w.tooManyErrors
	if t.Errors == nil && len(w.Errors) > 0 {
		t.Errors = make(map[string]int64)
	}
	for code, n := range w.Errors {
		t.Errors[code] += n
	}
	t.Keys.Hits += keys.Hits
	t.Keys.Misses += keys.Misses
	t.Keys.Expired += keys.Expired
	t.Keys.Restored += keys.Restored
	t.Keys.Dirty += keys.Dirty
}

// AddCommands adds the counters of consecutive commands, of which the first has the ID firstID.
func (t *Totals) AddCommands(firstID int, commands []CommandStats) {
	sums := t.PerCommand[firstID:]
	for i := range commands {
		stats := &commands[i]
		if stats.Calls|stats.Nanos|stats.Rejected == 0 { // most commands are never called
			continue
		}
		sum := &sums[i]
		sum.Calls += stats.Calls
		sum.Nanos += stats.Nanos
		sum.Rejected += stats.Rejected
		sum.Failed += stats.Failed
	}
}

// errorCounts returns what INFO errorstats shows. The caller must not change the map.
// As in Redis 7.2, too many different codes disable the section until CONFIG RESETSTAT.
func (t *Totals) errorCounts() map[string]int64 {
	if t.tooManyErrors || len(t.Errors) > maxErrorCodes {
		return map[string]int64{"ERRORSTATS_DISABLED": 1}
	}
	return t.Errors
}
