package replica

import (
	"errors"
	"fmt"
	"io"

	"clusternode/internal/command/errtext"
	"clusternode/internal/sys/osproc"
	"clusternode/replication"
)

// A replica that must keep its data needs room for the snapshot. It tries the disk (sync_replace.go). If that fails,
// the next attempt loads the snapshot beside the old data, provided that it fits. Otherwise the replica reports that it
// waits, and begins with the disk again.

// room is what earlier attempts have found out.
type room struct {
	diskFailure  error // of the last attempt, if the next one is to use memory instead
	checksumOnly bool  // a value was too large to be decoded beside the old data
}

// diskError means that the snapshot could not be stored.
type diskError struct{ error }

// noRoom means that neither the disk nor the memory can take the snapshot.
type noRoom struct{ error }

// syncKeepingData is a full resynchronization during which the node always has a complete copy.
func (f *follower) syncKeepingData(wire *replication.Wire, in *payloadReader, a replication.Answer) error {
	needed, err := in.usedMemory()
	if err != nil {
		return syncFailed("disk", err)
	}
	diskFailure := f.room.diskFailure
	f.room.diskFailure = nil
	if diskFailure == nil || !fitsInMemory(needed) {
		f.log(in.p.Line("to disk"))
		err := f.replaceThroughDisk(wire, in, a)
		failure, failed := errors.AsType[diskError](err)
		switch {
		case !failed:
			return err
		case !fitsInMemory(needed):
			return waitForRoom(failure.error, needed)
		}
		f.room.diskFailure = failure.error
		return errtext.Phrase("Cannot store the snapshot of the master: %s. "+
			"The next attempt loads it beside the old data", errtext.Cause(failure.error))
	}
	f.log(in.p.Line("to parser"))
	guard := newMemoryGuard(in)
	err = f.syncDirectly(wire, in, guard, a, f.link.repl.Identity().ID == a.ID)
	if guard.tripped {
		return waitForRoom(diskFailure, needed)
	}
	return err
}

func waitForRoom(diskFailure error, needed int64) error {
	return noRoom{fmt.Errorf("the snapshot of its primary, which uses %d MiB of memory, can neither be stored on disk "+
		"(%s) nor be loaded beside the old data", needed>>20, errtext.Cause(diskFailure))}
}

const (
	// A load beside the old data leaves 1/reserveDivisor of the machine's memory to everything else.
	reserveDivisor = 20
	// Loaded data takes up to 1/overheadDivisor more than its used_memory.
	overheadDivisor = 8
	// guardEvery is how many bytes of a snapshot are read between two looks at the available memory.
	guardEvery = 1 << 20
)

func spareMemory() int64 { return osproc.AvailableMemory() - osproc.SystemMemory()/reserveDivisor }

// fitsInMemory reports whether there is room for data that has this used_memory on the primary.
func fitsInMemory(used int64) bool {
	spare := spareMemory()
	return used <= spare-spare/(overheadDivisor+1)
}

var errNoMemory = errors.New("too little memory is available")

// memoryGuard is a reader that fails before the memory runs out. The primary's used_memory is only an estimate,
// because this node may store the same data in another way.
type memoryGuard struct {
	r       io.Reader
	spare   func() int64
	unseen  int // bytes since the last call of spare
	tripped bool
}

func newMemoryGuard(r io.Reader) *memoryGuard { return &memoryGuard{r: r, spare: spareMemory} }

func (g *memoryGuard) Read(b []byte) (int, error) {
	if g.unseen >= guardEvery {
		g.unseen = 0
		g.tripped = g.tripped || g.spare() < 0
	}
	if g.tripped {
		return 0, errNoMemory
	}
	n, err := g.r.Read(b[:min(len(b), guardEvery)])
	g.unseen += n
	return n, err
}
