package aside

import (
	"errors"
	"io"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"
	"time"

	"clusternode/aof"
	"clusternode/internal/datasafety/damage"
	"clusternode/internal/vfs"
)

// file is one file to move.
type file struct {
	from string
	to   string // relative to the set, which is laid out like dir
}

// Move moves the files that a node gives up because of cause, and returns their set. After a failure or a crash, the
// next call continues in the same set.
func (d *Dir) Move(cause error, now time.Time) (set string, err error) {
	files, err := d.files(damage.Of(cause))
	if err != nil {
		return "", err
	}
	set = d.setFor(files, now)
	if err := d.mkdir(set); err != nil { // from now on, the node founds no cluster
		return set, err
	}
	for _, f := range files {
		if err := d.move(f.from, filepath.Join(set, f.to)); err != nil {
			return set, err
		}
	}
	return set, d.writeReason(set, cause.Error())
}

// Finish completes the sets whose move was interrupted, and returns them. Call it when no damaged file is left.
func (d *Dir) Finish() (sets []string, err error) {
	for _, set := range d.List() {
		if d.exists(filepath.Join(set.Path, ReasonName)) {
			continue
		}
		if err := d.writeReason(set.Path, "the move of these files was interrupted. See the node's log"); err != nil {
			return sets, err
		}
		sets = append(sets, set.Path)
	}
	return sets, nil
}

func (d *Dir) writeReason(set, reason string) error {
	path := filepath.Join(set, ReasonName)
	return vfs.Replace(d.fs, set, path+".tmp", path, []byte(reason+"\n"))
}

// setFor returns the last set if it is incomplete and has none of the files, and otherwise the path of a new one.
func (d *Dir) setFor(files []file, now time.Time) string {
	if sets := d.List(); len(sets) > 0 {
		last := sets[len(sets)-1]
		taken := func(f file) bool { return d.exists(filepath.Join(last.Path, f.to)) }
		if !taken(file{to: ReasonName}) && !slices.ContainsFunc(files, taken) {
			return last.Path
		}
		if !now.After(last.Time.Add(time.Millisecond)) { // the clock has gone back
			now = last.Time.Add(time.Millisecond)
		}
	}
	return filepath.Join(d.path, d.prefix+now.UTC().Format(timeLayout))
}

// files lists what has to move, in an order that is safe for a start after any step:
//
//   - The RDB file goes before the AOF, so that it is not loaded in its place.
//   - The manifest follows its files, so that the node finds the AOF damaged until it is gone.
//   - The marker of diverged data and the settings, which select the data file, follow the data.
//   - nodes.conf follows the data, which a node with a new ID must not have. It precedes the files that complete it,
//     because without them it could have an earlier vote. A node ignores those if they stay behind.
func (d *Dir) files(kind damage.Kind) (files []file, err error) {
	dump, conf := d.cfg.Path("dbfilename"), d.cfg.Path("cluster-config-file")
	add := func(paths ...string) {
		for _, path := range paths {
			if d.exists(path) {
				files = append(files, file{path, filepath.Base(path)})
			}
		}
	}
	add(dump + ImportLogSuffix)
	if d.cfg.String("dbfilename") != "" {
		add(dump)
	}
	parts, err := d.aofFiles()
	files = append(files, parts...)
	add(dump + ".diverged")
	if kind >= damage.Settings {
		add(conf + ".settings")
	}
	if kind == damage.Votes {
		add(conf, conf+".journal", conf+".new", conf+".raft", conf+".shared")
	}
	return files, err
}

// aofFiles leaves the lock file, and the files of other nodes that share the directory.
func (d *Dir) aofFiles() (files []file, err error) {
	dir, name := d.cfg.String("appenddirname"), d.cfg.String("appendfilename")
	names, err := d.fs.List(filepath.Join(d.path, dir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	own := regexp.MustCompile(`^` + regexp.QuoteMeta(name) + `(\.\d+\.(base|incr)\.(rdb|aof)|\.proof)?$`)
	listed := slices.Contains(names, aof.ManifestName(name))
	names = slices.DeleteFunc(names, func(name string) bool { return !own.MatchString(name) })
	if slices.Sort(names); listed {
		names = append(names, aof.ManifestName(name))
	}
	for _, name := range names {
		files = append(files, file{filepath.Join(d.path, dir, name), filepath.Join(dir, name)})
	}
	return files, nil
}

// move syncs each step, so that a power failure keeps their order.
func (d *Dir) move(from, to string) error {
	if err := d.mkdir(filepath.Dir(to)); err != nil {
		return err
	}
	err := d.fs.Rename(from, to)
	if errors.Is(err, syscall.EXDEV) { // the AOF directory or nodes.conf is on another file system
		if err = d.copy(from, to); err == nil {
			err = d.fs.Remove(from)
		}
	}
	if err != nil {
		return err
	}
	return errors.Join(d.fs.SyncDir(filepath.Dir(to)), d.fs.SyncDir(filepath.Dir(from)))
}

func (d *Dir) copy(from, to string) error {
	source, err := d.fs.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	return vfs.ReplaceBy(d.fs, filepath.Dir(to), to+".tmp", to, func(w io.Writer) error {
		_, err := io.Copy(w, source)
		return err
	})
}

// mkdir creates a set, or a directory in one.
func (d *Dir) mkdir(dir string) error {
	if err := d.fs.Mkdir(dir); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return d.fs.SyncDir(filepath.Dir(dir))
}
