package indexer

import (
	"bytes"
	"cmp"
	"errors"
	"io/fs"
	"slices"
	"sync"

	"clusternode/internal/search/index"
	"clusternode/internal/search/schema"
	"clusternode/internal/sys/chans"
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
	files := l.owner.options.Graphs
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
		name := files.name(l.db, def)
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

// saver is the state of the goroutine that writes and removes graph files. Indexer.mu guards it.
type saver struct {
	task             sync.WaitGroup
	running, stopped bool
	due              bool // the files must be updated once more
	saves            bool // that includes writing them
	err              error
}

// SaveGraphs writes the graphs that have changed, in the background.
func (in *Indexer) SaveGraphs() {
	in.mu.Lock()
	defer in.mu.Unlock()
	if len(in.databases) > 0 {
		in.updateFilesLocked(true)
	}
}

func (in *Indexer) updateFilesLocked(save bool) {
	s := &in.saver
	if in.options.Graphs == nil || s.stopped {
		return
	}
	s.due, s.saves = true, s.saves || save
	if !s.running {
		s.running = true
		s.task.Go(in.runSaver)
	}
}

func (in *Indexer) runSaver() {
	s := &in.saver
	in.mu.Lock()
	defer in.mu.Unlock()
	for s.due {
		save := s.saves
		s.due, s.saves = false, false
		in.mu.Unlock()
		err := in.updateFiles(save)
		in.mu.Lock()
		if save {
			s.err = err
		}
	}
	s.running = false
}

func (in *Indexer) stopSaver() {
	in.mu.Lock()
	in.saver.stopped = true
	in.mu.Unlock()
	in.saver.task.Wait()
}

func (in *Indexer) updateFiles(save bool) (err error) {
	if loaded := in.options.Loaded; loaded != nil && !chans.IsClosed(loaded) { // more indexes may follow
		return nil
	}
	files := in.options.Graphs
	wanted := map[string]bool{}
	for _, l := range in.all() {
		l.mu.Lock()
		def := l.def
		l.mu.Unlock()
		if !hasGraphs(def) {
			continue
		}
		name := files.name(l.db, def)
		wanted[name] = true
		if save {
			err = cmp.Or(l.saveGraphs(files, name), err)
		}
	}
	files.removeExcept(wanted)
	if err != nil {
		files.Log.Warning("Cannot save the graphs of a search index, so a restart may have to build them again: %v", err)
	}
	return err
}

// saveGraphs keeps the old file during a build, which will need it.
func (l *liveIndex) saveGraphs(files *GraphFiles, name string) error {
	l.mu.Lock()
	if l.saved == l.version || !l.completeLocked() {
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
