package appendonly

import (
	"errors"
	"io/fs"

	"clusternode/aof"
)

// Reload begins the load of DEBUG LOADAOF, whether appendonly is on or off. It fails if
// another load is under way. After success, call Read and then EndLoad.
func (a *AOF) Reload() (*Load, error) {
	w := a.Current()
	if w != nil {
		<-w.Based()
	}
	a.switching.Lock()
	idle := w == a.Current() && a.snaps.CurrentLoad() == nil && a.starting.CompareAndSwap(false, true)
	a.switching.Unlock()
	if !idle {
		return nil, errors.New("the dataset is already being loaded, or appendonly has just changed")
	}
	if w != nil {
		return &Load{a: a, running: w, size: a.size.Load()}, nil
	}
	log, err := a.openIdleAOF()
	if err != nil {
		a.EndLoad()
		return nil, err
	}
	return &Load{a: a, log: log, size: log.Size()}, nil
}

// openIdleAOF opens the files of an AOF that is off.
func (a *AOF) openIdleAOF() (*aof.Log, error) {
	a.mu.Lock()
	rewriting := a.rewrites.run != nil
	a.mu.Unlock()
	if rewriting {
		return nil, ErrRewriteRunning
	}
	errNone := errors.New("there is no append only file")
	if _, err := a.fs.List(a.aofDir()); errors.Is(err, fs.ErrNotExist) {
		if _, err := a.fs.Size(a.cfg.Path("appendfilename")); err != nil {
			return nil, errNone // without creating the directory
		}
	}
	log, err := a.openAOF()
	if err == nil && len(log.Files()) == 0 {
		return nil, errNone
	}
	return log, err
}
