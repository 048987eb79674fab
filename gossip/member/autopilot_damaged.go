package member

import (
	"time"

	"clusternode/cluster"
	"clusternode/internal/datasafety/damage/aside"
	"clusternode/internal/vfs"
	"clusternode/slots"
)

// watchDamaged counts the recent sets of damaged files for the health checks, and deletes those that are due. Sets are
// made only before a start, so it ends with the last one.
func (b *Member) watchDamaged(files vfs.FS) {
	dir := aside.In(files, b.cfg)
	for sets := dir.List(); len(sets) > 0 && b.sleep(joinEvery); {
		if allServed(b.node.View()) {
			dir.Sweep(time.Now(), b.log)
		}
		sets = dir.List()
		b.damages.Store(int64(aside.Recent(sets, time.Now())))
	}
}

// allServed reports whether every slot has a working owner. Otherwise damaged files may be its last copy.
func allServed(v *cluster.View) bool {
	last := slots.NoNode
	for slot := range slots.Slot(slots.Count) {
		owner := v.Table.Owner(slot)
		if owner == slots.NoNode || owner != last && v.Failed(v.Table.Node(owner).ID) {
			return false
		}
		last = owner
	}
	return v.OK()
}
