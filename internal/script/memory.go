package script

import (
	"fmt"
	"runtime/metrics"
	"sync/atomic"
	"time"
	"unsafe"

	"clusternode/internal/script/luacompile"
	"clusternode/internal/script/lualib"

	lua "github.com/yuin/gopher-lua"
)

// memoryLimit bounds the data that one script or library can reach. A single
// allocation, such as a string or the reply, may take a little over half of it,
// so that the largest Redis value fits. Only tests change it.
var memoryLimit = 1 << 30

func maxAllocation() int { return memoryLimit/2 + memoryLimit/1024 }

// MaxCallReply is the longest reply that Host.Call has to build. A script could not hold a longer one.
func MaxCallReply() int { return memoryLimit }

// MemoryError is the error that ends a script at its memory limit.
func MemoryError() error {
	return fmt.Errorf("ERR Script exceeded the memory limit of %d MB", memoryLimit>>20)
}

// Approximate sizes of gopher-lua's objects in bytes.
const (
	slotSize        = 16 // an interface value
	valueSize       = 32 // a slot and the string header that it points to
	tableSize       = 96
	hashSize        = 500 // the two smallest maps
	hashEntrySize   = 100
	closureSize     = 64
	numberBlockSize = 256 // numbers are allocated, and retained, 32 at a time
	frameSize       = 80
	threadSize      = 28 << 10
	idleVMSize      = 128 << 10
)

// memoryAccount decides when to measure a vm. gopher-lua does not report its
// allocations, so the total of the process serves as an upper bound. Other
// clients can thus cause a measurement, but only its result can fail a script.
type memoryAccount struct {
	headroom int // bytes that may be allocated before the next measurement
	charged  int // bytes known to be allocated since the last one
	sampled  int // bytes that the process allocated since the last one

	// pending is what the running built-in has reserved, which may not be
	// reachable yet. pendingAt is the countdown that identifies that call.
	pending, pendingAt int

	sampledAt    time.Time
	processTotal uint64

	bloated  []*lua.LTable // see compact
	measured atomic.Int64  // the latest result; other goroutines read it
}

// release records that the vm holds no data of a script.
func (m *memoryAccount) release() {
	m.headroom, m.charged, m.sampled, m.pending = memoryLimit, 0, 0, 0
}

// charge records an allocation that cannot be refused.
func (v *vm) charge(bytes int) {
	v.memory.charged += bytes
	if bytes >= largeAllocation {
		v.interval = shortPollInterval
	}
}

// reserve raises an error unless the script may allocate that many bytes.
func (v *vm) reserve(bytes int) {
	m := &v.memory
	if m.pendingAt != v.countdown {
		m.pending = 0
	}
	if bytes < 0 || bytes > maxAllocation() || m.pending+bytes > 2*memoryLimit {
		raise(v.current.LState, "not enough memory")
	}
	m.pending += bytes
	v.countdown -= min(bytes>>8, pollInterval) // copying takes time too
	m.pendingAt = v.countdown
	if v.charge(bytes); m.charged > m.headroom {
		v.enforceMemoryLimit(bytes)
	}
}

func (v *vm) sampleMemory() {
	m := &v.memory
	if time.Since(m.sampledAt) > time.Millisecond {
		sample := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
		metrics.Read(sample)
		total := sample[0].Value.Uint64()
		m.sampled += int(min(total-m.processTotal, uint64(memoryLimit)))
		m.sampledAt, m.processTotal = time.Now(), total
	}
	if max(m.sampled, m.charged) > m.headroom {
		v.enforceMemoryLimit(0)
	}
}

// enforceMemoryLimit ends the script if its data and extra bytes exceed the limit.
func (v *vm) enforceMemoryLimit(extra int) {
	m := &v.memory
	used := v.measure() + extra
	m.charged, m.sampled = 0, 0
	if used > memoryLimit {
		m.headroom = 0 // a library keeps its data
		v.stopOn(MemoryError())
	}
	// Little data is cheap to measure, but a script near the limit must not be
	// measured constantly.
	m.headroom = min(memoryLimit/16+16*used, max(memoryLimit-used, memoryLimit/4))
}

// measure estimates the bytes that the script can reach.
func (v *vm) measure() int {
	v.pollHost()
	v.tables.forget()
	w := heapWalk{poll: v.pollHost, seen: map[unsafe.Pointer]struct{}{}, strings: map[*byte]int{}, numberBlocks: map[uintptr]struct{}{}}
	w.add(v.env)
	w.add(v.callbacks...)
	for t := v.current; t != nil; t = t.caller {
		w.add(t.LState)
	}
	for len(w.queue) > 0 {
		object := w.queue[len(w.queue)-1]
		w.queue = w.queue[:len(w.queue)-1]
		w.visit(object)
	}
	w.bytes += numberBlockSize*len(w.numberBlocks) + v.stdlib.Held()
	v.memory.measured.Store(int64(w.bytes))
	if !w.coroutines { // one of them might be suspended in a traversal
		v.memory.bloated = w.bloated
	}
	return w.bytes
}

// compact rebuilds the tables that consist mostly of deleted keys. gopher-lua
// never frees those, so the tables of a library would grow forever. It must run
// between calls, because a traversal may continue from a deleted key.
func (v *vm) compact() {
	for _, t := range v.memory.bloated {
		fresh := v.newTable()
		fresh.Metatable = t.Metatable
		for key, value := t.Next(lua.LNil); key != lua.LNil; key, value = t.Next(key) {
			fresh.RawSet(key, value)
		}
		*t = *fresh
	}
	v.memory.bloated = nil
}

// heapWalk adds up the sizes of Lua values.
type heapWalk struct {
	poll         func()
	steps        int
	bytes        int
	queue        []lua.LValue
	seen         map[unsafe.Pointer]struct{}
	strings      map[*byte]int // the length counted for each long string
	numberBlocks map[uintptr]struct{}

	bloated    []*lua.LTable
	coroutines bool
}

func (w *heapWalk) firstVisit(p unsafe.Pointer) bool {
	before := len(w.seen)
	w.seen[p] = struct{}{}
	return len(w.seen) > before
}

func (w *heapWalk) add(values ...lua.LValue) {
	for i, value := range values {
		if w.steps++; w.steps%pollInterval == 0 {
			w.poll()
		}
		var object unsafe.Pointer
		switch value := value.(type) {
		case lua.LString:
			w.addString(string(value))
		case lua.LNumber:
			w.numberBlocks[uintptr(dataPointer(values[i]))/numberBlockSize] = struct{}{}
		case *lua.LTable:
			object = unsafe.Pointer(value)
		case *lua.LFunction:
			object = unsafe.Pointer(value)
		case *lua.LState:
			object = unsafe.Pointer(value)
		}
		if object != nil && w.firstVisit(object) {
			w.queue = append(w.queue, value)
		}
	}
}

// addString counts a long string once, however many references it has.
func (w *heapWalk) addString(s string) {
	w.bytes += slotSize
	if len(s) <= 64 {
		w.bytes += len(s)
	} else if data := unsafe.StringData(s); len(s) > w.strings[data] {
		w.bytes += len(s) - w.strings[data]
		w.strings[data] = len(s)
	}
}

func (w *heapWalk) visit(object lua.LValue) {
	switch object := object.(type) {
	case *lua.LTable:
		t := tableFields(object)
		w.bytes += tableSize + slotSize*cap(t.array) + hashEntrySize*len(t.keys)
		if t.k2i != nil {
			w.bytes += hashSize
		}
		if len(t.keys) > 64+2*(len(t.dict)+len(t.strdict)) {
			w.bloated = append(w.bloated, object)
		}
		w.add(t.Metatable)
		w.add(t.array...)
		w.add(t.keys...)
		for _, value := range t.dict {
			w.add(value)
		}
		for _, value := range t.strdict {
			w.add(value)
		}
	case *lua.LFunction:
		w.bytes += closureSize * (1 + len(object.Upvalues))
		for _, upvalue := range object.Upvalues {
			w.add(retainedBy(upvalue))
		}
		if p := object.Proto; p != nil && w.firstVisit(unsafe.Pointer(p)) {
			w.bytes += luacompile.Size(p)
			w.addString(luacompile.ChunkName(p))
		}
	case *lua.LState:
		stack := registers(object).array
		w.bytes += threadSize + slotSize*len(stack)
		w.add(stack...)
		if f := currentFrame(object); f != nil {
			w.bytes += frameSize * f.Idx
		}
		if co := threadOf(object).coroutine; co != nil {
			w.coroutines = w.coroutines || !co.dead
			w.add(co.body)
			w.add(co.transfer...)
		}
	}
}

// collectgarbage can report memory use. Its other options have no effect,
// because a script must not control the collector of the whole process.
func (v *vm) collectgarbage(L *lua.LState) int {
	switch option := lualib.OptString(L, 1, "collect"); option {
	case "count":
		return push(L, lua.LNumber(v.measure())/1024)
	case "step":
		return push(L, lua.LTrue)
	case "setpause", "setstepmul":
		return push(L, lua.LNumber(200)) // Lua's default for both
	case "collect", "stop", "restart":
	default:
		lualib.ArgError(L, 1, "invalid option '"+option+"'")
	}
	return push(L, lua.LNumber(0))
}

func (v *vm) gcinfo(L *lua.LState) int { return push(L, lua.LNumber(v.measure()/1024)) }
