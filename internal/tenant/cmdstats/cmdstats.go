package cmdstats

import (
	"maps"
	"math/bits"
	"strings"
	"sync"
	"sync/atomic"
)

// maxErrorCodes bounds the error codes that are listed, because a script can invent them.
const maxErrorCodes = 128

// Table has the statistics of all commands. The zero value is empty. Any goroutine may use it.
type Table struct {
	commands atomic.Pointer[[]*Command] // by command ID; replaced under mu, and never changed

	mu          sync.Mutex
	errors      map[string]int64
	totalErrors int64
}

// Commands returns the statistics by command ID. Those of unused commands are nil or beyond the end.
func (t *Table) Commands() []*Command {
	if all := t.commands.Load(); all != nil {
		return *all
	}
	return nil
}

// Command returns the statistics of a command, and creates them if necessary.
func (t *Table) Command(id int) *Command {
	if all := t.Commands(); id < len(all) && all[id] != nil {
		return all[id]
	}
	return t.add(id)
}

func (t *Table) add(id int) *Command {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := make([]*Command, max(len(t.Commands()), id+1))
	copy(all, t.Commands())
	if all[id] == nil {
		all[id] = new(Command)
	}
	t.commands.Store(&all)
	return all[id]
}

// infoSafe replaces the characters that have a meaning in the text of INFO.
var infoSafe = strings.NewReplacer("#", "_", ":", "_", "\r", "_", "\n", "_")

// CountError counts an error reply by its code.
func (t *Table) CountError(code string) {
	code = infoSafe.Replace(code)
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.errors == nil {
		t.errors = map[string]int64{}
	}
	t.totalErrors++
	if t.errors[code] > 0 || len(t.errors) < maxErrorCodes {
		t.errors[code]++
	}
}

// Errors returns the number of error replies for each listed code, and for all codes.
func (t *Table) Errors() (byCode map[string]int64, total int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return maps.Clone(t.errors), t.totalErrors
}

// Reset empties the table, and frees its memory.
func (t *Table) Reset() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.commands.Store(nil)
	t.errors = nil
	t.totalErrors = 0
}

// A histogram divides each power of two from 2^minBits to 2^maxBits nanoseconds into buckets of equal width.
const (
	minBits, maxBits = 5, 30
	bucketBits       = 3
	buckets          = 1 << bucketBits
)

// Command has the statistics of one command. Its number of calls is the sum of its histogram, which saves an atomic
// operation per call.
type Command struct {
	Nanos, Rejected, Failed atomic.Int64

	histogram [maxBits - minBits]atomic.Pointer[[buckets]atomic.Int64]
}

// Record counts calls that have taken nanos each.
func (c *Command) Record(nanos, calls int64) {
	c.Nanos.Add(nanos * calls)
	nanos = min(max(nanos, 1<<minBits), 1<<maxBits-1)
	power := bits.Len64(uint64(nanos)) - 1
	counts := &c.histogram[power-minBits]
	if counts.Load() == nil {
		counts.CompareAndSwap(nil, new([buckets]atomic.Int64))
	}
	counts.Load()[nanos>>(power-bucketBits)&(buckets-1)].Add(calls)
}

// Durations yields the middle of each bucket that is not empty, and its number of calls.
func (c *Command) Durations(yield func(nanos, calls int64) bool) {
	for i := range c.histogram {
		counts := c.histogram[i].Load()
		if counts == nil {
			continue
		}
		width := int64(1) << (i + minBits - bucketBits)
		for j := range counts {
			calls := counts[j].Load()
			if calls > 0 && !yield(int64(buckets+j)*width+width/2, calls) {
				return
			}
		}
	}
}

// Calls returns the number of recorded calls.
func (c *Command) Calls() (total int64) {
	for _, calls := range c.Durations {
		total += calls
	}
	return total
}
