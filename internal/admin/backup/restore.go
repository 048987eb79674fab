package backup

import (
	"fmt"
	"strings"

	"clusternode/internal/admin/topology"
)

// RestoreOptions are those of [Restore].
type RestoreOptions struct {
	From     string // a directory of RDB files, or one file
	Replace  bool   // overwrite existing keys, function libraries, and shared settings and users
	NoShared bool   // leave out the backup's shared state
	// NewView returns a view in which every slot is served. It is called after the files have been verified.
	NewView func() (*topology.View, error)
	// Confirm is called before anything changes. An error ends the restore.
	Confirm  func(v *topology.View, keys, files int) error
	Progress Progress
}

// RestoreResult is what restore prints as JSON.
type RestoreResult struct {
	Keys      int      `json:"keys_restored"`
	Expired   int      `json:"keys_expired"`
	Elsewhere int      `json:"keys_in_other_databases"`
	Strays    int      `json:"keys_of_other_shards"`
	Refused   []string `json:"keys_left_out"`
	Reduced   []string `json:"streams_reduced,omitempty"`
	Libraries []string `json:"functions_left_out"`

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

// Restore loads RDB files into a cluster, and tells a.Note, which must be set, about its steps. The result is nil if
// it fails before it begins to write. After a later error, the result counts the keys restored until then.
func Restore(a *topology.Access, o RestoreOptions) (*RestoreResult, error) {
	s := &restoreRun{a, o}
	dumps, err := findDumps(o.From)
	if err != nil {
		return nil, fmt.Errorf("%w; nothing was changed", err)
	}
	shared := &sharedRestore{restoreRun: s}
	if !s.NoShared {
		if shared.backup, err = readShared(o.From); err != nil {
			return nil, withoutShared(err)
		}
	}
	found, err := s.survey(dumps)
	if err != nil {
		return nil, fmt.Errorf("%w; nothing was changed", err)
	}
	v, err := o.NewView()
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
	if err := o.Confirm(v, found.keys[keyWanted], len(dumps)); err != nil {
		return nil, err
	}
	if !s.Replace {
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
