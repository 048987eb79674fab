package latency

import (
	"sync"

	"clusternode/internal/command/core"
	"clusternode/internal/encoding/hdr"
)

// Histograms are the histograms of a worker: how long calls of each command
// took. Its owner counts; what a pooled worker has counted moves to the pool's.
type Histograms struct {
	by      []*hdr.Histogram // by Spec.ID; nil: never called
	touched []int            // IDs of those that are not empty, for pooled workers
}

// Record counts n calls that took nanos each.
func (t *Histograms) Record(id int, nanos int64, n uint64) {
	h := t.by[id]
	if h == nil {
		h = new(hdr.Histogram)
		t.by[id] = h
	}
	if h.Total() == 0 {
		t.touched = append(t.touched, id)
	}
	h.Record(nanos, n)
}

// Add counts what o has counted.
func (t *Histograms) Add(o *Histograms) {
	for _, id := range o.touched {
		if t.by[id] == nil {
			t.by[id] = new(hdr.Histogram)
		}
		if t.by[id].Total() == 0 {
			t.touched = append(t.touched, id)
		}
		t.by[id].Add(o.by[id])
	}
}

// empty forgets what was counted and keeps the memory for more.
func (t *Histograms) empty() {
	for _, id := range t.touched {
		t.by[id].Reset()
	}
	t.touched = t.touched[:0]
}

// poolTimes are the histograms of all pooled workers.
type poolTimes struct {
	mu    sync.Mutex
	times Histograms // guarded by mu
}

// MoveToPool moves what a pooled worker has counted to the shared histograms.
func (t *Tracker) MoveToPool(worker *Histograms) {
	if len(worker.touched) == 0 {
		return
	}
	p := &t.pooled
	p.mu.Lock()
	p.times.Add(worker)
	p.mu.Unlock()
	worker.empty()
}

// NewHistograms returns empty histograms for the commands of a table.
func NewHistograms(t *core.Table) Histograms {
	return Histograms{by: make([]*hdr.Histogram, t.Len())}
}

// AddPooled adds the shared histograms to sum.
func (t *Tracker) AddPooled(sum *Histograms) {
	p := &t.pooled
	p.mu.Lock()
	sum.Add(&p.times)
	p.mu.Unlock()
}

// ResetPooled empties the shared histograms.
func (t *Tracker) ResetPooled() {
	p := &t.pooled
	p.mu.Lock()
	p.times = NewHistograms(t.table)
	p.mu.Unlock()
}

// ReplyHistogram replies the distributions of the commands that are
// named and their subcommands, or of all.
func (t *Tracker) ReplyHistogram(x *core.Ctx, times *Histograms) {
	var shown []*core.Spec
	add := func(spec *core.Spec) {
		for _, one := range append([]*core.Spec{spec}, spec.Subs...) {
			if h := times.by[one.ID()]; h != nil && h.Total() > 0 && !(spec.InnerSubs && one != spec) {
				shown = append(shown, one)
			}
		}
	}
	if len(x.Args) == 2 {
		for _, spec := range t.table.Commands() {
			add(spec)
		}
	}
	for _, name := range x.Args[2:] {
		if spec := t.table.Find(name); spec != nil {
			add(spec)
		}
	}
	w := x.W
	w.Map(len(shown))
	for _, spec := range shown {
		h := times.by[spec.ID()]
		w.BulkString(spec.FullName())
		w.Map(2)
		w.BulkString("calls")
		w.Int(int64(h.Total()))
		w.BulkString("histogram_usec")
		steps := h.Cumulative()
		w.Map(len(steps))
		for _, st := range steps {
			w.Int(st.Value / 1000)
			w.Int(int64(st.Count))
		}
	}
}

// spareSums holds empty *Histograms whose counters are allocated.
var spareSums sync.Pool

// BorrowHistograms is NewHistograms for a short-lived sum. It reuses memory that Release gave back.
func BorrowHistograms(t *core.Table) *Histograms {
	if h, _ := spareSums.Get().(*Histograms); h != nil && len(h.by) == t.Len() {
		return h
	}
	h := NewHistograms(t)
	return &h
}

// Release gives borrowed histograms back. The caller must not use them any more.
func (t *Histograms) Release() {
	t.empty()
	spareSums.Put(t)
}
