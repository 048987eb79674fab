package retained

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/datasafety/damage/aside"
	"clusternode/internal/datasafety/lineage"
	"clusternode/internal/encoding/filesum"
	"clusternode/internal/vfs"
)

const (
	// DirName is the subdirectory of dir that has the first set. Further ones have the suffixes .2, .3 and so on.
	DirName = "retained"

	stagingSuffix   = ".new"
	descriptionName = "retained.json"
	maxDescription  = 1 << 20 // a trail can list every slot
)

// Set describes the retained files. It is the content of retained.json.
type Set struct {
	Reason  string    `json:"reason"`
	Rank    Rank      `json:"rank"`
	Bytes   int64     `json:"bytes"`
	Expires time.Time `json:"expires"`

	// Kept means that Expires applies only while the set is redundant. Temporary is as in Data. Releases up to 0.5.0
	// set neither.
	Kept      bool `json:"kept,omitempty"`
	Temporary bool `json:"temporary,omitempty"`
	// Dismissed means that an operator has ended the warning.
	Dismissed bool `json:"dismissed,omitempty"`
	// End is zero unless the data is the result of a replication stream. Finding outlasts a failover of the shard.
	End     lineage.Position `json:"end,omitzero"`
	Finding lineage.Finding  `json:"finding,omitzero"`
	// Trail is nil until the set has been redundant. Store.mu guards what it points to.
	Trail *lineage.Trail `json:"trail,omitempty"`

	Dir   string `json:"-"`
	Warns bool   `json:"-"` // it may be the last copy, and health reports it

	since    time.Time // when this process began to judge it; zero before that
	unlisted time.Time // since when it cannot be compared with the owners of its slots; zero while it can
}

// readSet returns nil unless dir has a valid description.
func readSet(dir string) *Set {
	set := &Set{Dir: dir}
	text, err := vfs.ReadFile(vfs.OS, filepath.Join(dir, descriptionName), maxDescription)
	text, _ = filesum.RepairJSON(text) // a larger change may be an operator's, such as a later expiration
	if err != nil || json.Unmarshal(text, set) != nil || set.Expires.IsZero() {
		return nil
	}
	return set
}

// readSets returns the sets in a node's dir, the oldest first.
func readSets(dir string) (sets []*Set) {
	names, _ := vfs.OS.List(dir) // loading the data reports an unreadable dir
	for _, name := range names {
		suffix, found := strings.CutPrefix(name, DirName+".")
		_, err := strconv.ParseUint(suffix, 10, 16) // a longer number, such as a date, is an operator's
		if numbered := found && err == nil; !numbered && name != DirName && !wasMoved(name) {
			continue
		}
		if set := readSet(filepath.Join(dir, name)); set != nil {
			sets = append(sets, set)
		}
	}
	slices.SortStableFunc(sets, func(a, b *Set) int { return a.Expires.Compare(b.Expires) })
	return sets
}

// describe writes the description into the staging directory, which completes the set.
func (set *Set) describe(dir string) error {
	text, err := json.Marshal(set)
	if err != nil {
		return err
	}
	return writeFile(filepath.Join(dir, descriptionName), filesum.AddToJSON(text))
}

func writeFile(path string, text []byte) error {
	return vfs.Replace(vfs.OS, filepath.Dir(path), path+".tmp", path, text)
}

// install gives the staged set the first unused name and returns it. It deletes an incomplete one.
func install(first string) (dir string, err error) {
	staged := first + stagingSuffix
	if !exists(staged) {
		return "", nil
	}
	if readSet(staged) == nil {
		return "", os.RemoveAll(staged)
	}
	dir = first
	for n := 2; exists(dir); n++ {
		dir = first + "." + strconv.Itoa(n)
	}
	if err := os.Rename(staged, dir); err != nil {
		return "", err
	}
	return dir, vfs.OS.SyncDir(filepath.Dir(dir))
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// remove deletes a set, and needs no free space for that. It fails for any other directory that has files. The
// directory of damaged files stays, because it is the record of the damage.
func remove(dir string) error {
	description := filepath.Join(dir, descriptionName)
	if _, err := os.Stat(description); err == nil {
		names, err := vfs.OS.List(dir)
		for _, name := range names {
			if name != descriptionName && !(wasDamaged(dir) && name == aside.ReasonName) {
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
	if wasDamaged(dir) {
		return nil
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
