package datasync

import (
	"clusternode/internal/admin/topology"
	"clusternode/slots"
)

// Layout says where the keys of the source are on the target. With the zero value, they keep their database and slot.
type Layout struct {
	Source, Target slots.Pinning
	Databases      topology.DatabaseMap // real numbers

	from, to     slots.Tenant // 0 for the databases that belong to no tenant
	listed       bool         // the user has listed the databases
	skipsTenants bool         // the user has chosen to leave out the source's other tenants
}

// keepsSlots reports whether every key has the same slot on both sides.
func (l *Layout) keepsSlots() bool {
	if l.from != 0 || l.to != 0 {
		return !l.pins()
	}
	return l.Source == l.Target && (l.Source == 0 || len(l.Databases) == 0)
}

// pins reports whether a copied database may be pinned on either side.
func (l *Layout) pins() bool {
	return l.from.Pinned() || l.to.Pinned() || l.from == 0 && l.Source > 0 || l.to == 0 && l.Target > 0
}

// target returns the target's database for one of the source. ok is false if that is not copied.
func (l *Layout) target(source int64) (db int64, ok bool) {
	target, ok := l.Databases.Target(int(source))
	return int64(target), ok
}

// overlaps reports whether a primary of the target may have keys of some slots of the source.
func (l *Layout) overlaps(p *primary, source *slots.Set) bool {
	if l.to.Pinned() {
		return p.slots.Has(l.to.Slot())
	}
	if l.keepsSlots() {
		return commonSlots(&p.slots, source) > 0
	}
	return !p.slots.Empty()
}

// share estimates which part of a source node's copied keys goes to some slots of the target.
func (l *Layout) share(source syncNode, target *slots.Set) float64 {
	if !l.pins() {
		return float64(commonSlots(&source.Slots, target)) / float64(source.Slots.Len())
	}
	var keys float64
	for _, db := range databasesIn(source.info) {
		switch to, copied := l.Databases.Target(int(db.index)); {
		case !copied:
		case l.Target.Pins(to):
			if target.Has(slots.OfDatabase(to)) {
				keys += float64(db.keys)
			}
		case l.Source.Pins(int(db.index)):
			keys += float64(db.keys) * float64(target.Len()) / slots.Count
		default:
			keys += float64(db.keys) * float64(commonSlots(&source.Slots, target)) / float64(source.Slots.Len())
		}
	}
	return keys / float64(max(source.keys, 1))
}

// applyMapped takes the commands that name databases, and those of databases that are not copied.
// It reports false for any other, without reading an argument.
func (a *applier) applyMapped(name string, in *commandReader) (done bool, err error) {
	switch name {
	case "function", "cluster", "trimslots", "move", "copy":
		return false, nil
	case "flushall": // It leaves the source's tenants alone.
		return a.target.Layout.from != 0, nil
	case "swapdb":
		for range 2 {
			db, err := in.number()
			if err != nil {
				return true, err
			}
			if _, copied := a.target.Layout.target(db); copied {
				a.host.LeftOut(name, lacksSwap)
				return true, errSwap
			}
		}
		return true, nil
	}
	_, copied := a.target.Layout.target(a.out.db)
	if !copied && name != "flushdb" {
		err = a.target.Layout.omission(a.out.db)
	}
	return !copied, err
}
