package retained

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"clusternode/internal/vfs"
)

// A node that starts over moves its files to a directory of their own. The store reports that like a set. It deletes it
// only if it is expendable and the space is needed.

const forgottenPrefix = "forgotten-"

// Permanent reports whether the files stay when the set expires.
func (set *Set) Permanent() bool { return strings.HasPrefix(filepath.Base(set.Dir), forgottenPrefix) }

// AddForgotten makes a set of the directory to which a forgotten node has moved its files, unless they have no keys.
func (s *Store) AddForgotten(dir string) {
	set := &Set{Reason: "the cluster had forgotten the node", Rank: Replaced(1, 0), Kept: true, Dir: dir}
	set.Expires = s.now().Add(lifetime).UTC()
	formats := []Format{AOF, RDB}
	if s.cfg.Bool("appendonly") { // the last one is that which the node would load
		slices.Reverse(formats)
	}
	for _, format := range formats {
		f, err := s.findIn(dir, format)
		if err != nil && format == AOF {
			f = s.unlistedAOF(dir)
		} else if err != nil {
			continue
		}
		if f.empty() {
			continue
		}
		for _, name := range f.names {
			size, _ := vfs.OS.Size(f.path(name)) // restore reports a missing file
			set.Bytes += size
		}
		set.End = f.end()
	}
	if set.Bytes == 0 {
		return
	}
	s.linkSharedState(dir)
	if err := set.describe(dir); err != nil {
		s.log.Warning("Cannot describe the data files in %s, so health does not report them: %v", dir, err)
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sets.Store(new(append(slices.Clone(s.Sets()), set)))
	s.review(set)
}

// unlistedAOF returns the files of an AOF whose manifest is damaged or missing, in the order of their sequence numbers.
func (s *Store) unlistedAOF(dir string) files {
	f, aofDir := files{dir: dir}, s.cfg.String("appenddirname")
	names, _ := vfs.OS.List(filepath.Join(dir, aofDir)) // most nodes have no AOF
	slices.SortFunc(names, func(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) })
	var increments []string
	for _, name := range names {
		switch path := filepath.Join(aofDir, name); {
		case strings.HasSuffix(name, ".incr.aof"):
			increments = append(increments, path)
		case strings.HasSuffix(name, ".base.rdb"), strings.HasSuffix(name, ".base.aof"):
			f.snapshot, f.names = path, []string{path}
		}
	}
	f.names = append(f.names, increments...)
	return f
}
