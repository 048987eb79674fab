package script

import (
	"slices"
	"strings"

	"clusternode/internal/script/luacodec"
	"clusternode/internal/script/luacompile"
	"clusternode/internal/script/lualib"

	lua "github.com/yuin/gopher-lua"
)

// None of gopher-lua's libraries is opened, so nothing leads to a file or a
// process. getfenv, setfenv and newproxy are absent, as in Redis since 7.2.11.
//
// Scripts see the globals as the read-only table _G. Compiled code uses vm.env
// instead, a copy that also has keys such as "redis.call" and so needs a single
// lookup. No script can get a reference to that copy.

func (v *vm) initEnvironment() {
	v.env = v.newTable()
	v.env.Metatable = v.setFunctions(v.newTable(), map[string]lua.LGFunction{
		"__index": v.missingInEnvironment,
		"__newindex": func(L *lua.LState) int {
			raiseInCaller(L, "Attempt to modify a readonly table")
			return 0
		},
	})
}

func (v *vm) missingInEnvironment(L *lua.LState) int {
	name, field, _ := strings.Cut(L.ToString(2), ".")
	if library, ok := v.env.RawGetString(name).(*lua.LTable); ok {
		contents := lualib.Contents(library)
		if value := contents.RawGetString(field); value != lua.LNil || contents.Metatable == lua.LNil {
			return push(L, value)
		}
		name = field // the library is strict
	}
	L.Replace(2, lua.LString(name))
	return missingGlobal(L)
}

func missingGlobal(L *lua.LState) int {
	name, ok := lualib.ToString(L.Get(2))
	if !ok {
		raiseInCaller(L, "Second argument to luaProtectedTableError must be a string or number")
	}
	raiseInCaller(L, "Script attempted to access nonexistent global variable '"+untilNUL(name)+"'")
	return 0
}

// makeStrict makes reading a missing field of t an error.
func (v *vm) makeStrict(t *lua.LTable) {
	t.Metatable = v.tableWith("__index", v.root.NewFunction(missingGlobal))
}

// openLibraries installs the libraries in _G. Until openSandbox, scripts can
// reach only the methods of strings.
func (v *vm) openLibraries() {
	L, globals := v.root, v.root.G.Global
	v.stdlib = &lualib.Env{Poll: v.poll, Reserve: v.reserve, CreateTable: v.createTable}
	lualib.Open(L, v.stdlib)
	v.codecs = luacodec.Open(L, v.stdlib)
	v.setFunctions(globals, map[string]lua.LGFunction{
		"error": baseError, "pcall": v.pcall, "xpcall": v.xpcall, "load": v.load, "loadstring": v.loadstring,
		"collectgarbage": v.collectgarbage, "gcinfo": v.gcinfo,
	})
	globals.RawSetString("coroutine", v.openCoroutines())
	globals.RawSetString("_VERSION", lua.LString(lua.LuaVersion))
	globals.ForEach(func(_, value lua.LValue) { v.protectAll(value) })

	meta := v.tableWith("__metatable", L.GetMetatable(lua.LString("")))
	if methods, ok := globals.RawGetString("string").(*lua.LTable); ok {
		meta.RawSetString("__index", lualib.Contents(methods))
	}
	for event, op := range stringArithmetic {
		meta.RawSetString(event, arithmetic(event, op))
	}
	L.SetMetatable(lua.LString(""), meta)
}

// protectAll makes a table and all tables in it read-only.
func (v *vm) protectAll(value lua.LValue) {
	if t, ok := value.(*lua.LTable); ok && !lualib.IsReadOnly(t) {
		lualib.Protect(v.root, t)
		lualib.Contents(t).ForEach(func(_, field lua.LValue) { v.protectAll(field) })
	}
}

// openSandbox completes the globals with the redis table and with tables that
// stay writable, and makes all of them visible to scripts.
func (v *vm) openSandbox(api *lua.LTable, writable map[string]*lua.LTable) {
	globals := v.root.G.Global
	v.setAPI(globals, api)
	globals.RawSetString("_G", globals)
	for name, t := range writable {
		globals.RawSetString(name, t)
	}
	globals.ForEach(func(name, value lua.LValue) {
		v.env.RawSet(name, value)
		if slices.Contains(operators.Libraries, name.String()) {
			lualib.Contents(value.(*lua.LTable)).ForEach(func(field, value lua.LValue) {
				v.env.RawSetString(name.String()+"."+field.String(), value)
			})
		}
	})
	v.makeStrict(globals)
	lualib.Protect(v.root, globals)
}

// setAPI stores api under the names that Redis and Valkey use.
func (v *vm) setAPI(globals, api *lua.LTable) {
	v.protectAll(api)
	globals.RawSetString("redis", api)
	globals.RawSetString("server", api)
}

// compile compiles a chunk while a script is running.
func (v *vm) compile(source, chunkName string) (*lua.LFunction, error) {
	v.reserve(len(source))
	proto, err := luacompile.Compile(source, chunkName, operators, v.step)
	if err != nil {
		return nil, err
	}
	return &lua.LFunction{Env: v.env, Proto: proto}, nil
}

func (v *vm) pushChunk(L *lua.LState, source, chunkName string) int {
	f, err := v.compile(source, chunkName)
	if err != nil {
		return pushLoadError(L, lua.LString(err.Error()))
	}
	return push(L, f)
}

func pushLoadError(L *lua.LState, failure lua.LValue) int {
	L.Push(lua.LNil)
	L.Push(failure)
	return 2
}

func (v *vm) loadstring(L *lua.LState) int {
	source := lualib.CheckString(L, 1)
	return v.pushChunk(L, source, lualib.OptString(L, 2, source))
}

func (v *vm) load(L *lua.LState) int {
	chunkName := lualib.OptString(L, 2, "=(load)")
	reader := lualib.CheckFunction(L, 1)
	var source strings.Builder
	for {
		// On the stack, the source counts towards the memory limit.
		L.SetTop(0)
		L.Push(lua.LString(source.String()))
		if _, failure := v.tryCall(L, reader); failure != nil {
			return pushLoadError(L, failure)
		}
		piece, ok := lualib.ToString(L.Get(3))
		if !ok && L.Get(3) != lua.LNil {
			return pushLoadError(L, lua.LString(currentFrame(L).Parent.where()+"reader function must return a string"))
		}
		if piece == "" {
			return v.pushChunk(L, source.String(), chunkName)
		}
		v.step()
		v.reserve(len(piece))
		source.WriteString(piece)
	}
}
