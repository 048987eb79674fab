package core

import "sync"

// Workspace is the temporary memory of a command that copies many elements, such as SORT or ZUNION. It is reused,
// because a garbage collection costs more than many such commands.
type Workspace[T any] struct {
	Items  []T
	free   []byte // the rest of the current block
	blocks []*[workspaceBlock]byte
	used   int // blocks
}

const (
	workspaceBlock  = 64 << 10
	workspaceItems  = 1 << 16 // longer lists are not reused
	workspaceBlocks = 64      // nor are more blocks
)

// WorkspacePool holds the unused workspaces for items of one type.
type WorkspacePool[T any] struct{ pool sync.Pool }

// Get returns an empty workspace.
func (p *WorkspacePool[T]) Get() *Workspace[T] {
	w, _ := p.pool.Get().(*Workspace[T])
	if w == nil {
		w = new(Workspace[T])
	}
	return w
}

// Put takes a workspace back. Nothing in it is valid afterwards.
func (p *WorkspacePool[T]) Put(w *Workspace[T]) {
	if cap(w.Items) > workspaceItems {
		w.Items = nil
	}
	clear(w.Items)
	w.Items, w.free, w.used = w.Items[:0], nil, 0
	p.pool.Put(w)
}

// Keep copies bytes out of the arena, many into one block. It never returns nil.
func (w *Workspace[T]) Keep(b []byte) []byte {
	switch {
	case len(b) == 0 || len(b) > workspaceBlock/8:
		return append([]byte{}, b...)
	case len(b) > len(w.free):
		w.free = w.nextBlock()[:]
	}
	n := copy(w.free, b)
	kept := w.free[:n:n]
	w.free = w.free[n:]
	return kept
}

func (w *Workspace[T]) nextBlock() *[workspaceBlock]byte {
	if w.used == workspaceBlocks {
		return new([workspaceBlock]byte)
	}
	if w.used == len(w.blocks) {
		w.blocks = append(w.blocks, new([workspaceBlock]byte))
	}
	w.used++
	return w.blocks[w.used-1]
}
