package primary

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"clusternode/config"
	"clusternode/internal/storage/spill"
	"clusternode/internal/vfs"
)

const (
	// Disk buffers leave a tenth of the disk free, up to maxDiskReserve, besides the room for a snapshot.
	diskReserveDivisor = 10
	maxDiskReserve     = 2 << 30

	// diskSuspension is how long the disk is not used after it has lost a buffer. The replica's next attempt might
	// fail in the same way, although memory alone would do.
	diskSuspension = 5 * time.Minute
	// diskHangsAfter is the duration of a file operation from which the disk counts as hung.
	diskHangsAfter = 5 * time.Second
)

var (
	errDiskLimit    = errors.New("repl-disk-buffer-limit is reached")
	errDiskShort    = errors.New("the node needs the disk space for its data files")
	errDiskHangs    = errors.New("the disk does not respond")
	errDiskInMemory = errors.New("dir is on a file system in memory")
)

// diskBudget decides how much space the disk buffers of all replicas may take. It is safe for concurrent use.
type diskBudget struct {
	// Constant. Tests replace create and space.
	cfg        *config.Config
	limit      config.Var // repl-disk-buffer-limit
	dataBytes  func() int64
	aofFailing func() bool // may be nil
	create     func(dir string) (spill.File, error)
	space      func(dir string) (free, total int64)

	used    atomic.Int64 // the size of all files
	fault   atomic.Pointer[incident]
	writing vfs.Stopwatch
	reading vfs.Stopwatch
}

// incident is a failure that matters for a limited time.
type incident struct {
	err   error
	until time.Time
}

// recent returns the error, or nil if there is no incident or its time has passed.
func (i *incident) recent() error {
	if i == nil || time.Now().After(i.until) {
		return nil
	}
	return i.err
}

func newDiskBudget(o Options) *diskBudget {
	d := &diskBudget{
		cfg: o.Config, limit: o.Config.Var("repl-disk-buffer-limit"), dataBytes: o.Keyspace.UsedMemory,
		create: createOnDisk, space: vfs.DiskSpace,
	}
	if o.AOF != nil {
		d.aofFailing = o.AOF.AOFFailing
	}
	return d
}

func createOnDisk(dir string) (spill.File, error) {
	if spill.InMemory(dir) {
		return nil, errDiskInMemory
	}
	return spill.Create(dir)
}

func (d *diskBudget) persists() bool {
	return d.cfg.Bool("appendonly") || len(d.cfg.Strings("save")) > 0
}

// enabled reports whether the directives allow disk buffers.
func (d *diskBudget) enabled() bool {
	wantsNoDataOnDisk := d.cfg.Bool("rdb-del-sync-files") && !d.persists()
	return d.limit.Load() > 0 && !wantsNoDataOnDisk
}

// suspend keeps buffers from growing for diskSuspension.
func (d *diskBudget) suspend(cause error) {
	d.fault.Store(&incident{fmt.Errorf("the disk has failed recently: %w", cause), time.Now().Add(diskSuspension)})
}

func (d *diskBudget) hangs() bool {
	return max(d.writing.Elapsed(), d.reading.Elapsed()) > diskHangsAfter
}

// spare returns the free bytes in dir that the node's data files do not need. If that is negative, the buffers must
// be freed.
func (d *diskBudget) spare(dir string) int64 {
	if d.aofFailing != nil && d.aofFailing() { // the free space does not show a quota
		return -1
	}
	free, total := d.space(dir)
	if total == 0 { // unknown
		return 0
	}
	free -= min(total/diskReserveDivisor, maxDiskReserve)
	if d.persists() || !d.cfg.Bool("repl-diskless-sync") {
		free -= d.dataBytes() // for the next save or AOF rewrite
	}
	return free
}

// take accounts for n more bytes, or returns why a file may not grow. Buffers leave as much spare space as they use,
// because the AOF grows by the same writes.
func (d *diskBudget) take(n, spare int64) error {
	err := d.fault.Load().recent()
	switch used := d.used.Add(n); {
	case used > d.limit.Load():
		err = errDiskLimit
	case used > spare:
		err = errDiskShort
	}
	if err != nil {
		d.used.Add(-n)
	}
	return err
}
