package retained

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"clusternode/aof"
	"clusternode/internal/datasafety/damage/aside"
	"clusternode/internal/observe/activity"
	"clusternode/internal/sys/filemode"
	"clusternode/internal/vfs"
	"clusternode/rdb"
)

const maxManifest = 1 << 20

// Format selects the RDB file, the AOF or the import log.
type Format int

// The formats.
const (
	RDB Format = iota
	AOF
	ImportLog // is retained as an AOF
)

// ImportLogSuffix makes the directory of the import log from the path of the RDB file.
const ImportLogSuffix = aside.ImportLogSuffix

// files are a node's data files of one format. Their names are relative to dir.
type files struct {
	dir      string
	snapshot string   // the RDB file or the base of the AOF; may be empty
	names    []string // all but the manifest

	manifestName string
	manifest     []byte
}

// find lists the files. The error is fs.ErrNotExist if there are none.
func (s *Store) find(format Format) (files, error) {
	if format == ImportLog {
		return s.findIn(s.cfg.Path("dbfilename")+ImportLogSuffix, AOF)
	}
	return s.findIn(s.cfg.String("dir"), format)
}

func (s *Store) findIn(dir string, format Format) (f files, err error) {
	f.dir = dir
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

// linkInto links the files into dir, and returns their size.
func (f files) linkInto(dir string) (bytes int64, err error) {
	if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, f.names[0])), filemode.Dir); err != nil {
		return 0, err
	}
	for _, name := range f.names {
		source, err := filepath.EvalSymlinks(f.path(name))
		if err != nil {
			return 0, err
		}
		size, err := vfs.OS.Size(source)
		if err != nil {
			return 0, err
		}
		if err := os.Link(source, filepath.Join(dir, name)); err != nil {
			return 0, err
		}
		bytes += size
	}
	if f.manifest != nil { // not a link: a rewrite may have replaced it since it was read
		err = writeFile(filepath.Join(dir, f.manifestName), f.manifest)
	}
	return bytes, err
}

// linkedIn reports whether a set has these very files.
func (f files) linkedIn(set *Set) bool {
	return !slices.ContainsFunc(f.names, func(name string) bool {
		live, _ := os.Stat(f.path(name)) // nil is the same as no file
		kept, _ := os.Stat(filepath.Join(set.Dir, name))
		return !os.SameFile(live, kept)
	})
}

// linkSharedState adds the file from which restore learns the tenants of the keys.
func (s *Store) linkSharedState(dir string) {
	path := s.cfg.Path("cluster-config-file") + ".shared"
	_ = os.Link(path, filepath.Join(dir, filepath.Base(path))) // most nodes have none, and restore says what to do without it
}

// empty reports whether the files certainly have no key, and no command but PING.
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
		return onlyPings(aof.NewReader(file, 0, aof.Tail{Synced: size, End: size}))
	}
	for r := rdb.NewFileReader(file); ; {
		if item, err := r.Next(); err != nil || item.Kind == rdb.ItemKey {
			return err == io.EOF && len(r.Buffered()) == 0 // commands may follow an RDB preamble
		}
	}
}

// onlyPings reports whether an AOF is valid and has no other command but SELECT. The archive's marks are PINGs too.
func onlyPings(r *aof.Reader) bool {
	only := true
	r.Commands(func(command []byte, _ aof.Place) {
		_, name, _ := bytes.Cut(command, []byte("\r\n"))
		selects := bytes.HasPrefix(name, []byte("$6\r\nSELECT\r\n"))
		only = only && (selects || bytes.HasPrefix(name, []byte("$4\r\nPING\r\n")))
	})
	var commands []byte
	var err error
	for only && err == nil {
		commands, err = r.Next(commands[:0])
	}
	return only && err == io.EOF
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

// nextSnapshotSize estimates the space that the next save or AOF rewrite needs. A file that is in a retained set
// says nothing about the present data.
func (s *Store) nextSnapshotSize() (size int64) {
	for _, format := range []Format{RDB, AOF} {
		f, err := s.find(format)
		if err != nil || f.snapshot == "" {
			continue
		}
		f.names = []string{f.snapshot}
		if live, err := os.Stat(f.path(f.snapshot)); err == nil && !slices.ContainsFunc(s.Sets(), f.linkedIn) {
			size = max(size, live.Size())
		}
	}
	return size
}
