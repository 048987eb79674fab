package retained

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"clusternode/internal/vfs"
)

const (
	// DirName is the subdirectory of dir that has the retained files.
	DirName = "retained"

	stagingSuffix   = ".new"
	descriptionName = "retained.json"
	maxDescription  = 64 << 10
)

// Set describes the retained files. It is the content of retained.json.
type Set struct {
	Reason  string    `json:"reason"`
	Rank    Rank      `json:"rank"`
	Bytes   int64     `json:"bytes"`
	Expires time.Time `json:"expires"`

	Dir string `json:"-"`
}

// readSet returns nil unless dir has a valid description.
func readSet(dir string) *Set {
	set := &Set{Dir: dir}
	text, err := vfs.ReadFile(vfs.OS, filepath.Join(dir, descriptionName), maxDescription)
	if err != nil || json.Unmarshal(text, set) != nil || set.Expires.IsZero() {
		return nil
	}
	return set
}

// stage links the files into the staging directory.
func (set Set) stage(f files) error {
	dir := set.Dir + stagingSuffix
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	fileDir := filepath.Dir(filepath.Join(dir, f.names[0]))
	if err := os.MkdirAll(fileDir, 0o755); err != nil {
		return err
	}
	for _, name := range f.names {
		source, err := filepath.EvalSymlinks(f.path(name))
		if err != nil {
			return err
		}
		size, err := vfs.OS.Size(source)
		if err != nil {
			return err
		}
		if err := os.Link(source, filepath.Join(dir, name)); err != nil {
			return err
		}
		set.Bytes += size
	}
	if f.manifest != nil { // not a link: a rewrite may have replaced it since it was read
		if err := writeFile(filepath.Join(dir, f.manifestName), f.manifest); err != nil {
			return err
		}
	}
	text, err := json.Marshal(set)
	if err != nil {
		return err
	}
	return writeFile(filepath.Join(dir, descriptionName), append(text, '\n'))
}

func writeFile(path string, text []byte) error {
	return vfs.Replace(vfs.OS, filepath.Dir(path), path+".tmp", path, text)
}

// install replaces the set in dir with the staged one if that is complete, and deletes the staged one otherwise.
func install(dir string) error {
	staged := dir + stagingSuffix
	if _, err := os.Lstat(staged); err != nil {
		return nil
	}
	if readSet(staged) == nil {
		return os.RemoveAll(staged)
	}
	if err := remove(dir); err != nil {
		return errors.Join(err, os.RemoveAll(staged))
	}
	if err := os.Rename(staged, dir); err != nil {
		return err
	}
	return vfs.OS.SyncDir(filepath.Dir(dir))
}

// remove deletes a set, and needs no free space for that. It fails for any other directory that has files.
func remove(dir string) error {
	description := filepath.Join(dir, descriptionName)
	if _, err := os.Stat(description); err == nil {
		names, err := vfs.OS.List(dir)
		for _, name := range names {
			if name != descriptionName {
				err = errors.Join(err, os.RemoveAll(filepath.Join(dir, name)))
			}
		}
		if err == nil {
			err = os.Remove(description)
		}
		if err != nil {
			return err
		}
	}
	// With the slash, a regular file of this name is an error too.
	if err := os.Remove(dir + "/"); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// gone reports whether an operator has moved or deleted the set.
func gone(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, descriptionName))
	return errors.Is(err, fs.ErrNotExist)
}
