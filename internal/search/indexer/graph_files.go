package indexer

import (
	"bufio"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/zeebo/xxh3"

	"clusternode/config"
	"clusternode/internal/redislog"
	"clusternode/internal/search/schema"
	"clusternode/internal/vfs"
)

// GraphFiles keeps one file in the node's directory for each index with HNSW fields. A file only saves
// time: it may be missing, damaged or older than the data.
type GraphFiles struct {
	FS     vfs.FS
	Config *config.Config
	Log    *redislog.Logger
}

const (
	graphSuffix = ".graph"
	fileBuffer  = 256 << 10
)

// prefix differs between nodes that share a directory, because their RDB files do.
func (g *GraphFiles) prefix() string {
	return fmt.Sprintf("search-%08x-", uint32(xxh3.HashString(g.Config.String("dbfilename"))))
}

func (g *GraphFiles) dir() string { return g.Config.String("dir") }

// name depends on the options of the graphs, so that an index never reads those of a namesake.
func (g *GraphFiles) name(db int, def *schema.Definition) string {
	identity := fmt.Appendf(nil, "%d %q", db, def.Name)
	for i, f := range def.Fields {
		if v := f.Vector; hasGraph(f) {
			identity = fmt.Appendf(identity, " %d %d %d %d %d %d", i, v.Type, v.Metric, v.Dim, v.M, v.EFConstruction)
		}
	}
	return fmt.Sprintf("%s%016x%s", g.prefix(), xxh3.Hash(identity), graphSuffix)
}

func (g *GraphFiles) write(name string, save func(io.Writer) error) error {
	dir := g.dir()
	temp := filepath.Join(dir, g.prefix()+"temp"+graphSuffix)
	return vfs.ReplaceBy(g.FS, dir, temp, filepath.Join(dir, name), func(file io.Writer) error {
		w := bufio.NewWriterSize(file, fileBuffer)
		if err := save(w); err != nil {
			return err
		}
		return w.Flush()
	})
}

func (g *GraphFiles) read(name string, load func(io.Reader) error) error {
	file, err := g.FS.Open(filepath.Join(g.dir(), name))
	if err != nil {
		return err
	}
	defer file.Close()
	return load(bufio.NewReaderSize(file, fileBuffer))
}

// removeExcept removes the node's other graph files. What it cannot remove is tried again next time.
func (g *GraphFiles) removeExcept(wanted map[string]bool) {
	dir, prefix := g.dir(), g.prefix()
	names, _ := g.FS.List(dir)
	for _, name := range names {
		if strings.HasPrefix(name, prefix) && strings.HasSuffix(name, graphSuffix) && !wanted[name] {
			_ = g.FS.Remove(filepath.Join(dir, name))
		}
	}
}
