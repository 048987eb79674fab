package keyimport

import (
	"errors"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"time"

	"clusternode/internal/admin/backup"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/resp"
	"clusternode/slots"
)

// Options describe an import.
type Options struct {
	Target              string        // the address of a node, from which the cluster is read again at the end
	Move                bool          // delete the keys on the source when the target has saved them
	Replace             bool          // overwrite keys, indexes and libraries that the target already has
	AllowMissingIndexes bool          // succeed even if a search index cannot be copied
	NoFunctions         bool          // leave out the function libraries
	Relay               bool          // use DUMP and RESTORE through this process instead of MIGRATE
	Pipeline            int           // keys per batch
	Timeout             time.Duration // of MIGRATE

	// Progress is called when the transfer of total keys begins. The engine then calls add for each batch of keys, and
	// finally end.
	Progress func(total int) (add func(keys int, doing string), end func())
	// Note is told when the import changes its method.
	Note func(format string, args ...any)
	// Warn is told about evictions on the target that do not fail the import.
	Warn func(text string)
}

// Result is the outcome of an import.
type Result struct {
	Keys      int `json:"keys_imported"`
	Skipped   int `json:"keys_in_other_databases"` // in databases that the cluster lacks
	Libraries int `json:"libraries_imported"`
	backup.ImportedIndexes
}

// Import is a planned import.
type Import struct {
	Keys    int // to import, as counted when the source was opened
	Skipped int // keys in databases that the cluster lacks

	access    *topology.Access
	view      *topology.View
	o         Options
	source    *topology.Node // not a member of the cluster
	databases []int          // those that both sides have
	pinning   slots.Pinning
	owners    [slots.Count]*topology.Node
	indexes   backup.ImportIndexes
	libraries topology.LibrarySet // of the source

	// The state of Run.
	db      int                             // whose keys are being sent
	batches map[*topology.Node][]resp.Value // the keys that wait to be sent, by their owner
	// seen has the hashes of the keys of db that SCAN has returned, because it may return a key twice. It is nil
	// with Replace, which accepts a second copy.
	seen      map[[2]uint64]struct{}
	hashSeeds [2]maphash.Seed
	relay     *relay // nil while the source uses MIGRATE; transfer sets the target in a copy
	losses    *backup.ImportLosses
	imported  int
	report    func(keys int, doing string)
}

// Plan finds the databases of the source that the cluster has, and the owner of each slot. It changes nothing.
func Plan(a *topology.Access, source *Source, v *topology.View, o Options) (*Import, error) {
	pinning, err := v.Pinning()
	if err != nil {
		return nil, err
	}
	im := &Import{
		Keys: source.node.Keys, access: a, view: v, o: o, source: source.node, databases: []int{0}, pinning: pinning,
		indexes: backup.ImportIndexes{
			Source: source.node.Conn, Target: v, Replace: o.Replace, AllowMissing: o.AllowMissingIndexes,
		},
		batches: map[*topology.Node][]resp.Value{},
	}
	for _, db := range slices.Sorted(maps.Keys(source.sizes)) {
		switch has, err := v.HasDatabase(db); {
		case err != nil:
			return nil, err
		case has && db < slots.FirstTenantDB:
			im.databases = append(im.databases, db)
			im.Keys += source.sizes[db]
		default:
			im.Skipped += source.sizes[db]
		}
	}
	if o.Move {
		if err := requirePersistence(v); err != nil {
			return nil, err
		}
	}
	for _, n := range v.Primaries() {
		for slot := range n.Slots.All() {
			im.owners[slot] = n
		}
	}
	return im, nil
}

// CheckIndexes returns the search indexes that are known not to be copied. It changes nothing.
func (im *Import) CheckIndexes() (leftOut []string, err error) {
	expected, err := im.indexes.Check()
	return expected.LeftOut, err
}

// CheckSource fails if the source allows no way to transfer its keys. It changes nothing.
func (im *Import) CheckSource() error {
	if im.Keys == 0 {
		return nil
	}
	if err := checkDump(im.source.Conn, im.o.Relay); err != nil {
		return fmt.Errorf("%w; nothing was changed", err)
	}
	return nil
}

// Run transfers the keys, and checks that the target has kept them. The result is nil if the transfer did not begin.
func (im *Import) Run() (result *Result, err error) {
	if im.losses, err = backup.NewImportLosses(im.access, im.view, im.pinning); err != nil {
		return nil, err
	}
	defer im.losses.Close()
	err = im.sendDatabases()
	result = &Result{Keys: im.imported, Skipped: im.Skipped}
	if err != nil {
		if result.Keys > 0 && im.access.Ctx.Err() == nil { // Evictions may be the cause of the error.
			err = errors.Join(err, im.losses.Finish(im.o.Target, im.o.Warn))
		}
		return result, fmt.Errorf("%w\nImported %s before the error. All keys are still on %s",
			err, errtext.Count(result.Keys, "key"), im.source.Addr)
	}
	var undeleted error
	if im.o.Move && result.Keys > 0 {
		if err := im.secure(); err != nil {
			return result, fmt.Errorf("%w\nAll keys are still on %s", err, im.source.Addr)
		}
		im.losses.Moved = true
		undeleted = im.deleteImported()
	}
	return result, errors.Join(undeleted, im.losses.Finish(im.o.Target, im.o.Warn))
}

// sendDatabases sends the keys of one database after another, and stops at the first error.
func (im *Import) sendDatabases() error {
	var end func()
	im.report, end = im.o.Progress(im.Keys)
	defer end()
	if im.o.Relay {
		im.relay = newRelay(im.source.Conn, im.o)
	}
	if !im.o.Replace {
		im.seen = map[[2]uint64]struct{}{}
		im.hashSeeds = [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}
	}
	for _, im.db = range im.databases {
		clear(im.seen)
		if err := im.source.InDatabase(im.db, im.sendDatabase); err != nil {
			return err
		}
	}
	return nil
}

// CopyIndexes copies the search indexes. Call it after Run, because keys are written faster without indexes.
func (im *Import) CopyIndexes() (backup.ImportedIndexes, error) { return im.indexes.Copy() }
