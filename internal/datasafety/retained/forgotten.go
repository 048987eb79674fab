package retained

import (
	"path/filepath"
	"slices"
	"strings"

	"clusternode/internal/vfs"
)

// A node that the cluster has forgotten moves its files to a directory of their own. The store reports that like a set
// until it expires, but never deletes it.

const forgottenPrefix = "forgotten-"

// Permanent reports whether the files stay when the set expires or the disk is short.
func (set *Set) Permanent() bool { return strings.HasPrefix(filepath.Base(set.Dir), forgottenPrefix) }

// AddForgotten makes a set of the directory to which a forgotten node has moved its files, unless they have no keys.
func (s *Store) AddForgotten(dir string) {
	set := &Set{Reason: "the cluster had forgotten the node", Rank: Replaced(1, 0), Expires: s.now().Add(lifetime).UTC(), Dir: dir}
	for _, format := range []Format{RDB, AOF} {
		if f, err := s.findIn(dir, format); err == nil && !f.empty() {
			for _, name := range f.names {
				size, _ := vfs.OS.Size(f.path(name)) // restore reports a missing file
				set.Bytes += size
			}
		}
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
	s.announce(set)
}
