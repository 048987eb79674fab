package backup

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"clusternode/internal/admin/indexes"
	"clusternode/internal/admin/scratch"
	"clusternode/internal/admin/topology"
	"clusternode/internal/encoding/crc64"
	"clusternode/internal/script"
	"clusternode/internal/vfs"
	"clusternode/rdb"
	"clusternode/slots"
)

var errInterrupted = errors.New("interrupted")

// dump is a file that has keys.
type dump struct {
	name  string
	temp  *scratch.FS // has the file, if it is temporary
	slots *slots.Set  // those of its shard, if an index says so
	entry *File       // what backup.json records about it, or nil

	pinning  slots.Pinning // of the cluster that wrote it; known if slots is
	replayed bool          // it is a temporary file with the data of an AOF or an archive
	time     time.Time     // of its data; set if ShiftTTLs is
	source   int           // of an archive; the files of different ones have no key in common
	exported slots.Tenant  // the file has only this tenant, with the numbers 0 to 15
}

// What becomes of a key in a file.
const (
	keyWanted = iota
	keyExpired
	keyElsewhere  // in a database that the cluster lacks
	keyStray      // its slot belongs to another shard: a move that was broken off has left it
	keyUnselected // outside RestoreOptions.Slots
	keyUnmatched  // outside its Databases or Patterns, or of another tenant
	keyRemoved    // of a tenant that the source had removed
	keyFates
)

func (found *surveyed) judge(d *dump, it rdb.Item) int {
	now := found.now
	if found.shifted {
		now = d.time
	}
	switch {
	case !found.matches(it.DB, it.Name):
		return keyUnmatched
	case d.slots != nil && !d.slots.Has(d.pinning.Of(it.DB, it.Name)):
		return keyStray
	case it.HasExpire && it.ExpireAt <= now.UnixMilli():
		return keyExpired
	}
	return keyWanted
}

// maxTypesKept bounds surveyed.unsupported. Only a few refused keys are named.
const maxTypesKept = 10000

// surveyed is what dump files have.
type surveyed struct {
	Selection
	placement
	removed     func(slots.Tenant) bool // may be nil
	now         time.Time               // for which it holds
	shifted     bool                    // RestoreOptions.ShiftTTLs
	keys        [keyFates]int
	groups      map[keyGroup]int // what fitDatabases adds up
	lacking     map[int]bool     // the target's databases that some primary does not have
	pinning     slots.Pinning    // of the cluster that is restored to
	largest     int64            // bytes of a wanted value; known only with a memory bound
	modules     []string
	libraries   []string          // the code of functions, each once: every shard has the same
	unsupported map[string]string // the types of the first keys that this binary cannot decode
}

// keyGroup stands for keys that are treated alike in any target. Their slots are not known before its pinning is.
type keyGroup struct {
	db, fate          int
	selectedIfSharded bool
}

// wants reports whether an item is a key to restore, and returns its database in the target. Call fitDatabases first.
func (found *surveyed) wants(d *dump, it rdb.Item) (db int, ok bool) {
	if db, ok = found.target(it.DB); !ok || it.Kind != rdb.ItemKey || found.lacking[db] {
		return 0, false
	}
	return db, found.judge(d, it) == keyWanted && (found.Slots == nil || found.selects(found.pinning.Of(db, it.Name)))
}

// selectsGroup reports whether keys are in the selected slots if they go to a database.
func (found *surveyed) selectsGroup(g keyGroup, db int) bool {
	if found.pinning.Pins(db) {
		return found.selects(slots.OfDatabase(db))
	}
	return g.selectedIfSharded
}

// wantedTenants returns the source's tenants that have keys to restore, if they keep their slots.
func (found *surveyed) wantedTenants() map[slots.Tenant]bool {
	wanted := map[slots.Tenant]bool{}
	for g := range found.groups {
		if g.fate == keyWanted && found.selectsGroup(g, g.db) {
			wanted[slots.TenantOf(g.db)] = true
		}
	}
	return wanted
}

// hasKeysFor reports whether a tenant of the target gets keys.
func (found *surveyed) hasKeysFor(t slots.Tenant) bool {
	for g := range found.groups {
		db, placed := found.target(g.db)
		if placed && slots.TenantOf(db) == t && g.fate == keyWanted && found.selectsGroup(g, db) {
			return true
		}
	}
	return false
}

// someTenant returns a tenant that has keys in the files, or 0.
func (found *surveyed) someTenant() (t slots.Tenant) {
	for g := range found.groups {
		t = max(t, slots.TenantOf(g.db))
	}
	return t
}

// survey reads files to their ends. One that is damaged is an error.
func (s *restoreRun) survey(dumps []dump) (*surveyed, error) {
	found := &surveyed{now: time.Now(), Selection: s.Selection, shifted: s.ShiftTTLs, groups: map[keyGroup]int{}, lacking: map[int]bool{}, unsupported: map[string]string{}}
	var last keyGroup // Consecutive keys are mostly alike, and are counted together.
	run := 0
	count := func() {
		if run > 0 {
			found.groups[last] += run
			run = 0
		}
	}
	for _, d := range dumps {
		if !d.replayed {
			s.Note("Reading %s ...", d.name)
		}
		if !d.replayed && !d.hasChecksum() {
			s.Note("%s is not verified against a %s: no checksum is recorded for it.", d.name, IndexName)
		}
		var libraries []script.StoredLibrary
		err := s.read(d, !d.replayed, func(in *rdb.FileReader, it rdb.Item) error {
			switch {
			case indexes.IsField(it):
				s.indexes.Add(it, d.exported)
			case indexes.IsValkeyRecord(it):
				s.indexes.AddValkey(it)
			case it.Kind == rdb.ItemFunction:
				libraries = append(libraries, script.StoredLibrary{Name: script.LibraryName(it.Text), Code: slices.Clone(it.Text)})
			case it.Kind == rdb.ItemModuleAux && !it.Empty && !slices.Contains(found.modules, string(it.Name)):
				found.modules = append(found.modules, string(it.Name))
			case it.Kind == rdb.ItemSlotImport && d.slots == nil: // an index tells which keys are of other shards
				return fmt.Errorf("%s: %w", d.name, rdb.ErrSlotImport)
			case it.Kind == rdb.ItemKey:
				g := keyGroup{it.DB, found.judge(&d, it), found.Slots == nil || found.selects(slots.Of(it.Name))}
				if g != last {
					count()
					last = g
				}
				run++
				if it.Unsupported != nil && len(found.unsupported) < maxTypesKept {
					found.unsupported[it.Unsupported.Key] = it.Unsupported.Type
				}
				if s.dataMemory > 0 && g.fate == keyWanted {
					return found.requireFit(in, it, s.dataMemory)
				}
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		found.addLibraries(libraries)
	}
	count()
	return found, nil
}

// requireFit fails if sending the reader's current value would exceed the memory bound.
func (found *surveyed) requireFit(in *rdb.FileReader, it rdb.Item, bound int64) error {
	start := in.Offset()
	if err := in.Pass(); err != nil {
		return err
	}
	size := in.Offset() - start
	found.largest = max(found.largest, size)
	if size > bound/ValueCopies {
		return fmt.Errorf("the value of %.100q has %d bytes, and sending it takes %d times as many: %w", it.Name, size, ValueCopies, ErrMemory)
	}
	return nil
}

// fitDatabases counts the keys by what becomes of them in this cluster.
func (found *surveyed) fitDatabases(v *topology.View) error {
	for g, n := range found.groups {
		db, placed := found.target(g.db)
		if !placed { // It is left out, or its tenant is still to be created.
			db = g.db
		}
		if _, asked := found.lacking[db]; !asked && slots.TenantOf(db) == 0 {
			has, err := v.HasDatabase(db)
			if err != nil {
				return err
			}
			found.lacking[db] = !has
		}
		switch {
		case !found.selectsGroup(g, db):
			found.keys[keyUnselected] += n
		case found.removed != nil && found.removed(slots.TenantOf(g.db)):
			found.keys[keyRemoved] += n
		case found.lacking[db] && g.fate != keyUnmatched:
			found.keys[keyElsewhere] += n
		default:
			found.keys[g.fate] += n
		}
	}
	return nil
}

func (d *dump) fs() vfs.FS {
	if d.temp != nil {
		return d.temp
	}
	return vfs.OS
}

// read gives all items of a file to f. With checksum it verifies the checksums in the file and in backup.json.
func (s *restoreRun) read(d dump, checksum bool, f func(*rdb.FileReader, rdb.Item) error) error {
	file, err := d.fs().Open(d.name)
	if err != nil {
		return err
	}
	defer file.Close()
	st, err := file.Stat()
	if err != nil {
		return err
	}
	if err := d.verifySize(st.Size()); err != nil {
		return err
	}
	var in io.Reader = file
	sum, verify := sha256.New(), checksum && d.hasChecksum()
	if verify {
		in = io.TeeReader(file, sum)
	}
	r := rdb.NewFileReader(in)
	r.SetChecksum(checksum)
	r.PassModules()
	for {
		if s.Ctx.Err() != nil {
			return errInterrupted
		}
		it, err := r.Next()
		if err == io.EOF && verify {
			if _, err := io.Copy(sum, file); err != nil { // Bytes after the end marker count, too.
				return err
			}
			return d.verifyChecksum(sum.Sum(nil))
		}
		if err == io.EOF && hasCommandAt(file, r.Offset()) {
			return fmt.Errorf("%s is an AOF, because commands follow its RDB data: give it a name that ends in %s", d.name, aofSuffix)
		}
		if err == io.EOF {
			if err := crc64.CheckRDBEnd(file, r.Offset(), st.Size()); err != nil {
				return fmt.Errorf("%s is damaged at offset %d: %w", d.name, r.Offset(), err)
			}
			return nil
		}
		if err != nil {
			return fmt.Errorf("%s: %w", d.name, err)
		}
		if d.exported != 0 && it.DB >= slots.TenantDatabases {
			return fmt.Errorf("%s has database %d, which no tenant has", d.name, it.DB)
		}
		it.DB = d.exported.DB(it.DB)
		if err := f(r, it); err != nil {
			return err
		}
	}
}
