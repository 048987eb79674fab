package vectors

import (
	"sync/atomic"

	"clusternode/internal/search/schema"
)

// reclaimer delays the reuse of memory until the queries that could reach it have ended.
//
// Views cannot decide that, because a query also passes through vectors that its view lacks. So each
// query counts itself in an epoch, and a new epoch begins only when the previous one has no queries.
type reclaimer struct {
	epoch   atomic.Uint64
	readers [2]atomic.Int64 // by the parity of their epoch

	// Only the writer uses these.
	layout            *layout
	current, previous retired
}

// retired is what became unreachable during an epoch.
type retired struct {
	refs   []Ref
	blocks [][]byte
}

func (r *retired) empty() bool { return len(r.refs) == 0 && len(r.blocks) == 0 }

// enter begins a query, and returns the argument for leave.
func (r *reclaimer) enter() (epoch uint64) {
	for {
		epoch = r.epoch.Load()
		r.readers[epoch%2].Add(1)
		if r.epoch.Load() == epoch {
			return epoch
		}
		r.leave(epoch)
	}
}

func (r *reclaimer) leave(epoch uint64) { r.readers[epoch%2].Add(-1) }

// retire takes a vector that no view contains and no link leads to.
func (r *reclaimer) retire(ref Ref) { r.current.refs = append(r.current.refs, ref) }

func (r *reclaimer) idle() bool { return r.current.empty() && r.previous.empty() }

// collect frees what it can without waiting.
func (r *reclaimer) collect() {
	for !r.idle() && r.readers[(r.epoch.Load()+1)%2].Load() == 0 {
		for _, block := range r.previous.blocks {
			r.layout.rows.memory.Free(block)
		}
		for _, ref := range r.previous.refs {
			r.releaseVector(ref)
		}
		r.previous, r.current = r.current, retired{}
		r.epoch.Add(1)
	}
}

func (r *reclaimer) releaseVector(ref Ref) {
	l := r.layout
	if l.Algorithm == schema.HNSW {
		for layer := l.level(ref); layer > 0; layer-- {
			r.releaseRow(&l.upper, l.list(ref, layer-1).above)
		}
	}
	r.releaseRow(&l.rows, ref)
}

func (r *reclaimer) releaseRow(t *table, row uint32) {
	if block := t.release(row); block != nil {
		r.current.blocks = append(r.current.blocks, block)
	}
}
