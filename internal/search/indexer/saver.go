package indexer

import (
	"cmp"
	"sync"

	"clusternode/internal/sys/chans"
)

// saver is the state of the goroutine that writes and removes files. Indexer.mu guards it.
type saver struct {
	task             sync.WaitGroup
	running, stopped bool
	due              bool // the files must be updated once more
	saves            bool // that includes writing them
	dropped          bool // an index was dropped, perhaps too early to remove its files
	err              error
}

// Save writes the segments and graphs that have changed, in the background.
func (in *Indexer) Save() {
	in.mu.Lock()
	defer in.mu.Unlock()
	if len(in.databases) > 0 || in.saver.dropped {
		in.updateFilesLocked(true)
	}
}

func (in *Indexer) updateFilesLocked(save bool) {
	s := &in.saver
	if in.options.Files == nil || s.stopped {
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
	files := in.options.Files
	existing := files.list()
	wanted := map[string]bool{}
	for _, l := range in.all() {
		l.mu.Lock()
		def := l.def
		l.mu.Unlock()
		name := files.segmentsName(l.db, def.Name)
		wanted[name] = true
		if save {
			var failure error
			wanted[name], failure = l.saveSegments(files, name, existing[name])
			err = cmp.Or(failure, err)
		}
		if hasGraphs(def) {
			name = files.graphName(l.db, def)
			wanted[name] = true
			if save {
				err = cmp.Or(l.saveGraphs(files, name, existing[name]), err)
			}
		}
	}
	for name := range existing {
		if !wanted[name] {
			files.remove(name)
		}
	}
	if err != nil {
		files.Log.Warning("Cannot save a search index, so a restart may have to build it again: %v", err)
	}
	return err
}
