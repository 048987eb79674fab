package indexer

import (
	"errors"
	"io"
	"io/fs"
	"time"

	"clusternode/internal/search/index"
)

// minSavedBytes is the size of sealed segments below which a build is about as fast as a file.
const minSavedBytes = 64 << 10

// saveSegments reports whether the index needs its file. It keeps the old one during a build.
func (l *liveIndex) saveSegments(files *Files, name string, exists bool) (wanted bool, err error) {
	l.mu.Lock()
	if l.isNewLocked() {
		l.mu.Unlock()
		return true, nil
	}
	v, version, saved := l.index.Acquire(), l.version, l.savedSegments
	l.mu.Unlock()
	defer l.releaseView(v, version)
	sealed := v.Sealed()
	if wanted = sealed.Bytes >= minSavedBytes; !wanted || exists && sealed == saved {
		return wanted, nil
	}
	if err := files.write(name, func(w io.Writer) error { return v.SaveSegments(w, files.Release) }); err != nil {
		return true, err
	}
	l.owner.counters.segmentsSaved.Add(1)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.savedSegments = sealed
	return true, nil
}

// loadSegments fills a new index from its file. The build then only indexes the keys that differ from it.
func (w *writer) loadSegments(indexName string) {
	l, options := w.live, &w.live.owner.options
	files := options.Files
	if files == nil || options.Overfull != nil && options.Overfull(l.db) {
		return
	}
	w.endTurn() // it waits for the disk
	defer w.beginTurn()
	name := files.segmentsName(l.db, indexName)
	err := files.read(name, func(r io.Reader) error { return l.index.LoadSegments(progressReader{r, l}, files.Release) })
	switch {
	case err == nil:
		l.owner.counters.segmentsLoaded.Add(1)
		l.index.Publish()
		v := l.index.Acquire()
		defer v.Release()
		l.mu.Lock()
		defer l.mu.Unlock()
		l.savedSegments = v.Sealed()
	case errors.Is(err, index.ErrOutdated):
		files.Log.Notice("The search index file %s is not used, so the index is built from the keys: %v", name, err)
	case !errors.Is(err, fs.ErrNotExist):
		files.Log.Warning("Cannot use the search index file %s, so the index is built from the keys: %v", name, err)
	}
}

// progressReader counts reading as progress of a build.
type progressReader struct {
	io.Reader
	live *liveIndex
}

func (r progressReader) Read(p []byte) (int, error) {
	r.live.mu.Lock()
	r.live.build.progressed = time.Now()
	r.live.mu.Unlock()
	return r.Reader.Read(p)
}
