package retained

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"clusternode/aof"
	"clusternode/internal/observe/activity"
	"clusternode/internal/vfs"
	"clusternode/rdb"
)

const maxManifest = 1 << 20

// Format selects the RDB file or the AOF.
type Format int

// The formats.
const (
	RDB Format = iota
	AOF
)

// files are a node's data files of one format. Their names are relative to dir.
type files struct {
	dir      string
	snapshot string   // the RDB file or the base of the AOF; may be empty
	names    []string // all but the manifest

	manifestName string
	manifest     []byte
}

// find lists the files. The error is fs.ErrNotExist if there are none.
func (s *Store) find(format Format) (f files, err error) {
	f.dir = s.cfg.String("dir")
	if format == RDB {
		f.snapshot = s.cfg.String("dbfilename")
		f.names = []string{f.snapshot}
		_, err = os.Stat(f.path(f.snapshot))
		return f, err
	}
	aofDir := s.cfg.String("appenddirname")
	f.manifestName = filepath.Join(aofDir, aof.ManifestName(s.cfg.String("appendfilename")))
	if f.manifest, err = vfs.ReadFile(vfs.OS, f.path(f.manifestName), maxManifest); err != nil {
		return f, err
	}
	m, err := aof.ParseManifest(f.manifest)
	if err != nil {
		return f, err
	}
	if m.Base != nil {
		f.snapshot = filepath.Join(aofDir, m.Base.Name)
	}
	for _, file := range m.Files() {
		f.names = append(f.names, filepath.Join(aofDir, file.Name))
	}
	return f, nil
}

func (f files) path(name string) string { return filepath.Join(f.dir, name) }

// empty reports whether the files certainly have no key and no command.
func (f files) empty() bool {
	var empty bool
	activity.File(func() {
		empty = !slices.ContainsFunc(f.names, func(name string) bool { return !emptyFile(f.path(name)) })
	})
	return empty
}

func emptyFile(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	var first [1]byte
	if _, err := file.ReadAt(first[:], 0); err != nil {
		return err == io.EOF
	}
	if first[0] == '*' || first[0] == '#' { // a command or an annotation
		size, err := vfs.OS.Size(path)
		if err != nil {
			return false
		}
		commands, err := aof.NewReader(file, 0, aof.Tail{Synced: size, End: size}).Next(nil)
		return len(commands) == 0 && err == io.EOF
	}
	for r := rdb.NewFileReader(file); ; {
		if item, err := r.Next(); err != nil || item.Kind == rdb.ItemKey {
			return err == io.EOF && len(r.Buffered()) == 0 // commands may follow an RDB preamble
		}
	}
}

// modified is the time of the last write to any of the files.
func (f files) modified() (last time.Time) {
	for _, name := range f.names {
		if info, err := os.Stat(f.path(name)); err == nil && info.ModTime().After(last) {
			last = info.ModTime()
		}
	}
	return last
}

// nextSnapshotSize estimates the space that the next save or AOF rewrite needs. A file that is in the retained set
// says nothing about the present data.
func (s *Store) nextSnapshotSize() (size int64) {
	for _, format := range []Format{RDB, AOF} {
		f, err := s.find(format)
		if err != nil || f.snapshot == "" {
			continue
		}
		kept, _ := os.Stat(filepath.Join(f.dir, DirName, f.snapshot)) // nil is the same as no file
		if live, err := os.Stat(f.path(f.snapshot)); err == nil && !os.SameFile(live, kept) {
			size = max(size, live.Size())
		}
	}
	return size
}
