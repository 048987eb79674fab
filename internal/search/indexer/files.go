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

// Files keeps the segments of each index, and its HNSW graphs, in two files in the node's directory. A
// file only saves time: it may be missing, damaged or older than the data.
type Files struct {
	FS     vfs.FS
	Config *config.Config
	Log    *redislog.Logger
	// Release is the server's version, with the directives that affect indexing. Segments of another one
	// are not used, because their words or positions may differ.
	Release string
}

const (
	graphSuffix    = ".graph"
	segmentsSuffix = ".index"
	fileBuffer     = 256 << 10
)

// prefix differs between nodes that share a directory, because their RDB files do.
func (g *Files) prefix() string {
	return fmt.Sprintf("search-%08x-", uint32(xxh3.HashString(g.Config.String("dbfilename"))))
}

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
		w := bufio.NewWriterSize(file, fileBuffer)
		if err := save(w); err != nil {
			return err
		}
		return w.Flush()
	})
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
	own, prefix := map[string]bool{}, g.prefix()
	names, _ := g.FS.List(g.dir())
	for _, name := range names {
		if suffix := filepath.Ext(name); strings.HasPrefix(name, prefix) && (suffix == graphSuffix || suffix == segmentsSuffix) {
			own[name] = true
		}
	}
	return own
}

// remove ignores errors, because the next update tries again.
func (g *Files) remove(name string) { _ = g.FS.Remove(filepath.Join(g.dir(), name)) }
