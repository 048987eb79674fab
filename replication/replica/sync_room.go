package replica

import (
	"errors"
	"fmt"
	"io"
	"math"
	"runtime/debug"

	"clusternode/internal/command/errtext"
	"clusternode/internal/snapshot"
	"clusternode/internal/sys/osproc"
	"clusternode/replication"
)

// A replica that must keep its data needs room for the snapshot. It tries the disk (sync_replace.go). If that fails,
// the next attempt loads the snapshot beside the old data, provided that it fits. Otherwise the replica reports that it
// waits, and begins with the disk again.

// room is what earlier attempts have found out.
type room struct {
	diskFailure   error // of the last attempt, so that the next one uses memory instead if that has room
	checksumOnly  bool  // a value was too large to be decoded beside the old data
	outgrewMemory bool  // a load beside the old data ran out of memory, although the estimate allowed it
}

// diskError means that the snapshot could not be stored.
type diskError struct{ error }

// noRoom means that the replica cannot take the snapshot until an operator makes room.
type noRoom struct {
	error
	memory bool // the data does not fit into memory even without the old data; otherwise the disk is the cause
}

// syncKeepingData is a full resynchronization during which the node always has a complete copy.
func (f *follower) syncKeepingData(wire *replication.Wire, in *payloadReader, a replication.Answer) error {
	needed, err := in.usedMemory()
	if err != nil {
		return syncFailed("disk", err)
	}
	diskFailure := f.room.diskFailure
	f.room.diskFailure = nil
	if diskFailure == nil || !f.link.fitsInMemory(needed) {
		f.log(in.p.Line("to disk"))
		err := f.replaceThroughDisk(wire, in, a, needed)
		failure, failed := errors.AsType[diskError](err)
		if !failed {
			return err
		}
		f.room.diskFailure = failure.error
		if !f.canUseMemory(needed) {
			return waitForRoom(failure.error, needed)
		}
		return errtext.Phrase("Cannot store the snapshot of the master: %s. "+
			"The next attempt loads it beside the old data", errtext.Cause(failure.error))
	}
	f.log(in.p.Line("to parser"))
	guard := f.link.newMemoryGuard(in)
	err = f.syncDirectly(wire, in, guard, a, f.link.repl.Identity().ID == a.ID)
	if guard.tripped {
		f.room.outgrewMemory = true
		return waitForRoom(diskFailure, needed)
	}
	return err
}

// canUseMemory reports whether a load beside the old data is expected to succeed. One that has failed is tried again,
// because memory may have been freed, but the replica goes on reporting that it waits.
func (f *follower) canUseMemory(primaryUses int64) bool {
	return !f.room.outgrewMemory && f.link.fitsInMemory(primaryUses)
}

func waitForRoom(diskFailure error, needed int64) error {
	return noRoom{error: fmt.Errorf("the snapshot of its primary, which uses %d MiB of memory, can neither be stored "+
		"on disk (%s) nor be loaded beside the old data", needed>>20, errtext.Cause(diskFailure))}
}

// requireMemory refuses a snapshot that cannot be loaded even without the old data, because no restart could load it
// either. primaryUses is the primary's used_memory or 0. It keeps only what the load itself needs in reserve, because a
// false refusal leaves the shard without its replica.
func (l *Link) requireMemory(checked snapshot.Checked, primaryUses int64) error {
	needed := checked.PlainBytes + checked.IndexBytes
	if l.ks.Compression().Active() { // how well the old data compresses says nothing about the new
		needed = min(needed, primaryUses)
	}
	needed += loadReserve(min(needed, checked.PlainBytes))
	if needed <= l.memoryForData() {
		return nil
	}
	debug.FreeOSMemory() // the garbage of the check
	available := l.memoryForData()
	if needed <= available {
		return nil
	}
	amount := fmt.Sprintf("%d MiB of memory", needed>>20)
	if indexes := checked.IndexBytes >> 20; indexes > 0 {
		amount += fmt.Sprintf(", including %d MiB for search indexes", indexes)
	}
	return noRoom{memory: true, error: fmt.Errorf("the data of its primary needs at least %s, and only %d MiB would "+
		"be available without the old data", amount, available>>20)}
}

// loadReserve is the memory that loading data of this size takes besides the data: partly filled pages, and buffers.
func loadReserve(data int64) int64 { return min(data/4, 16<<20+data/32) }

// memoryForData is the memory that would be available without the node's data.
func (l *Link) memoryForData() int64 {
	old := l.ks.Memory()
	available := min(l.availableMemory(), math.MaxInt64/2) // it is very large if it is unknown
	// HeldBytes includes the blocks of indexes, but not their part on the Go heap.
	held := max(old.HeldBytes, old.EntryBytes+old.TableBytes+old.IndexBytes)
	return available + held + old.SpareBytes + old.PartitionBytes
}

const (
	// A load beside the old data leaves 1/reserveDivisor of the machine's memory to everything else.
	reserveDivisor = 20
	// Loaded data takes up to 1/overheadDivisor more than its used_memory.
	overheadDivisor = 8
	// guardEvery is the most bytes of a snapshot that are read between two looks at the available memory, and
	// guardLeast the fewest. In between, it assumes that a byte may grow to maxExpansion bytes, as with LZF.
	guardEvery   = 1 << 20
	guardLeast   = 16 << 10
	maxExpansion = 100
)

func spareMemory() int64 { return osproc.AvailableMemory() - osproc.SystemMemory()/reserveDivisor }

// fitsInMemory reports whether there is room for data that has this used_memory on the primary.
func (l *Link) fitsInMemory(used int64) bool {
	spare := l.spareMemory()
	return used <= spare-spare/(overheadDivisor+1)
}

var errNoMemory = errors.New("too little memory is available")

// memoryGuard is a reader that fails before the memory runs out. The primary's used_memory is only an estimate,
// because this node may store the same data in another way.
type memoryGuard struct {
	r       io.Reader
	spare   func() int64
	unseen  int // bytes since the last call of spare
	allowed int // how many of those fit for certain, beyond guardLeast
	tripped bool
}

func (l *Link) newMemoryGuard(r io.Reader) *memoryGuard {
	return &memoryGuard{r: r, spare: l.spareMemory}
}

// newLastGuard is for the load of a synchronous replica without data. It trips only when a kill is near.
func (l *Link) newLastGuard(r io.Reader) *memoryGuard {
	if !l.node.Synchronous() {
		return &memoryGuard{r: r, spare: func() int64 { return math.MaxInt64 }}
	}
	reserve := min(osproc.SystemMemory()/reserveDivisor, 64<<20)
	return &memoryGuard{r: r, spare: func() int64 { return l.availableMemory() - reserve }}
}

// explain replaces the error of a load that the guard has stopped.
func (g *memoryGuard) explain(err error) error {
	if g.tripped {
		return noRoom{memory: true, error: errors.New("the data of its primary has used up its memory during the load")}
	}
	return err
}

func (g *memoryGuard) Read(b []byte) (int, error) {
	if g.unseen >= guardLeast+g.allowed {
		spare := g.spare()
		g.unseen = 0
		g.allowed = int(min(max(spare/maxExpansion, 0), guardEvery-guardLeast))
		g.tripped = g.tripped || spare < 0
	}
	if g.tripped {
		return 0, errNoMemory
	}
	n, err := g.r.Read(b[:min(len(b), guardLeast+g.allowed)])
	g.unseen += n
	return n, err
}
