package member

import (
	"time"

	"clusternode/internal/datasafety/damage/aside"
	"clusternode/internal/vfs"
)

// watchDamaged counts the recent sets of damaged files for the health checks, and removes old, empty ones. Sets are
// made only before a start, so it ends with the last one.
func (b *Member) watchDamaged(files vfs.FS) {
	dir := aside.In(files, b.cfg)
	for sets := dir.List(); len(sets) > 0 && b.sleep(joinEvery); {
		dir.Sweep(time.Now())
		sets = dir.List()
		b.damages.Store(int64(aside.Recent(sets, time.Now())))
	}
}
