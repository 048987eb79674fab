package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"clusternode/internal/admin/topology"
	"clusternode/internal/errtext"
	"clusternode/internal/vfs"
)

var backupVerb = verb{
	name: "backup", args: "HOST:PORT", least: 1, most: 1,
	summary: "Back up a cluster to a directory",
	story: `Writes one RDB file per shard to a directory while clients are served. It
reads from an up-to-date replica if there is one. backup.json lists the files
and is written last, so a directory that has it holds a complete backup.

Each file is a point-in-time snapshot, but the shards are not captured at the
same instant. The backup fails if slots migrate while it runs. Use restore to
load it into a cluster of any size.`,
	example: "clusternode cluster backup 127.0.0.1:7000 --to /backups/monday",
	options: []string{"to"},
	means:   map[string][2]string{"to": {"DIR", "backup directory, created if missing"}},
	run:     runBackup,
}

// indexName is the file that is written last.
const indexName = "backup.json"

// indexVersion is the format version of backup.json. Raise it when an older restore would misread the backup.
const indexVersion = 1

// backupIndex is what backup.json has, and what backup prints as JSON.
type backupIndex struct {
	Version int          `json:"version"`
	Time    time.Time    `json:"time"`
	Keys    int          `json:"keys"`
	Files   []backupFile `json:"files"`
	Nodes   []nodeReport `json:"nodes"`
}

// backupFile is the file of one shard.
type backupFile struct {
	Name    string `json:"file"`
	Slots   string `json:"slots"`
	Primary string `json:"primary"`
	Source  string `json:"source"` // the address of who gave the data
	History string `json:"replication_id"`
	Offset  int64  `json:"offset"`
	Keys    int    `json:"keys"`
	Bytes   int64  `json:"bytes"`
	SHA256  string `json:"sha256"`
}

func runBackup(s *session) (any, error) {
	if s.o.to == "" {
		return nil, topology.Usagef("--to DIR is required: specify the backup directory")
	}
	v, err := s.lookServed()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	if err := makeEmptyFolder(vfs.OS, s.o.to); err != nil {
		return nil, err
	}
	index, err := s.backup(v)
	if err == nil {
		err = writeIndex(vfs.OS, s.o.to, index)
	}
	if err != nil {
		for _, f := range index.Files {
			if bad := vfs.OS.Remove(filepath.Join(s.o.to, f.Name)); bad != nil && !errors.Is(bad, fs.ErrNotExist) {
				err = errors.Join(err, bad)
			}
		}
		return nil, fmt.Errorf("the backup failed: %w", err)
	}
	var rows [][]string
	for _, f := range index.Files {
		rows = append(rows, []string{f.Name, f.Source, fmt.Sprint(f.Keys), fmt.Sprint(f.Bytes)})
	}
	s.out.table("FILE SOURCE KEYS BYTES", rows)
	s.out.okf("Backed up %s to %s.", errtext.Count(index.Keys, "key"), s.o.to)
	return index, nil
}

// makeEmptyFolder refuses a folder with dump files: restore could not tell which of them belong together.
func makeEmptyFolder(f vfs.FS, dir string) error {
	if err := f.Mkdir(dir); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	names, err := f.List(dir)
	if err != nil {
		return err
	}
	for _, name := range names {
		if name == indexName || strings.HasSuffix(name, dumpSuffix) {
			return fmt.Errorf("%s already exists: use a separate directory for each backup", filepath.Join(dir, name))
		}
	}
	return nil
}

// backup writes the files of all shards at once, so that they are of nearly the same moment.
func (s *session) backup(v *topology.View) (*backupIndex, error) {
	index := &backupIndex{Version: indexVersion, Time: time.Now().UTC().Truncate(time.Second), Nodes: nodeReports(v)}
	var shards []*topology.Node
	keys := 0
	for _, n := range v.Primaries() {
		if !n.Slots.Empty() {
			shards = append(shards, n)
			index.Files = append(index.Files, backupFile{Name: dumpName(len(shards), n.Slots.String()), Slots: n.Slots.String(), Primary: n.ID})
			keys += n.Keys
		}
	}
	p := newProgress(s.out, keys)
	errs := make([]error, len(shards))
	var all sync.WaitGroup
	for i, n := range shards {
		all.Go(func() { errs[i] = s.backupShard(v, n, &index.Files[i], p) })
	}
	all.Wait()
	p.end()
	if s.Ctx.Err() != nil {
		return index, errors.New("interrupted")
	}
	if err := errors.Join(errs...); err != nil {
		return index, err
	}
	index.Keys = p.done
	return index, s.unmoved(v)
}

// unmoved is an error if a shard has other slots now.
func (s *session) unmoved(v *topology.View) error {
	before := layoutOf(v)
	for _, n := range v.Primaries() { // A new look would not wait for a primary that is busy.
		_ = n.Refresh() // The look reports a lasting error.
	}
	now, err := s.lookServed()
	if err != nil {
		return err
	}
	defer now.Close()
	if !slices.Equal(before, layoutOf(now)) {
		return errors.New("slots migrated during the backup: try again when no migration is running")
	}
	return nil
}

// layoutOf are the slots of the shards, whoever is their primary.
func layoutOf(v *topology.View) (out []string) {
	for _, n := range v.Primaries() {
		if !n.Slots.Empty() {
			out = append(out, n.Slots.String())
		}
	}
	slices.Sort(out)
	return out
}

func writeIndex(f vfs.FS, dir string, index *backupIndex) error {
	text, err := json.MarshalIndent(index, "", "  ")
	if err != nil {
		return err
	}
	name := filepath.Join(dir, indexName)
	return vfs.Replace(f, dir, name+unfinished, name, append(text, '\n'))
}
