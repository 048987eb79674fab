package backup

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/indexes"
	"clusternode/internal/admin/scratch"
	"clusternode/internal/admin/topology"
	"clusternode/internal/sharedstate"
	"clusternode/internal/vfs"
)

// RestoreOptions are those of [Restore].
type RestoreOptions struct {
	From       string // a backup, a node's directory, an AOF directory, or one RDB or AOF file
	Replace    bool   // overwrite existing keys, function libraries, search indexes, and shared settings and users
	NoShared   bool   // leave out the backup's shared state
	NoSettings bool   // leave out its settings, but not its users and libraries
	Selection

	Scope        topology.Scope
	SkipTenants  []string             // of the source; excludes Scope
	MapDatabases topology.DatabaseMap // excludes Selection.Databases
	NoFunctions  bool                 // restore a source with function libraries into a tenant, without them
	// Stored or Archive, if one is set, is read instead of From.
	Stored      *Stored
	Archive     *Archive
	At          time.Time // the point of the archive; zero for the latest
	Shared      bool      // restore the shared state even if the target is in use
	DeleteExtra bool      // delete the selected keys that the source lacks
	ShiftTTLs   bool      // postpone expiration times by the age of the data
	MaxMemory   int64     // of this process, or 0
	// MissingOnly skips the keys that exist. It excludes Replace.
	MissingOnly bool
	// Resuming keeps existing keys and shared values. Unlike MissingOnly, it restores more than keys. It excludes Replace.
	Resuming bool
	// DryRun changes nothing, and does not call Confirm. The result says what a real run would do.
	DryRun bool
	Loader Loader
	// NewView returns a view in which every slot is served. It is called once; later views are read through its nodes.
	NewView func() (*topology.View, error)
	// Confirm is called before anything changes. An error ends the restore.
	Confirm  func(v *topology.View, keys, files int) error
	Progress Progress
}

// partial reports whether only some keys are restored. Users and settings then stay as they are.
func (o RestoreOptions) partial() bool {
	return !o.all() || o.MissingOnly || o.oneTenant()
}

// oneTenant reports whether the source or the target is a single tenant.
func (o RestoreOptions) oneTenant() bool {
	return o.Scope.IntoTenant() || o.only != nil && o.only.Number != 0
}

// keepsKeys reports whether an existing key is skipped, instead of being a conflict or being replaced.
func (o RestoreOptions) keepsKeys() bool { return o.MissingOnly || o.Resuming }

// needsState reports whether a backup's shared state is read. It has the definition of a tenant that must be created,
// and the tenants' function libraries.
func (o RestoreOptions) needsState() bool {
	return !o.NoShared && (!o.partial() || o.Scope.IntoTenant() || o.restoresTenantLibraries())
}

// RestoreResult is what restore prints as JSON.
type RestoreResult struct {
	// Selected is the sum of Keys, Expired, Skipped, Absent and Remaining. The last two are 0 unless the restore fails.
	Selected  int `json:"keys_selected"`
	Skipped   int `json:"keys_skipped"`   // Existing, Elsewhere and Refused
	Absent    int `json:"keys_absent"`    // accepted by the target, but not found afterwards
	Remaining int `json:"keys_remaining"` // not confirmed before an error

	Keys      int      `json:"keys_restored"`
	Expired   int      `json:"keys_expired"`
	Elsewhere int      `json:"keys_in_other_databases"`
	Strays    int      `json:"keys_of_other_shards"`
	Refused   []string `json:"keys_left_out"`
	Reduced   []string `json:"streams_reduced,omitempty"`
	// Unlinked are time series whose compaction rules cannot work, because their keys are in different slots.
	Unlinked  []string `json:"rules_across_slots,omitempty"`
	Libraries []string `json:"functions_left_out"`
	// LostRules are restored time series that lack a saved rule, because clients have changed one of its keys.
	LostRules []string `json:"rules_lost,omitempty"`

	Existing   int   `json:"keys_existing,omitempty"`
	Unselected int   `json:"keys_in_other_slots,omitempty"`
	TornBytes  int64 `json:"aof_bytes_incomplete,omitempty"`

	Unmatched int `json:"keys_not_matched,omitempty"`
	Deleted   int `json:"keys_deleted,omitempty"`

	TenantsCreated []string         `json:"tenants_created,omitempty"`
	OfRemoved      int              `json:"keys_of_removed_tenants,omitempty"`
	Evicted        map[string]int64 `json:"keys_evicted,omitempty"` // by tenant, during the restore

	Lineage string  `json:"lineage,omitempty"`
	Points  []Point `json:"points,omitempty"`

	Indexes        int      `json:"indexes_restored,omitempty"`
	IndexesLeftOut []string `json:"indexes_left_out,omitempty"`
	SearchRestored bool     `json:"-"` // an index or a dictionary

	SharedRestored bool     `json:"shared_restored,omitempty"`
	SharedLeftOut  []string `json:"shared_left_out,omitempty"`

	LibrariesLoaded []string  `json:"functions_loaded,omitempty"`
	SharedChanged   []string  `json:"shared_changed,omitempty"`
	EvictedOnNodes  int64     `json:"target_evictions,omitempty"` // of any keys
	Passes          int       `json:"passes"`                     // in which keys were sent
	Warnings        []string  `json:"warnings,omitempty"`
	DryRun          *Forecast `json:"dry_run,omitempty"`

	Resume  Resume            `json:"-"`
	Types   map[string]string `json:"-"` // of the first keys whose type is not supported
	Modules []string          `json:"-"` // those whose auxiliary data was left out
}

// Resume is what another run needs to know to finish a failed restore.
type Resume struct {
	Addr       string // a node that has answered, or "" for the one that the user has named
	NoSettings bool   // the shared settings do not suit the target
	// Whether the shared state is restored depends on the target having keys, which the failed run may have
	// changed. These fields record the decision.
	Shared, NoShared bool
}

// restoreRun is one call of Restore.
type restoreRun struct {
	*topology.Access
	RestoreOptions
	dataMemory int64 // what MaxMemory leaves for keys and values, or 0
	source     sourceTenants
	indexes    indexes.Saved
	target     *target

	// Only a dry run has these.
	forecast  *forecast
	conflicts []string
}

// Restore loads RDB files, an AOF or an archive, and tells a.Note, which must be set, about its steps. The result is nil if
// it fails before it begins to write. After a later error, the result counts the keys restored until then.
func Restore(a *topology.Access, o RestoreOptions) (*RestoreResult, error) {
	s := &restoreRun{Access: a, RestoreOptions: o, target: &target{access: a, first: o.NewView}}
	defer s.target.close()
	if len(o.MapDatabases) > 0 {
		s.Databases = slices.Collect(maps.Keys(o.MapDatabases))
	}
	defer memoryBound(o.MaxMemory).limitHeap(0)()
	if o.Archive != nil {
		return s.restoreArchive()
	}
	if o.Stored != nil {
		return s.restoreStored()
	}
	return s.restorePath()
}

// restorePath restores the file or directory From.
func (s *restoreRun) restorePath() (*RestoreResult, error) {
	src, err := findSource(s.From)
	if err == nil {
		err = s.fitOptions(src)
	}
	if err != nil {
		return nil, fmt.Errorf("%w; nothing was changed", err)
	}
	for _, dir := range src.others {
		s.Note("%s has older data, which is not read. To restore that, specify it with --from.", dir)
	}
	if len(src.aofs) == 0 {
		return s.restoreFiles(src.dumps, len(src.dumps))
	}
	work, err := scratch.New()
	if err != nil {
		return nil, fmt.Errorf("cannot replay the AOF: %w; nothing was changed", err)
	}
	defer work.Close()
	replayed, lost, err := s.replay(src, work)
	if err != nil {
		return nil, fmt.Errorf("%w; nothing was changed", err)
	}
	for _, warning := range lost.Indexes {
		s.indexes.AddUnnamed("while replaying the AOF: " + warning)
	}
	result, err := s.restoreFiles([]dump{replayed}, len(src.aofs[0].manifest.Files()))
	if result != nil {
		result.TornBytes = lost.TornBytes
	}
	return result, err
}

// fitOptions finds what the options need to know about files, and fails if one cannot apply to them.
func (s *restoreRun) fitOptions(src source) (err error) {
	hasAOF := len(src.aofs) > 0
	switch {
	case hasAOF && (s.ShiftTTLs || s.MaxMemory > 0):
		return topology.Usagef("--shift-ttls and --max-memory do not apply to an AOF")
	case s.DeleteExtra && (hasAOF || src.dumps[0].slots == nil):
		return topology.Usagef("--delete-extra needs an archive or a backup with its %s, because other files may have only some of the slots", IndexName)
	}
	for i := 0; s.ShiftTTLs && i < len(src.dumps); i++ {
		d := &src.dumps[i]
		created, err := strconv.ParseInt(auxFields(d.fs(), d.name)["ctime"], 10, 64)
		if err != nil {
			return fmt.Errorf("%s does not record its time, which --shift-ttls needs", d.name)
		}
		d.time = time.Unix(created, 0)
	}
	tenants, err := tenantsOfPath(s.From, src)
	if err == nil {
		err = s.selectTenants(tenants)
	}
	if err != nil {
		return err
	}
	if hasAOF && tenants.nodeState != nil {
		s.indexes = indexes.InState(tenants.nodeState, nil)
	}
	s.dataMemory, err = memoryBound(s.MaxMemory).forData()
	return err
}

// restoreFiles is restore with the shared state of the directory From.
func (s *restoreRun) restoreFiles(dumps []dump, files int) (_ *RestoreResult, err error) {
	var state *sharedstate.State
	if s.needsState() {
		if state, err = s.readShared(); err != nil {
			return nil, withoutShared(err)
		}
	} else {
		s.readStateForLibraries()
	}
	if state != nil {
		tenants, err := tenantsOfState(state)
		if err != nil {
			return nil, withoutShared(err)
		}
		s.source.definitions = tenants.definitions
		s.source.state = state
	}
	if state == nil || s.partial() {
		return s.restore(dumps, files, nil)
	}
	inUse := false
	if !s.Shared {
		if inUse, err = s.targetInUse(); err != nil {
			return nil, err
		}
	}
	if inUse {
		s.Note(sharedKept)
		state = nil
	}
	result, err := s.restore(dumps, files, state)
	if result != nil {
		result.Resume.Shared, result.Resume.NoShared = !inUse, inUse
	}
	return result, err
}

// sharedKept explains why the source's shared state is left out.
const sharedKept = "The target is in use, so its users, tenants and settings stay as they are. " +
	"To restore them too, use --shared."

// targetInUse reports whether the target has been used, or is the cluster of the backup, even after FLUSHALL. Its users
// and tenants may then have been deleted on purpose.
func (s *restoreRun) targetInUse() (bool, error) {
	target, err := s.inspectTarget()
	if err != nil || target.used {
		return target.used, err
	}
	files, dir := vfs.FS(vfs.OS), s.From
	if s.Stored != nil {
		files, dir = s.Stored.files, "."
	}
	index, err := readIndex(files, dir)
	if err != nil {
		return false, err
	}
	isMember := func(saved topology.NodeReport) bool {
		return slices.ContainsFunc(s.target.view.Nodes, func(n *topology.Node) bool { return n.ID == saved.ID })
	}
	return slices.ContainsFunc(index.Nodes, isMember), nil
}

// restore loads RDB files and a shared state, which may be nil. files is the number of the user's files that they stand for.
func (s *restoreRun) restore(dumps []dump, files int, state *sharedstate.State) (_ *RestoreResult, err error) {
	shared := &sharedRestore{restoreRun: s}
	if state != nil {
		if shared.backup, err = portable(state, s.NoSettings); err != nil {
			return nil, withoutShared(err)
		}
	}
	found, err := s.survey(dumps)
	if err != nil {
		return nil, fmt.Errorf("%w; nothing was changed", err)
	}
	if err := s.target.look(); err != nil {
		return nil, err
	}
	v := s.target.view
	if found.pinning, err = v.Pinning(); err != nil {
		return nil, fmt.Errorf("%w; nothing was changed", err)
	}
	tenants := &tenantRestore{restoreRun: s, found: found, evicted: map[string]int64{}, counters: map[tenantOnNode]int64{}}
	if err = tenants.plan(state != nil); err == nil {
		err = cmp.Or(tenants.check(), found.fitDatabases(v))
	}
	if err != nil {
		return nil, fmt.Errorf("%w; nothing was changed", err)
	}
	if shared.backup != nil {
		if err := s.tolerate(shared.check()); err != nil {
			return nil, err
		}
		if shared.describe(); isOn(shared.backup, topology.FunctionsSwitch) {
			found.libraries = shared.libraries()
		}
	}
	if err := tenants.findLibraries(); err != nil {
		return nil, fmt.Errorf("%w; nothing was changed", err)
	}
	if s.partial() && s.restoresTenantLibraries() {
		s.Note("Only one tenant's data is restored. Users and settings stay as they are.")
	} else if s.partial() {
		found.libraries = nil
		what := "keys"
		if s.restoresIndexes() && s.indexes.Set != nil {
			what = "keys and their search indexes"
		}
		s.Note("Only %s are restored. Function libraries, users and settings stay as they are.", what)
	}
	if !s.DryRun {
		if err := s.Confirm(v, found.keys[keyWanted], files); err != nil {
			return nil, err
		}
	}
	w := &writer{restoreRun: s, dumps: dumps, found: found, tenants: tenants, shared: shared}
	return w.run()
}

// SomeOf names the first ones of many.
func SomeOf(names []string) string { return SomeWithTypes(names, nil) }

// SomeWithTypes is like SomeOf, and adds the type of each key that types has.
func SomeWithTypes(names []string, types map[string]string) string {
	const most = 10
	out := make([]string, 0, most)
	for _, n := range names[:min(len(names), most)] {
		out = append(out, fmt.Sprintf("%q", n))
		if t := types[n]; t != "" {
			out = append(out, "(type "+t+")")
		}
	}
	if len(names) > most {
		out = append(out, "...")
	}
	return strings.Join(out, " ")
}
