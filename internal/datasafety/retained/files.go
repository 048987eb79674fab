package retained

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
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

	// live means that the base of the import log is the node's RDB file.
	live bool

	manifestName string
	manifest     []byte
}

// find lists the files. The error is fs.ErrNotExist if there are none.
func (s *Store) find(format Format) (files, error) {
	if format != ImportLog {
		return s.findIn(s.cfg.String("dir"), format)
	}
	dump := s.cfg.Path("dbfilename")
	dir := dump + ImportLogSuffix
	aofDir, name := LogNames(dir, s.cfg.String("appenddirname"), s.cfg.String("appendfilename"))
	f, err := findAOF(dir, aofDir, name)
	f.live = f.snapshot != "" && sameFile(f.path(f.snapshot), dump)
	return f, err
}

// LogNames returns the appenddirname and the appendfilename with which the import log in dir was written. They are
// the given ones unless only others have a manifest.
func LogNames(dir, aofDir, name string) (string, string) {
	if exists(filepath.Join(dir, aofDir, aof.ManifestName(name))) {
		return aofDir, name
	}
	subs, _ := vfs.OS.List(dir) // whoever opens the log reports an error
	for _, sub := range subs {
		names, _ := vfs.OS.List(filepath.Join(dir, sub))
		for _, file := range names {
			other, found := strings.CutSuffix(file, aof.ManifestName(""))
			if found && slices.Contains(names, other+".lock") { // a temporary manifest has no lock file
				return sub, other
			}
		}
	}
	return aofDir, name
}

func (s *Store) findIn(dir string, format Format) (f files, err error) {
	f.dir = dir
	if format == RDB {
		f.snapshot = s.cfg.String("dbfilename")
		f.names = []string{f.snapshot}
		_, err = os.Stat(f.path(f.snapshot))
		return f, err
	}
	return findAOF(dir, s.cfg.String("appenddirname"), s.cfg.String("appendfilename"))
}

func findAOF(dir, aofDir, name string) (f files, err error) {
	f.dir, f.manifestName = dir, filepath.Join(aofDir, aof.ManifestName(name))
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

// increments returns the files without the snapshot. The manifest still lists that, so no program takes them for a
// complete data set.
func (f files) increments() files {
	f.names = slices.DeleteFunc(slices.Clone(f.names), func(name string) bool { return name == f.snapshot })
	f.snapshot, f.live = "", false
	return f
}

// linkInto links the files into dir, and returns their size. It copies a live base, which cp would overwrite.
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
		add := os.Link
		if f.live && name == f.snapshot {
			add = copyFile
		}
		if err := add(source, filepath.Join(dir, name)); err != nil {
			return 0, err
		}
		bytes += size
	}
	if f.manifest != nil { // not a link: a rewrite may have replaced it since it was read
		err = writeFile(filepath.Join(dir, f.manifestName), f.manifest)
	}
	return bytes, err
}

func copyFile(from, to string) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	return vfs.ReplaceBy(vfs.OS, filepath.Dir(to), to+".tmp", to, func(w io.Writer) error {
		_, err := io.Copy(w, source)
		return err
	})
}

// linkedIn reports whether a set has these very files.
func (f files) linkedIn(set *Set) bool {
	return !slices.ContainsFunc(f.names, func(name string) bool {
		return !sameFile(f.path(name), filepath.Join(set.Dir, name))
	})
}

func sameFile(a, b string) bool {
	first, _ := os.Stat(a) // nil is the same as no file
	second, _ := os.Stat(b)
	return os.SameFile(first, second)
}

// linkSharedState adds the file from which restore learns the tenants of the keys.
func (s *Store) linkSharedState(dir string) {
	path := s.cfg.Path("cluster-config-file") + ".shared"
	_ = os.Link(path, filepath.Join(dir, filepath.Base(path))) // most nodes have none, and restore says what to do without it
}

// empty reports whether the files certainly have no key, and no command that changes data.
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

// onlyPings reports whether an AOF is valid and has no other command but SELECT and PUBLISH. The archive's marks are
// PINGs too.
func onlyPings(r *aof.Reader) bool {
	only := true
	r.Commands(func(command []byte, _ aof.Place) {
		_, name, _ := bytes.Cut(command, []byte("\r\n"))
		selects := bytes.HasPrefix(name, []byte("$6\r\nSELECT\r\n"))
		const publish = "$7\r\nPUBLISH\r\n" // it has the client's spelling
		publishes := bytes.EqualFold(name[:min(len(name), len(publish))], []byte(publish))
		only = only && (selects || publishes || bytes.HasPrefix(name, []byte("$4\r\nPING\r\n")))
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
