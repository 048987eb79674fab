package lualib

import (
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"
)

const (
	// pollInterval is the work between two calls of Env.Poll. A unit of work is
	// about one byte, table element or step of the pattern matcher.
	pollInterval = 1 << 13
	// reserveThreshold is the smallest allocation that is passed to Env.Reserve.
	reserveThreshold = 1 << 12
	// maxCallbackDepth limits nested calls from the library back into Lua.
	maxCallbackDepth = 200
	// maxStack is Lua's limit on the arguments plus results of a library function.
	maxStack = 8000
)

// Env connects the library of one Lua state to the script that runs on it.
// Poll and Reserve must be set.
type Env struct {
	// Poll is called regularly during slow work. It raises an error to abort.
	Poll func()
	// Reserve is called before a large allocation. It raises an error if an
	// allocation of that size is too much.
	Reserve func(bytes int)
	// CreateTable is LState.CreateTable for decoded values. Package luacodec needs it.
	CreateTable func(elements, fields int) *lua.LTable

	work          int // since the last Poll
	held          int // see Held
	callbackDepth int
	maxMatchSteps int
	patterns      map[string]*pattern
	random        generator
}

// Open installs the library in the globals of L. Its tables stay writable until
// the caller passes them to Protect. The string metatable is already read-only.
func Open(L *lua.LState, env *Env) {
	env.maxMatchSteps = maxMatchSteps
	env.patterns = map[string]*pattern{}
	env.openBase(L)
	env.openString(L)
	env.openTable(L)
	env.openMath(L)
	newModule(L, "os", []function{{"clock", osClock}})
}

// Reset must be called after each script. It returns a state on which
// math.randomseed was called to the random sequence that all states share.
func (e *Env) Reset() { e.random.release() }

// Held returns the bytes that running library functions keep outside of Lua
// values while they call back into the script.
func (e *Env) Held() int { return e.held }

// hold adds bytes, which may be negative, to Held.
func (e *Env) hold(bytes int) { e.held += bytes }

// function is an entry of a library table. Slices of them keep the order of
// pairs the same in every state.
type function struct {
	name string
	call lua.LGFunction
}

func register(L *lua.LState, t *lua.LTable, functions []function) {
	for _, f := range functions {
		t.RawSetString(f.name, L.NewFunction(f.call))
	}
}

func newModule(L *lua.LState, name string, functions []function) *lua.LTable {
	t := L.CreateTable(0, len(functions))
	register(L, t, functions)
	L.G.Global.RawSetString(name, t)
	return t
}

// charge accounts for units of work and polls when enough have accumulated.
func (e *Env) charge(units int) {
	if e.work += units; e.work >= pollInterval {
		e.work = 0
		e.Poll()
	}
}

// allocate accounts for allocating and filling size bytes.
func (e *Env) allocate(size int) {
	if size >= reserveThreshold {
		e.Reserve(size)
	}
	e.charge(size)
}

// write appends s to a result whose final size is not known in advance.
func (e *Env) write(b *strings.Builder, s string) {
	if size := b.Len() + len(s); size > b.Cap() && size >= reserveThreshold {
		e.Reserve(size)
	}
	e.charge(1 + len(s))
	b.WriteString(s)
}

// call calls fn and returns its first result.
func (e *Env) call(L *lua.LState, fn lua.LValue, args ...lua.LValue) lua.LValue {
	if e.callbackDepth >= maxCallbackDepth {
		raise(L, "C stack overflow")
	}
	e.callbackDepth++
	defer func() { e.callbackDepth-- }()
	e.charge(8) // If fn is a Go function, no instruction runs that would poll.
	L.Push(fn)
	for _, arg := range args {
		L.Push(arg)
	}
	L.Call(len(args), 1)
	result := L.Get(-1)
	L.Pop(1)
	return result
}

var processStart = time.Now()

// osClock returns elapsed time. Scripts use it to time themselves, and the CPU
// time of the process would include the work of other threads.
func osClock(L *lua.LState) int {
	return results(L, lua.LNumber(float64(time.Since(processStart).Microseconds())/1e6))
}
