package retained

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"clusternode/config"
	"clusternode/internal/datasafety/lineage"
	"clusternode/internal/redislog"
	"clusternode/internal/vfs"
)

// A node that starts over, or whose files are damaged, moves them to a directory of their own. The store reports that
// like a set. It deletes it only if it is expendable and the space is needed.

// Permanent reports whether the files stay when the set expires.
func (set *Set) Permanent() bool { return wasMoved(filepath.Base(set.Dir)) }

func wasMoved(name string) bool {
	return strings.HasPrefix(name, "forgotten-") || strings.HasPrefix(name, "damaged-")
}

// AddForgotten makes a set of the directory to which a forgotten node has moved its files, unless they have no keys.
// end is as in Data.
func (s *Store) AddForgotten(dir string, end lineage.Position) {
	set := s.describeMoved(dir, "the cluster had forgotten the node", func(files) lineage.Position { return end })
	if set == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sets.Store(new(append(slices.Clone(s.Sets()), set)))
	s.review(set)
}

// DescribeDamaged makes a set of the directory to which a node has moved its damaged files. The next Open finds it.
func DescribeDamaged(cfg *config.Config, log *redislog.Logger, dir string) {
	s := &Store{cfg: cfg, log: log, now: time.Now}
	s.describeMoved(dir, "one of the node's files was damaged", files.end)
}

// describeMoved returns nil if the files have no keys, or the description cannot be written.
func (s *Store) describeMoved(dir, reason string, end func(files) lineage.Position) *Set {
	set := &Set{Reason: reason, Rank: Replaced(1, 0), Kept: true, Expires: s.now().Add(lifetime).UTC(), Dir: dir}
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
		set.End = end(f)
	}
	if set.Bytes == 0 {
		return nil
	}
	s.linkSharedState(dir)
	if err := set.describe(dir); err != nil {
		s.log.Warning("Cannot describe the data files in %s, so health does not report them: %v", dir, err)
		return nil
	}
	return set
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
