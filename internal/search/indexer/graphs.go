package indexer

import (
	"bytes"
	"errors"
	"io/fs"
	"slices"

	"clusternode/internal/search/index"
	"clusternode/internal/search/schema"
)

func hasGraph(f schema.Field) bool {
	return f.Type == schema.Vector && f.Vector.Algorithm == schema.HNSW
}

func hasGraphs(def *schema.Definition) bool { return slices.ContainsFunc(def.Fields, hasGraph) }

// viewWithGraphs acquires a view, or returns nil if it would have no graph.
func viewWithGraphs(ix *index.Index) *index.View {
	v := ix.Acquire()
	if hasGraphs(v.Definition()) && v.Info().Documents > 0 {
		return v
	}
	v.Release()
	return nil
}

// graphView returns a view with the best graphs of an index that is about to be closed, or nil.
func (l *liveIndex) graphView() (v *index.View) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.completeLocked() {
		return viewWithGraphs(l.index)
	}
	v, l.seed = l.seed, nil
	return v
}

// restoreGraphs gives a new index the links of its predecessor or its file, as far as the vectors are
// the same. Only the writer calls it. After an error, maintenance links the vectors anew.
func (l *liveIndex) restoreGraphs(documents int64) {
	l.mu.Lock()
	seed, def := l.seed, l.def
	l.seed = nil
	l.mu.Unlock()
	files := l.owner.options.Files
	var err error
	switch {
	case seed != nil:
		var saved bytes.Buffer
		err = seed.SaveGraphs(&saved)
		seed.Release()
		if err == nil {
			err = l.index.LoadGraphs(&saved)
		}
	case files != nil && documents > 0 && hasGraphs(def):
		name := files.graphName(l.db, def)
		if err = files.read(name, l.index.LoadGraphs); err != nil && !errors.Is(err, fs.ErrNotExist) {
			files.Log.Warning("Cannot use the search graph file %s, so its graphs are built again: %v", name, err)
		}
	default:
		return
	}
	if err == nil {
		l.owner.counters.graphsLoaded.Add(1)
	}
}

// saveGraphs keeps the old file during a build, which will need it.
func (l *liveIndex) saveGraphs(files *Files, name string, exists bool) error {
	l.mu.Lock()
	if exists && l.saved == l.version || !l.completeLocked() {
		l.mu.Unlock()
		return nil
	}
	v, version := l.index.Acquire(), l.version
	l.mu.Unlock()
	err := files.write(name, v.SaveGraphs)
	l.releaseView(v, version)
	if err != nil {
		return err
	}
	l.owner.counters.graphsSaved.Add(1)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.saved = version
	return nil
}
