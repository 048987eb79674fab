package script

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"clusternode/internal/script/luacodec"
	"clusternode/internal/script/lualib"
	"clusternode/resp"

	lua "github.com/yuin/gopher-lua"
)

// maxIdleBuffer is the largest buffer that a vm keeps between calls.
const maxIdleBuffer = 64 << 10

// vm is a sandboxed Lua state. It runs one program at a time.
type vm struct {
	root      *lua.LState // owns the globals and runs no script code
	env       *lua.LTable // environment of all functions; see sandbox.go
	stdlib    *lualib.Env
	codecs    *luacodec.Codecs
	callbacks []lua.LValue // the functions that a library registered
	idle      []*thread
	allocator
	tables tablePool

	// The current call.
	host    Host
	inHost  bool // a panic comes from the server, not from the script
	proto   int  // RESP version for redis.call
	current *thread
	abort   error    // once set, no pcall can resume the script
	errorAt position // where the latest error was raised

	// The destination of the result, with its length and its Dropped count before it.
	reply                 *resp.Writer
	replyAt, replyDropped int

	// See limits.go.
	countdown     int           // instructions until the next poll
	interval      int           // instructions between polls
	intervalStart time.Duration // 0 before the first poll of a call
	polls         uint
	memory        memoryAccount

	// Reused buffers.
	command [][]byte
	scratch []byte
}

func newVM() *vm {
	reserveBallast()
	v := &vm{countdown: pollInterval, interval: pollInterval}
	v.root = lua.NewState(lua.Options{SkipOpenLibs: true, CallStackSize: 8, RegistrySize: 128})
	v.root.G.MainThread = v.root
	v.memory.release()
	v.initEnvironment()
	v.openLibraries()
	return v
}

// execute calls f and appends its result or error to w.
func (v *vm) execute(name string, h Host, w *resp.Writer, f *lua.LFunction, args ...lua.LValue) {
	v.host, v.proto = h, 2
	t := v.takeThread()
	failure := t.protect(func() {
		t.Push(f)
		for _, arg := range args {
			t.Push(arg)
		}
		t.Call(len(args), 1)
		v.reply, v.replyAt, v.replyDropped = w, len(w.Buf), w.Dropped
		v.writeValue(t.Get(-1), 0)
	})
	if failure != nil {
		text := errorText(failure) + " script: " + name
		if at := v.errorAt; at.source != "" {
			text += fmt.Sprintf(", on %s:%d.", at.source, at.line)
		}
		if v.reply != nil {
			w.Buf = w.Buf[:v.replyAt]
		}
		w.Error(text)
	}
	v.returnThread(t)
	v.finish()
}

// finish forgets the current call.
func (v *vm) finish() {
	v.host, v.abort, v.errorAt = nil, nil, position{}
	v.interval, v.intervalStart = pollInterval, 0
	v.stdlib.Reset()
	v.compact()
	v.reply = nil
	if cap(v.scratch) > maxIdleBuffer {
		v.scratch, v.command = nil, nil
	}
}

// fill stores copies of values in the empty table t, and returns t.
func (v *vm) fill(t *lua.LTable, values [][]byte) *lua.LTable {
	for i, value := range values {
		v.charge(len(value) + valueSize)
		t.RawSetInt(i+1, v.newString(value))
	}
	return t
}

// push returns one value from a Go function to Lua.
func push(L *lua.LState, value lua.LValue) int {
	L.Push(value)
	return 1
}

// setFunctions stores Go functions in t.
func (v *vm) setFunctions(t *lua.LTable, functions map[string]lua.LGFunction) *lua.LTable {
	for _, name := range slices.Sorted(maps.Keys(functions)) {
		t.RawSetString(name, v.root.NewFunction(functions[name]))
	}
	return t
}

func (v *vm) newTable() *lua.LTable { return v.root.CreateTable(0, 1) }

// tableWith returns the table {[key] = value}.
func (v *vm) tableWith(key string, value lua.LValue) *lua.LTable {
	t := v.createTable(0, 1)
	t.RawSetString(key, value)
	return t
}
