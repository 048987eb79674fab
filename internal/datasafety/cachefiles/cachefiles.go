package cachefiles

import (
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/zeebo/xxh3"

	"clusternode/config"
	"clusternode/internal/redislog"
	"clusternode/internal/vfs"
)

// The extensions of the files.
const (
	GraphSuffix = ".graph"
	IndexSuffix = ".index"
)

// Dir is a node's directory.
type Dir struct {
	FS     vfs.FS
	Config *config.Config
	Log    *redislog.Logger
}

// Prefix differs between nodes that share a directory, because their RDB files do.
func (d Dir) Prefix() string {
	return fmt.Sprintf("search-%08x-", uint32(xxh3.HashString(d.Config.String("dbfilename"))))
}

// List returns the names of the node's files, including one that is being written.
func (d Dir) List() []string {
	prefix := d.Prefix()
	names, _ := d.FS.List(d.Config.String("dir")) // a save reports an unreadable dir
	return slices.DeleteFunc(names, func(name string) bool {
		suffix := filepath.Ext(name)
		return !strings.HasPrefix(name, prefix) || suffix != GraphSuffix && suffix != IndexSuffix
	})
}

// Delete deletes all files, and returns the bytes that this frees.
func (d Dir) Delete() (freed int64) {
	for _, name := range d.List() {
		path := filepath.Join(d.Config.String("dir"), name)
		size, err := d.FS.Size(path)
		if err != nil {
			continue
		}
		if f, err := d.FS.Append(path); err == nil {
			_ = f.Truncate(0) // Remove alone frees nothing while the indexer has the file open
			f.Close()
		}
		if d.FS.Remove(path) == nil {
			freed += size
		}
	}
	if freed > 0 {
		d.Log.Warning("Deleted %d bytes of search index files, because the disk is short of space. A restart may have to build the indexes again", freed)
	}
	return freed
}

// Reclaim deletes the files if err means that the disk is full. It reports whether that has freed space.
func (d Dir) Reclaim(err error) bool { return vfs.NoRoom(err) && d.Delete() > 0 }

// Write writes b to a data file. If the disk is full, it deletes the cache files and continues.
func (d Dir) Write(file io.Writer, b []byte) (int, error) {
	n, err := file.Write(b)
	if !vfs.NoRoom(err) || n == len(b) { // then a sync has failed, and a second one would not report the lost pages
		return n, err
	}
	d.Delete() // another goroutine may just have done so, which also makes room
	rest, err := file.Write(b[n:])
	return n + rest, err
}
