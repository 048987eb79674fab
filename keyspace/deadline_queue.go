package keyspace

import (
	"container/heap"
	"sync"
	"sync/atomic"
)

// deadlineQueue orders the served databases by their lowest bound of one kind of deadlines.
type deadlineQueue struct {
	due atomic.Int64 // the lowest bound of all; written under mu

	mu      sync.Mutex
	indexes indexHeap
}

// update stores the lowest bound of an index, and reports whether that of the queue has fallen.
func (q *deadlineQueue) update(x *deadlineIndex, due int64) (earlier bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	x.due.Store(due)
	belongs := due != never && x.db.expiry.served.Load()
	switch {
	case belongs && x.position < 0:
		heap.Push(&q.indexes, x)
	case belongs:
		heap.Fix(&q.indexes, x.position)
	case x.position >= 0:
		heap.Remove(&q.indexes, x.position)
	}
	first := int64(never)
	if len(q.indexes) > 0 {
		first = q.indexes[0].due.Load()
	}
	return first < q.due.Swap(first)
}

// appendDue appends indexes whose bound is before now, until the list has limit elements.
func (q *deadlineQueue) appendDue(list []*deadlineIndex, now int64, limit int) []*deadlineIndex {
	if q.due.Load() >= now {
		return list
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	add := func(i int) {
		if i < len(q.indexes) && len(list) < limit && q.indexes[i].due.Load() < now {
			list = append(list, q.indexes[i])
		}
	}
	next := len(list)
	for add(0); next < len(list); next++ {
		add(2*list[next].position + 1)
		add(2*list[next].position + 2)
	}
	return list
}

// indexHeap implements heap.Interface.
type indexHeap []*deadlineIndex

func (h *indexHeap) Len() int           { return len(*h) }
func (h *indexHeap) Less(i, j int) bool { return (*h)[i].due.Load() < (*h)[j].due.Load() }

func (h *indexHeap) Swap(i, j int) {
	list := *h
	list[i], list[j] = list[j], list[i]
	list[i].position = i
	list[j].position = j
}

func (h *indexHeap) Push(v any) {
	x := v.(*deadlineIndex)
	x.position = len(*h)
	*h = append(*h, x)
}

func (h *indexHeap) Pop() any {
	last := len(*h) - 1
	x := (*h)[last]
	x.position = -1
	(*h)[last] = nil
	*h = (*h)[:last]
	return x
}
