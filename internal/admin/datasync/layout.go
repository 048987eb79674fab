package datasync

import (
	"cmp"
	"errors"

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

var errFromOtherDatabase = errors.New("it brings keys from a database that is not copied: add that database to --map-db")

// applyMapped takes the commands that name databases, and those of databases that are not copied.
// It reports false for any other, without reading an argument.
func (a *applier) applyMapped(name string, in *commandReader) (done bool, err error) {
	switch name {
	case "function", "cluster", "trimslots":
		return false, nil
	case "flushall": // It leaves the source's tenants alone.
		return a.target.Layout.from != 0, nil
	case "move":
		return true, a.moveMapped(in)
	case "copy":
		return true, a.copyMapped(in)
	case "swapdb":
		for range 2 {
			db, err := in.number()
			if err != nil {
				return true, err
			}
			switch _, copied := a.target.Layout.target(db); {
			case copied && (a.target.Layout.from != 0 || a.target.Layout.to != 0):
				return true, Transient(errors.New("a tenant's databases cannot be swapped"))
			case copied:
				return true, errors.New("it cannot be applied with --map-db")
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

// moveMapped applies MOVE key db.
func (a *applier) moveMapped(in *commandReader) (err error) {
	if a.key, err = in.word(a.key); err != nil {
		return err
	}
	db, err := in.number()
	if err = cmp.Or(err, a.target.Layout.omission(db)); err != nil {
		return err
	}
	_, from := a.target.Layout.target(a.out.db)
	db, to := a.target.Layout.target(db)
	var l *link
	switch {
	case from && to:
		if l, err = a.out.keyCommand("move", a.key, 1); err == nil {
			l.number(db)
		}
	case from:
		_, err = a.out.keyCommand("del", a.key, 0)
	case to:
		err = errFromOtherDatabase
	}
	return keyError(a.key, err)
}

// copyMapped applies COPY key destination [DB db] [REPLACE].
func (a *applier) copyMapped(in *commandReader) (err error) {
	if a.key, err = in.word(a.key); err != nil {
		return err
	}
	destination, err := in.word(nil)
	db := a.out.db
	for err == nil && in.left > 0 {
		var option string
		if option, err = in.keyword(); err == nil && option == "db" {
			db, err = in.number()
		}
	}
	if err = cmp.Or(err, a.target.Layout.omission(db)); err != nil {
		return err
	}
	_, from := a.target.Layout.target(a.out.db)
	db, to := a.target.Layout.target(db)
	switch {
	case !to:
		return nil
	case !from:
		return keyError(a.key, errFromOtherDatabase)
	}
	a.inexact.follow(a.key, destination)
	l, err := a.out.textCommand("copy", a.key, 1, string(destination), "REPLACE", "DB")
	if err == nil {
		l.number(db)
	}
	return keyError(a.key, err)
}
