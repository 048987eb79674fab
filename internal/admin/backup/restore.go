package backup

import (
	"fmt"
	"os"
	"strings"

	"clusternode/internal/admin/topology"
	"clusternode/slots"
)

// RestoreOptions are those of [Restore].
type RestoreOptions struct {
	From     string // a backup, a node's directory, an AOF directory, or one RDB or AOF file
	Replace  bool   // overwrite existing keys, function libraries, and shared settings and users
	NoShared bool   // leave out the backup's shared state
	// Slots, unless it is nil, selects the keys by their slot in the target cluster.
	Slots *slots.Set
	// MissingOnly skips the keys that exist. It excludes Replace.
	MissingOnly bool
	Loader      Loader
	// NewView returns a view in which every slot is served. It is called after the files have been verified.
	NewView func() (*topology.View, error)
	// Confirm is called before anything changes. An error ends the restore.
	Confirm  func(v *topology.View, keys, files int) error
	Progress Progress
}

// partial reports whether only some keys are restored. Libraries, users and settings then stay as they are.
func (o RestoreOptions) partial() bool { return o.Slots != nil || o.MissingOnly }

// RestoreResult is what restore prints as JSON.
type RestoreResult struct {
	Keys      int      `json:"keys_restored"`
	Expired   int      `json:"keys_expired"`
	Elsewhere int      `json:"keys_in_other_databases"`
	Strays    int      `json:"keys_of_other_shards"`
	Refused   []string `json:"keys_left_out"`
	Reduced   []string `json:"streams_reduced,omitempty"`
	Libraries []string `json:"functions_left_out"`

	Existing   int   `json:"keys_existing,omitempty"`
	Unselected int   `json:"keys_in_other_slots,omitempty"`
	TornBytes  int64 `json:"aof_bytes_incomplete,omitempty"`

	SharedRestored bool     `json:"shared_restored,omitempty"`
	SharedLeftOut  []string `json:"shared_left_out,omitempty"`

	Types   map[string]string `json:"-"` // of the first keys whose type is not supported
	Modules []string          `json:"-"` // those whose auxiliary data was left out
}

// restoreRun is one call of Restore.
type restoreRun struct {
	*topology.Access
	RestoreOptions
}

// Restore loads RDB files or an AOF into a cluster, and tells a.Note, which must be set, about its steps. The result is nil if
// it fails before it begins to write. After a later error, the result counts the keys restored until then.
func Restore(a *topology.Access, o RestoreOptions) (*RestoreResult, error) {
	s := &restoreRun{a, o}
	src, err := findSource(o.From)
	if err != nil {
		return nil, fmt.Errorf("%w; nothing was changed", err)
	}
	for _, dir := range src.others {
		s.Note("%s has older data, which is not read. To restore that, specify it with --from.", dir)
	}
	if len(src.aofs) == 0 {
		return s.restore(src.dumps, len(src.dumps))
	}
	work, err := os.MkdirTemp("", "clusternode-restore-")
	if err != nil {
		return nil, fmt.Errorf("cannot replay the AOF: %w. Set TMPDIR to a writable directory; nothing was changed", err)
	}
	defer os.RemoveAll(work)
	replayed, torn, err := s.replay(src, work)
	if err != nil {
		return nil, fmt.Errorf("%w; nothing was changed", err)
	}
	result, err := s.restore([]dump{replayed}, len(src.aofs[0].manifest.Files()))
	if result != nil {
		result.TornBytes = torn
	}
	return result, err
}

// restore loads RDB files. files is the number of the user's files that they stand for.
func (s *restoreRun) restore(dumps []dump, files int) (_ *RestoreResult, err error) {
	shared := &sharedRestore{restoreRun: s}
	if !s.NoShared && !s.partial() {
		if shared.backup, err = readShared(s.From); err != nil {
			return nil, withoutShared(err)
		}
	}
	found, err := s.survey(dumps)
	if err != nil {
		return nil, fmt.Errorf("%w; nothing was changed", err)
	}
	v, err := s.NewView()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	if found.pinning, err = v.Pinning(); err != nil {
		return nil, fmt.Errorf("%w; nothing was changed", err)
	}
	if err := found.fitDatabases(v); err != nil {
		return nil, fmt.Errorf("%w; nothing was changed", err)
	}
	if shared.backup != nil {
		shared.v, shared.node = v, v.SharingNode()
		if err := shared.check(); err != nil {
			return nil, err
		}
		if shared.describe(); isOn(shared.backup, topology.FunctionsSwitch) {
			found.libraries = shared.libraries()
		}
	}
	if s.partial() {
		found.libraries = nil
		s.Note("Only keys are restored. Function libraries, users and settings stay as they are.")
	}
	if err := s.Confirm(v, found.keys[keyWanted], files); err != nil {
		return nil, err
	}
	if !s.Replace && !s.MissingOnly {
		if err := s.requireNoConflicts(v, dumps, found); err != nil {
			return nil, fmt.Errorf("%w; nothing was changed", err)
		}
	}
	if shared.backup != nil {
		if err := shared.turnOn(); err != nil {
			return nil, err
		}
	}
	r, err := s.newRestorer(v, found)
	defer r.close()
	if err == nil {
		err = r.restoreLibraries(v)
	}
	if err == nil {
		err = r.all(dumps)
	}
	r.progress.end()
	result := r.report()
	if err == nil && shared.backup != nil {
		if result.SharedLeftOut, err = shared.finish(); err != nil {
			return result, fmt.Errorf("cannot restore the shared settings and users: %w", err)
		}
		result.SharedRestored = true
	}
	return result, err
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
