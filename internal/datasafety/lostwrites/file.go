package lostwrites

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"clusternode/config"
	"clusternode/internal/encoding/filesum"
	"clusternode/internal/vfs"
)

const maxRecordBytes = 1 << 20

// recordFile is replicas-PORT.json. It has the port in its name, because standalone nodes may share a directory.
type recordFile struct {
	fs      vfs.FS
	path    string
	exists  bool
	text    []byte // what this process has last written
	failing bool   // the last write has failed, and the log says so
}

func newRecordFile(files vfs.FS, dir string, port int) recordFile {
	return recordFile{fs: files, path: filepath.Join(dir, "replicas-"+strconv.Itoa(port)+".json")}
}

func (f *recordFile) markPath() string { return strings.TrimSuffix(f.path, "json") + "offset" }

// read returns an empty record if there is no valid one.
func (f *recordFile) read() (record, error) {
	text, err := vfs.ReadFile(f.fs, f.path, maxRecordBytes)
	if errors.Is(err, fs.ErrNotExist) {
		return record{}, nil
	}
	f.exists = true
	if err != nil {
		return record{}, err
	}
	return parseRecord(text)
}

func parseRecord(text []byte) (r record, err error) {
	if text, err = filesum.RepairJSON(text); err == nil {
		err = json.Unmarshal(text, &r)
	}
	if err == nil && max(len(r.Streams), len(r.Replicas), len(r.Ahead)) > maxEntries {
		err = errors.New("it has too many entries")
	}
	if err != nil {
		return record{}, err
	}
	return r, nil
}

func (f *recordFile) write(text []byte) error {
	if bytes.Equal(text, f.text) {
		return nil
	}
	dir, temp, whole := filepath.Dir(f.path), f.path+".tmp", filesum.AddToJSON(bytes.Clone(text))
	if !f.exists { // a replica is getting data already, so a killed process must not depend on a slow fsync
		if err := vfs.ReplaceUnsynced(f.fs, temp, f.path, whole); err != nil {
			return err
		}
		f.exists = true
	}
	err := vfs.Replace(f.fs, dir, temp, f.path, whole)
	if err == nil {
		f.text = text
	}
	return err
}

func (f *recordFile) remove() error {
	if !f.exists {
		return nil
	}
	_ = vfs.OS.Remove(f.markPath()) // there may be none, and it means nothing without the record
	if err := f.fs.Remove(f.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	f.exists, f.text = false, nil
	return f.fs.SyncDir(filepath.Dir(f.path))
}

// save brings the files up to date. next identifies an RDB file that is about to be installed, if any. The
// caller holds io.
func (g *Guard) save(next ...string) {
	g.mu.Lock()
	unchanged, needsDump := !g.open || g.loading, g.record.Dumps == nil
	wanted := len(g.record.Streams) > 0 && !g.Config.IsCache()
	g.mu.Unlock()
	var err error
	switch {
	case unchanged:
	case wanted:
		err = g.write(needsDump, next)
	default:
		g.mark.close()
		err = g.file.remove()
	}
	if err != nil && !g.file.failing {
		g.Log.Warning("Cannot update %s: %v. If this master crashes, its replicas may give up newer data.",
			g.file.path, config.Reason(err))
	}
	g.file.failing = err != nil
}

func (g *Guard) write(needsDump bool, next []string) (err error) {
	var dump string
	if needsDump {
		if dump, err = g.identify(g.Config.Path("dbfilename")); err != nil {
			return err
		}
	}
	g.mu.Lock()
	if needsDump && len(g.record.Streams) > 0 { // otherwise the node has just become a replica
		g.record.Dumps = []string{dump}
	}
	r := g.record
	r.Replicas, r.Dumps = slices.Sorted(maps.Keys(g.seen)), slices.Concat(r.Dumps, next)
	text, err := json.Marshal(r)
	g.mu.Unlock()
	if err == nil {
		err = g.file.write(text)
	}
	if err == nil { // only now, because the old mark belongs to the old record
		g.mark.open(g.file.markPath())
	}
	return err
}

// identify tells RDB files apart. A restored backup of the last save differs only in its time.
func (g *Guard) identify(path string) (string, error) {
	id, err := vfs.Fingerprint(g.FS, path)
	if info, missing := os.Stat(path); missing == nil {
		id += "@" + strconv.FormatInt(info.ModTime().UnixNano(), 10)
	}
	return id, err
}

// InstallDump calls rename, which makes the file temp the node's RDB file. After a crash at any point, the record lists
// the file that is in place, so that any other file is known to be an operator's.
func (g *Guard) InstallDump(temp string, rename func() error) error {
	g.io.Lock()
	defer g.io.Unlock()
	if g.file.exists {
		if next, err := g.identify(temp); err == nil { // otherwise the second save reports the disk
			g.save(next)
		}
	}
	err := rename()
	g.mu.Lock()
	if !g.loading {
		g.record.Dumps = nil
	}
	g.mu.Unlock()
	g.save()
	return err
}
