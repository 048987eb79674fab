package backup

import (
	"cmp"
	"errors"
	"fmt"
	"hash/maphash"
	"slices"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/rdb"
)

// deleter implements DeleteExtra. It scans the target, and looks each key up among the sorted hashes of the source's keys. A
// collision can only keep a key. If the hashes do not fit into memory, each of several passes handles some of them.
type deleter struct {
	*restoreRun
	found        *surveyed
	seed         maphash.Seed
	pass, passes uint64
	hashes       []uint64
	deleted      int
}

var errSlotsMoved = errors.New("slots migrated during the restore")

// deleteExtra deletes the selected keys that the files lack, and counts them.
func (s *restoreRun) deleteExtra(dumps []dump, found *surveyed) (int, error) {
	if !s.DryRun {
		s.Note("Deleting the keys that did not exist then ...")
	}
	keys := int64(found.keys[keyWanted] + found.keys[keyExpired])
	perPass := cmp.Or(s.dataMemory, 512<<20) / 10 // 8 bytes each, and room for an uneven division
	passes := keys/perPass + 1
	d := &deleter{restoreRun: s, found: found, seed: maphash.MakeSeed(), passes: uint64(passes), hashes: make([]uint64, 0, keys/passes*9/8)}
	for ; d.pass < d.passes; d.pass++ {
		if err := d.collect(dumps); err != nil {
			return d.deleted, err
		}
		err := d.sweep()
		// A dry run would count keys twice, so it starts again instead.
		for attempt := 0; errors.Is(err, errSlotsMoved) && !s.DryRun && attempt < maxRedirections; attempt++ {
			err = d.sweep()
		}
		if err != nil {
			return d.deleted, fmt.Errorf("cannot delete the extra keys: %w", err)
		}
	}
	return d.deleted, nil
}

func (d *deleter) hash(db int, key []byte) (h uint64, inPass bool) {
	h = maphash.Bytes(d.seed, key) + uint64(db)
	return h, h%d.passes == d.pass
}

func (d *deleter) collect(dumps []dump) error {
	d.hashes = d.hashes[:0]
	for _, file := range dumps {
		err := d.read(file, false, func(_ *rdb.FileReader, it rdb.Item) error {
			db, placed := d.found.target(it.DB)
			if it.Kind != rdb.ItemKey || !placed || !d.selects(d.found.pinning.Of(db, it.Name)) {
				return nil
			}
			// To replace a key with one that has expired is to delete it.
			fate := d.found.judge(&file, it)
			stays := fate == keyWanted || fate == keyExpired && !d.Replace
			if h, inPass := d.hash(db, it.Name); stays && inPass {
				d.hashes = append(d.hashes, h)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	slices.Sort(d.hashes)
	return nil
}

// sweep scans all primaries once.
func (d *deleter) sweep() error {
	if err := d.target.look(); err != nil {
		return err
	}
	for _, n := range d.target.view.Primaries() {
		dbs, err := n.UsedDatabases()
		if err != nil {
			return err
		}
		for _, db := range dbs {
			elsewhere := d.found.pinning.Pins(db) && !n.Slots.Has(d.found.pinning.Of(db, nil))
			if source, placed := d.found.source(db); elsewhere || !placed || !d.hasDatabase(source) {
				continue
			}
			err := n.InDatabase(db, func() error { return d.sweepDatabase(n, db) })
			if isMoved(err) {
				return errSlotsMoved
			}
			if err != nil {
				return err
			}
		}
		if before := n.Slots; !n.Standalone() {
			if err := n.Refresh(); err != nil {
				return err
			}
			if n.Slots != before {
				return errSlotsMoved
			}
		}
	}
	return nil
}

func (d *deleter) sweepDatabase(n *topology.Node, db int) error {
	for cursor := "0"; d.Ctx.Err() == nil; {
		page, err := n.Conn.Do("SCAN", cursor, "COUNT", "1000")
		if err != nil {
			return err
		}
		if len(page.Elems) != 2 {
			return fmt.Errorf("%s: the SCAN reply is malformed", n.Addr)
		}
		var extra []string
		for _, key := range client.ElementTexts(page.Elems[1]) {
			if d.isExtra(n, db, []byte(key)) {
				extra = append(extra, key)
			}
		}
		err = d.unlink(n, db, extra)
		if cursor = page.Elems[0].Str; err != nil || cursor == "0" {
			return err
		}
	}
	return errInterrupted
}

func (d *deleter) unlink(n *topology.Node, db int, keys []string) error {
	if d.DryRun {
		bytes, err := memoryOf(n, keys)
		charge(d.forecast.freed, n, db, bytes)
		d.deleted += len(keys)
		return err
	}
	commands := make([][]string, len(keys))
	for i, key := range keys {
		commands[i] = []string{"UNLINK", key}
	}
	replies, err := n.Conn.All(commands...)
	for _, reply := range replies {
		d.deleted += int(client.IntegerOf(reply))
	}
	return err
}

func (d *deleter) isExtra(n *topology.Node, db int, key []byte) bool {
	slot := d.found.pinning.Of(db, key)
	h, inPass := d.hash(db, key)
	if !inPass || !n.Slots.Has(slot) || !d.selects(slot) || !d.matchesName(key) {
		return false
	}
	_, existed := slices.BinarySearch(d.hashes, h)
	return !existed
}
