package command

import (
	"sync"
	"unsafe"
)

// workspace is the temporary memory of SORT and of the commands that combine sorted sets. It is reused, because a
// garbage collection costs more than many such commands. Nothing in it is valid after release.
type workspace struct {
	scored []scored
	items  []sortItem
	free   []byte // the rest of the current block
	first  [workspaceBlock]byte
}

const (
	workspaceBlock = 64 << 10
	workspaceItems = 4096 // longer lists are not reused
)

var workspaces = sync.Pool{New: func() any { return new(workspace) }}

func newWorkspace() *workspace {
	w := workspaces.Get().(*workspace)
	w.free = w.first[:]
	return w
}

func (w *workspace) release() {
	w.scored, w.items, w.free = emptied(w.scored), emptied(w.items), nil
	workspaces.Put(w)
}

func emptied[T any](list []T) []T {
	if cap(list) > workspaceItems {
		return nil
	}
	clear(list)
	return list[:0]
}

// keep copies bytes out of the arena, many into one block. It never returns nil.
func (w *workspace) keep(b []byte) []byte {
	switch {
	case len(b) == 0 || len(b) > workspaceBlock/8:
		return append([]byte{}, b...)
	case len(b) > len(w.free):
		w.free = make([]byte, workspaceBlock)
	}
	n := copy(w.free, b)
	kept := w.free[:n:n]
	w.free = w.free[n:]
	return kept
}

// addScored appends a copy of a member to w.scored, and returns the copy.
func (w *workspace) addScored(member []byte, score float64) string {
	kept := w.keep(member)
	w.scored = append(w.scored, scored{unsafe.String(unsafe.SliceData(kept), len(kept)), score})
	return w.scored[len(w.scored)-1].member
}
