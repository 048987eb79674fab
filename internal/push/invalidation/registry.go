package invalidation

import (
	"slices"
	"sync"
	"sync/atomic"

	clientcmd "clusternode/internal/command/client"
	"clusternode/tracking"
)

// registry numbers the connections that track or have tracked. A number consists of an index, which is reused, and a
// generation. The number of a closed connection matches nobody, so the table need not be searched for its items. A
// free index waits in a queue, so that a number recurs only after about a million connections.
type registry[C any] struct {
	pages atomic.Pointer[[]*registryPage[C]] // grows, and is never changed in place

	mu    sync.Mutex // guards the fields below
	count int        // registered connections
	next  uint32     // the lowest index that has never been used
	free  []uint32   // free indexes from head on, oldest first
	head  int
}

// tracker is a registered connection. It is immutable.
type tracker[C any] struct {
	id    tracking.Client
	conn  C
	state *State
	space *tracking.Space
	loop  int // the index of its event loop, or -1
}

const (
	pageSize   = 256
	indexBits  = 22
	maxIndexes = 1 << indexBits
	reuseAfter = 1 << 10 // an index is reused only when this many are free
)

type registryPage[C any] [pageSize]registryEntry[C]

type registryEntry[C any] struct {
	tracker    atomic.Pointer[tracker[C]]
	generation uint32 // guarded by registry.mu
}

func (r *registry[C]) entry(index uint32) *registryEntry[C] {
	return &(*r.pages.Load())[index/pageSize][index%pageSize]
}

// find returns the connection with a number, or nil if it has been removed.
func (r *registry[C]) find(id tracking.Client) *tracker[C] {
	if t := r.entry(uint32(id) % maxIndexes).tracker.Load(); t != nil && t.id == id {
		return t
	}
	return nil
}

// add registers a connection, and stores its number in state. It reports false if all four million are in use.
func (r *registry[C]) add(c C, state *State, loop int) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	index, ok := r.takeIndex()
	if !ok {
		return false
	}
	e := r.entry(index)
	state.id = tracking.Client(e.generation<<indexBits | index)
	e.tracker.Store(&tracker[C]{id: state.id, conn: c, state: state, space: state.space, loop: loop})
	r.count++
	return true
}

func (r *registry[C]) takeIndex() (index uint32, ok bool) {
	free, exhausted := len(r.free)-r.head, r.next == maxIndexes
	if free >= reuseAfter || free > 0 && exhausted {
		index = r.free[r.head]
		r.head++
		if r.head > reuseAfter {
			r.free = slices.Clone(r.free[r.head:])
			r.head = 0
		}
		return index, true
	}
	if exhausted {
		return 0, false
	}
	if r.next == 0 {
		r.next = 1 // the number 0 means no client
	}
	var pages []*registryPage[C]
	if current := r.pages.Load(); current != nil {
		pages = *current
	}
	if int(r.next/pageSize) == len(pages) {
		pages = append(slices.Clone(pages), new(registryPage[C]))
		r.pages.Store(&pages)
	}
	r.next++
	return r.next - 1, true
}

// remove unregisters a connection, and reports whether it was the last one.
func (r *registry[C]) remove(id tracking.Client) (last bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	index := uint32(id) % maxIndexes
	e := r.entry(index)
	e.tracker.Store(nil)
	e.generation = (e.generation + 1) % (1 << (32 - indexBits))
	r.free = append(r.free, index)
	r.count--
	return r.count == 0
}

// only keeps the numbers that belong to a space. A client of another tenant may have reused a number in its table.
func (r *registry[C]) only(space *tracking.Space, ids []tracking.Client) []tracking.Client {
	return slices.DeleteFunc(ids, func(id tracking.Client) bool {
		t := r.find(id)
		return t == nil || t.space != space
	})
}

// tracksKeys reports whether a number belongs to a connection that tracks the keys it reads in a space.
func (r *registry[C]) tracksKeys(space *tracking.Space, id tracking.Client) bool {
	t := r.find(id)
	if t == nil || t.space != space {
		return false
	}
	return t.state.Mode()&(clientcmd.TrackingOn|clientcmd.TrackingBcast) == clientcmd.TrackingOn
}

// in returns the numbers of the connections of a space.
func (r *registry[C]) in(space *tracking.Space) (ids []tracking.Client) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.pages.Load() == nil {
		return nil
	}
	for _, page := range *r.pages.Load() {
		for i := range page {
			if t := page[i].tracker.Load(); t != nil && t.space == space {
				ids = append(ids, t.id)
			}
		}
	}
	return ids
}
