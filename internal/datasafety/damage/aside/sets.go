package aside

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"clusternode/config"
	"clusternode/internal/vfs"
)

const (
	// Window is how long a set counts as recent.
	Window = 7 * 24 * time.Hour
	// ReasonName is the file of a set that is written when all others have moved. It outlasts them.
	ReasonName = "reason"
	// ImportLogSuffix makes the directory of the import log from the path of the RDB file.
	ImportLogSuffix = ".import-log"

	timeLayout = "20060102T150405.000Z"
)

// Dir is the dir of one node.
type Dir struct {
	fs     vfs.FS
	cfg    *config.Config
	path   string
	prefix string // of the sets' names
}

// In returns the dir of the node that has this configuration.
func In(files vfs.FS, cfg *config.Config) *Dir {
	d := &Dir{fs: files, cfg: cfg, path: cfg.String("dir"), prefix: "damaged-"}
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

// Sweep removes the sets that are no longer recent, and whose files have been deleted.
func (d *Dir) Sweep(now time.Time) {
	for _, set := range d.List() {
		if now.Sub(set.Time) < Window {
			continue
		}
		names, err := d.fs.List(set.Path)
		if err == nil && (len(names) == 0 || slices.Equal(names, []string{ReasonName})) {
			_ = d.fs.Remove(filepath.Join(set.Path, ReasonName)) // the next Sweep tries again
			_ = d.fs.Remove(set.Path)
		}
	}
}

func (d *Dir) exists(path string) bool {
	_, err := d.fs.Size(path)
	return !errors.Is(err, fs.ErrNotExist)
}
