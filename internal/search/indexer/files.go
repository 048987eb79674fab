package indexer

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"github.com/zeebo/xxh3"

	"clusternode/config"
	"clusternode/internal/datasafety/cachefiles"
	"clusternode/internal/redislog"
	"clusternode/internal/search/schema"
	"clusternode/internal/vfs"
)

// Files keeps the segments of each index, and its HNSW graphs, in two files in the node's directory. A
// file only saves time: it may be missing, damaged or older than the data.
type Files struct {
	FS     vfs.FS
	Config *config.Config
	Log    *redislog.Logger
	// Release is the server's version, with the directives that affect indexing. Segments of another one
	// are not used, because their words or positions may differ.
	Release string
	// Spare returns the free disk space that the node's data files do not need. If it is nil, there is no limit.
	Spare func() int64
}

const (
	graphSuffix    = cachefiles.GraphSuffix
	segmentsSuffix = cachefiles.IndexSuffix
	fileBuffer     = 256 << 10
)

var errNoSpare = errors.New("the node needs the disk space for its data files")

func (g *Files) cache() cachefiles.Dir { return cachefiles.Dir{FS: g.FS, Config: g.Config, Log: g.Log} }

func (g *Files) prefix() string { return g.cache().Prefix() }

func (g *Files) dir() string { return g.Config.String("dir") }

func (g *Files) segmentsName(db int, index string) string {
	return fmt.Sprintf("%s%016x%s", g.prefix(), xxh3.Hash(fmt.Appendf(nil, "%d %q", db, index)), segmentsSuffix)
}

// graphName depends on the options of the graphs, so that an index never reads those of a namesake.
func (g *Files) graphName(db int, def *schema.Definition) string {
	identity := fmt.Appendf(nil, "%d %q", db, def.Name)
	for i, f := range def.Fields {
		if v := f.Vector; hasGraph(f) {
			identity = fmt.Appendf(identity, " %d %d %d %d %d %d", i, v.Type, v.Metric, v.Dim, v.M, v.EFConstruction)
		}
	}
	return fmt.Sprintf("%s%016x%s", g.prefix(), xxh3.Hash(identity), graphSuffix)
}

func (g *Files) write(name string, save func(io.Writer) error) error {
	dir := g.dir()
	temp := filepath.Join(dir, g.prefix()+"temp"+graphSuffix)
	return vfs.ReplaceBy(g.FS, dir, temp, filepath.Join(dir, name), func(file io.Writer) error {
		w := bufio.NewWriterSize(spareWriter{file, g.Spare}, fileBuffer)
		if err := save(w); err != nil {
			return err
		}
		return w.Flush()
	})
}

// spareWriter fails before it takes space that the data files need.
type spareWriter struct {
	file  io.Writer
	spare func() int64
}

func (w spareWriter) Write(b []byte) (int, error) {
	if w.spare != nil && w.spare() < int64(len(b)) {
		return 0, errNoSpare
	}
	return w.file.Write(b)
}

func (g *Files) read(name string, load func(io.Reader) error) error {
	file, err := g.FS.Open(filepath.Join(g.dir(), name))
	if err != nil {
		return err
	}
	defer file.Close()
	return load(bufio.NewReaderSize(file, fileBuffer))
}

// list returns the names of the node's files.
func (g *Files) list() map[string]bool {
	own := map[string]bool{}
	for _, name := range g.cache().List() {
		own[name] = true
	}
	return own
}

// remove ignores errors, because the next update tries again.
func (g *Files) remove(name string) { _ = g.FS.Remove(filepath.Join(g.dir(), name)) }
