package lua

import (
	"errors"
	"sync/atomic"
	"unsafe"
)

// ErrMemoryLimit aborts a script whose data exceeds Memory.Limit.
var ErrMemoryLimit = errors.New("memory limit exceeded")

// Reserver shares a node's memory among scripts.
type Reserver interface {
	// ReserveMemory replaces the script's reservation. An error ends the script.
	ReserveMemory(bytes int) error
}

// freeCredit is what a script may allocate before it asks its Reserver.
const freeCredit = 1 << 20

// Memory is the account of one script, or of a library over all its calls. Every allocation is charged to it. Most
// become garbage, so the data that is still reachable is measured when the charges could exceed the limit.
type Memory struct {
	Limit int
	Roots []Value // what the script can reach, apart from its stack

	spent    int // Limit minus the credit that the last call left
	measured atomic.Int64
	// live is the result of the latest measurement, or 0 if that is obsolete. The charges since then are liveCredit
	// minus the current credit.
	live, liveCredit int
}

func (m *Memory) credit() int { return m.Limit - m.spent }

// Reset records that the script holds no data.
func (m *Memory) Reset() { m.spent, m.live = 0, 0 }

// Measured returns the result of the latest measurement. Any goroutine may call it.
func (m *Memory) Measured() int64 { return m.measured.Load() }

// MaxAllocation is the size of the largest string within a limit. It is a little over half of the limit, so that the
// largest Redis value fits.
func MaxAllocation(limit int) int { return limit/2 + limit/1024 }

// MemoryLimit returns the limit of the running script.
func (L *State) MemoryLimit() int { return L.rt.Memory.Limit }

// Reserve must be called before an allocation. It raises an error unless the script may have that many more bytes.
func (L *State) Reserve(bytes int) {
	if bytes < 0 || bytes > MaxAllocation(L.rt.Memory.Limit) {
		L.Raise(String("not enough memory"))
	}
	L.charge(bytes)
}

// Hold adds bytes, which may be negative, to what Go functions keep outside of values while they call back into the
// script. An error releases them.
func (L *State) Hold(bytes int) { L.rt.held += bytes }

func (L *State) charge(bytes int) {
	rt := L.rt
	rt.credit -= bytes
	if rt.budget -= bytes >> 3; rt.budget|rt.credit < 0 {
		L.settle(bytes)
	}
}

func (L *State) settle(pending int) {
	if L.rt.budget < 0 {
		L.poll()
	}
	if L.rt.credit < 0 {
		L.EnforceLimit(pending)
	}
}

// EnforceLimit aborts the script if its data and pending more bytes exceed the limit.
func (L *State) EnforceLimit(pending int) {
	rt, limit := L.rt, L.rt.Memory.Limit
	rt.credit, rt.withheld = 0, 0 // A library keeps its data, so its next call must be measured too.
	used := L.Measure() + pending
	if used > limit {
		L.Abort(ErrMemoryLimit)
	}
	// Little data is cheap to measure, and measuring frees what stale slots of the stack refer to. Near the limit, the
	// script must still get more work done than the measurements take.
	rt.credit = min(limit/16+16*used, max(limit-used, limit/4))
	if rt.Reserver != nil {
		rt.credit = min(rt.credit, max(used/2, freeCredit))
		if err := rt.Reserver.ReserveMemory(used + rt.credit); err != nil {
			rt.credit = 0
			L.Abort(err)
		}
	}
	rt.Memory.liveCredit = rt.credit + pending
}

// Usage estimates the bytes of the script's data in amortized constant time. As in Lua, that includes recent garbage: it
// measures again only when the allocations since the last measurement exceed a quarter of its result.
func (L *State) Usage() int {
	m := L.rt.Memory
	if charged := m.liveCredit - L.rt.credit; m.live > 0 && charged <= m.live/4 {
		return m.live + charged
	}
	return L.Measure()
}

// ForgetGarbage makes the next call of Usage count only reachable data.
func (L *State) ForgetGarbage() { L.rt.Memory.live = 0 }

// marks numbers the measurements of the process, because data moves between runtimes.
var marks atomic.Uint32

// Measure estimates the bytes that the script can reach.
func (L *State) Measure() int {
	rt := L.rt
	rt.compared = comparison{} // It would keep strings alive without being counted.
	w := heapWalk{L: L, bytes: rt.held, shared: map[unsafe.Pointer]int{}}
	for w.mark == 0 { // 0 is the mark of a new object
		w.mark = marks.Add(1)
	}
	w.addAll(rt.Memory.Roots)
	w.addStack(&rt.main)
	rt.Prologue.addTo(&w)
	for len(w.queue) > 0 {
		object := w.queue[len(w.queue)-1]
		w.queue = w.queue[:len(w.queue)-1]
		w.visit(object)
	}
	rt.Memory.measured.Store(int64(w.bytes))
	rt.Memory.live, rt.Memory.liveCredit = w.bytes, rt.credit
	return w.bytes
}

// heapWalk adds up the sizes of values.
type heapWalk struct {
	L      *State
	mark   uint32
	bytes  int
	queue  []Value
	shared map[unsafe.Pointer]int // the bytes counted for objects that cannot be marked
}

// first marks an object, and reports whether it was not marked yet.
func (w *heapWalk) first(mark *uint32) bool {
	old := *mark
	*mark = w.mark
	return old != w.mark
}

func (w *heapWalk) addShared(p unsafe.Pointer, bytes int) {
	if counted := w.shared[p]; bytes > counted {
		w.bytes += bytes - counted
		w.shared[p] = bytes
	}
}

func (w *heapWalk) addAll(values []Value) {
	for _, v := range values {
		w.add(v)
	}
}

func (w *heapWalk) add(v Value) {
	w.L.Work(1)
	visit := false
	switch v.Type() {
	case TypeString:
		// Remembering a short string would take more memory than it has, so it counts once for each reference.
		if v.length() > 64 {
			w.addShared(v.p, v.length())
		} else if v.length() > 1 {
			w.bytes += (v.length() + 7) &^ 7
		}
	case TypeTable:
		visit = !v.Table().frozen && w.first(&v.Table().mark)
	case TypeFunction:
		// A Go function without upvalues may be in use on other goroutines.
		f := v.Function()
		visit = (f.proto != nil || f.upvalues != nil) && w.first(&f.mark)
	case TypeThread:
		visit = w.first(&v.Thread().mark)
	}
	if visit {
		w.queue = append(w.queue, v)
	}
}

func (w *heapWalk) visit(object Value) {
	if t := object.Table(); t != nil {
		w.bytes += tableSize + cap(t.array)*valueSize + cap(t.nodes)*nodeSize + 4*len(t.index)
		if t.meta != nil {
			w.add(t.meta.Value())
		}
		w.addAll(t.array)
		for _, n := range t.nodes {
			w.add(n.key)
			w.add(n.value)
		}
	} else if f := object.Function(); f != nil {
		w.addFunction(f)
	} else {
		w.addStack(object.Thread())
	}
}

func (w *heapWalk) addFunction(f *Function) {
	w.bytes += functionSize + 8*len(f.upvalues)
	if f.proto != nil {
		w.addShared(unsafe.Pointer(f.proto.Chunk), f.proto.Chunk.Size)
	} else {
		w.bytes += functionSize // the variables of the Go closure
	}
	for _, u := range f.upvalues {
		if !w.first(&u.mark) {
			continue
		}
		w.bytes += upvalueSize
		if w.add(*u.value); u.owner != nil && u.owner != &w.L.rt.main {
			w.add(u.owner.Value()) // An open upvalue keeps the whole stack alive.
		}
	}
}

// addStack also clears the unused part of a stack, which would keep values alive without being counted.
func (w *heapWalk) addStack(L *State) {
	w.bytes += threadSize
	if L.stack == nil {
		return
	}
	w.L.Work(L.used/4 + len(L.frames))
	end := L.liveEnd()
	clear(L.stack[end:max(end, L.used)])
	clear(L.frames[L.depth+1:])
	if L != &w.L.rt.main || L.used > initialValues {
		w.bytes += len(L.stack)*valueSize + cap(L.frames)*frameSize
	}
	w.addAll(L.stack[:end])
}
