package retained

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"clusternode/internal/datasafety/damage/aside"
	"clusternode/internal/datasafety/lineage"
	"clusternode/internal/vfs"
)

// A node that starts over, or whose files are damaged, moves them to a directory of their own. The store reports that
// like a set, but never deletes it unless it is expendable.

const damagedReason = "one of the node's files was damaged"

// Permanent reports whether the files stay when the set expires.
func (set *Set) Permanent() bool { return wasForgotten(set.Dir) }

func wasForgotten(dir string) bool { return strings.HasPrefix(filepath.Base(dir), "forgotten-") }
func wasDamaged(dir string) bool   { return strings.HasPrefix(filepath.Base(dir), "damaged-") }
func wasMoved(dir string) bool     { return wasForgotten(dir) || wasDamaged(dir) }

// AddForgotten makes a set of the directory to which a forgotten node has moved its files, unless they have no keys.
// end is as in Data.
func (s *Store) AddForgotten(dir string, end lineage.Position) {
	s.adopt(s.describeMoved(dir, "the cluster had forgotten the node", func(files) lineage.Position { return end }))
}

// Loaded is called once the node has loaded its files. If a crash has interrupted the move of damaged files, none of
// those is left then, and their directory becomes a set.
func (s *Store) Loaded() {
	if !s.clustered {
		return
	}
	dirs, err := aside.In(vfs.OS, s.cfg).Finish()
	if err != nil {
		s.log.Warning("Cannot complete a directory of damaged files, so health does not report it: %v", err)
	}
	for _, dir := range dirs {
		s.adopt(s.describeMoved(dir, damagedReason, files.end))
	}
}

// adopt adds the result of describeMoved, which may be nil.
func (s *Store) adopt(set *Set) {
	if set == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	others := slices.DeleteFunc(slices.Clone(s.Sets()), func(o *Set) bool { return o.Dir == set.Dir })
	s.sets.Store(new(append(others, set)))
	s.review(set)
}

// describeDamaged makes a set of each directory to which the node has finished moving damaged files.
func (s *Store) describeDamaged() {
	for _, moved := range aside.In(vfs.OS, s.cfg).List() {
		if exists(filepath.Join(moved.Path, aside.ReasonName)) && readSet(moved.Path) == nil {
			s.describeMoved(moved.Path, damagedReason, files.end)
		}
	}
}

// describeMoved returns nil if the files have no keys, or the description cannot be written.
func (s *Store) describeMoved(dir, reason string, end func(files) lineage.Position) *Set {
	set := &Set{Reason: reason, Rank: Replaced(1, 0), Kept: true, Expires: s.now().Add(lifetime).UTC(), Dir: dir}
	importLog := filepath.Join(dir, s.cfg.String("dbfilename")+ImportLogSuffix)
	dump, _ := s.findIn(dir, RDB) // a missing file has no size
	log, imported := s.movedAOF(dir), s.movedAOF(importLog)
	// appendonly may have been a shared setting in the damaged file, so the times count too.
	current := dump
	if log.size() > 0 && (s.cfg.Bool("appendonly") || log.modified().After(dump.modified())) {
		current = log
	}
	for _, f := range []files{dump, log, imported} {
		if f.size() > 0 && !f.empty() {
			set.Bytes += f.size()
		}
	}
	if imported.size() == 0 { // otherwise the RDB file does not say where the data ends
		set.End = end(current)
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

func (f files) size() (bytes int64) {
	for _, name := range f.names {
		size, _ := vfs.OS.Size(f.path(name)) // restore reports a missing file
		bytes += size
	}
	return bytes
}

func (s *Store) movedAOF(dir string) files {
	if f, err := s.findIn(dir, AOF); err == nil {
		return f
	}
	return s.unlistedAOF(dir)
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
