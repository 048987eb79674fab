package aside

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"clusternode/config"
	"clusternode/internal/redislog"
	"clusternode/internal/vfs"
)

// Window is how long a set counts as recent, and how long a redundant one stays.
const Window = 7 * 24 * time.Hour

const (
	timeLayout = "20060102T150405.000Z"
	// reasonName is written when all files have moved, and redundantName after that.
	reasonName    = "reason"
	redundantName = "redundant"
)

// Dir is the dir of one node.
type Dir struct {
	fs     vfs.FS
	cfg    *config.Config
	path   string
	prefix string // of the sets' names
	space  func(dir string) (free, total int64)
}

// In returns the dir of the node that has this configuration.
func In(files vfs.FS, cfg *config.Config) *Dir {
	d := &Dir{fs: files, cfg: cfg, path: cfg.String("dir"), prefix: "damaged-", space: vfs.DiskSpace}
	if name := filepath.Base(cfg.String("cluster-config-file")); name != "nodes.conf" { // nodes may share dir
		d.prefix += name + "-"
	}
	return d
}

// Set is a directory of damaged files.
type Set struct {
	Path string
	Time time.Time
}

// List returns the sets, the oldest first.
func (d *Dir) List() (sets []Set) {
	names, _ := d.fs.List(d.path) // the node reports an unreadable dir when it saves
	slices.Sort(names)
	for _, name := range names {
		stamp, ok := strings.CutPrefix(name, d.prefix)
		if at, err := time.Parse(timeLayout, stamp); ok && err == nil {
			sets = append(sets, Set{filepath.Join(d.path, name), at})
		}
	}
	return sets
}

// Recent counts the sets of the last Window.
func Recent(sets []Set, now time.Time) (count int) {
	for _, set := range sets {
		if now.Sub(set.Time) < Window {
			count++
		}
	}
	return count
}

// Sweep deletes the redundant files that are due. The caller has made sure that all slots are served.
func (d *Dir) Sweep(now time.Time, log *redislog.Logger) {
	sets := d.List()
	for i, set := range sets {
		if _, err := d.fs.Size(filepath.Join(set.Path, redundantName)); err != nil {
			continue
		}
		expired, superseded := now.Sub(set.Time) >= Window, i < len(sets)-1
		contents, size := d.contents(set.Path)
		contents = slices.DeleteFunc(contents, func(path string) bool {
			return path == filepath.Join(set.Path, reasonName) || path == filepath.Join(set.Path, redundantName)
		})
		// A full resynchronization and the next rewrite may each need as much space as the set.
		free, total := d.space(d.path)
		short := total > 0 && free < 2*size
		if len(contents) > 0 && (expired || superseded || short) && d.remove(contents...) {
			log.Notice("Deleted the damaged files in %s, whose shard has other copies.", set.Path)
		}
		if expired {
			d.remove(filepath.Join(set.Path, reasonName), filepath.Join(set.Path, redundantName), set.Path)
		}
	}
}

// contents returns what is in a directory, each subdirectory after its own contents, and the size of the files.
func (d *Dir) contents(dir string) (paths []string, size int64) {
	names, _ := d.fs.List(dir) // a file has none
	for _, name := range names {
		path := filepath.Join(dir, name)
		var below []string
		bytes, _ := d.fs.Size(path)
		if info, err := os.Lstat(path); err != nil || info.IsDir() { // what a symbolic link leads to is not the node's
			var more int64
			below, more = d.contents(path)
			bytes += more
		}
		paths, size = append(append(paths, below...), path), size+bytes
	}
	return paths, size
}

// remove stops at the first failure, which leaves the rest for the next Sweep.
func (d *Dir) remove(paths ...string) bool {
	return !slices.ContainsFunc(paths, func(path string) bool {
		err := d.fs.Remove(path)
		return err != nil && !errors.Is(err, fs.ErrNotExist)
	})
}

func (d *Dir) exists(path string) bool {
	_, err := d.fs.Size(path)
	return !errors.Is(err, fs.ErrNotExist)
}
