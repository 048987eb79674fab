package script

import (
	"clusternode/internal/script/lua"
	"clusternode/internal/script/luacodec"
	"clusternode/internal/script/luacompile"
	"clusternode/internal/script/luaflow"
	"clusternode/resp"
)

// evalTextBlocks is the number of blocks that one EVAL may fill with short strings. A function gets none, because its
// library could keep them all.
const evalTextBlocks = 256

// evalCode is the executable of an EVAL script.
type evalCode struct {
	main   *lua.Proto
	tenant bool
}

func compile(source, chunkName string) (*lua.Proto, error) {
	return luacompile.Compile(source, luacompile.Options{ChunkName: chunkName, MaxSize: memoryLimit})
}

func compileScript(source string, tenant bool) (code executable, size int, err error) {
	main, err := compile(source, "@user_script")
	if err != nil {
		return nil, 0, err
	}
	return evalCode{main, tenant}, main.Chunk.Size, nil
}

// evalState is what a vm has for EVAL. No value of a script outlives its call, so each call resets and reuses it.
type evalState struct {
	globals       *lua.Table
	tenantGlobals *lua.Table // nil until it is needed
	keys, args    lua.Table
	memory        lua.Memory
	prologue      lua.Prologue
	json          luacodec.JSONSettings
}

func (e *evalState) init() {
	e.memory.Roots = []lua.Value{e.keys.Value(), e.args.Value()}
	e.globals = e.newGlobals(evalAPI)
}

func (e *evalState) newGlobals(api *lua.Table) *lua.Table {
	return newGlobals(api, lua.Field{Name: "KEYS", Value: e.keys.Value()}, lua.Field{Name: "ARGV", Value: e.args.Value()})
}

func (c evalCode) calls() ([]luaflow.Call, bool) { return luaflow.Calls(c.main) }

func (c evalCode) run(name string, h Host, keys, args [][]byte, w *resp.Writer) {
	v := takeVM(h)
	e := &v.eval
	globals := e.globals
	if v.tenant = c.tenant; c.tenant {
		if e.tenantGlobals == nil {
			e.tenantGlobals = e.newGlobals(tenantAPI)
		}
		globals = e.tenantGlobals
		v.stdlib.Isolate()
	}
	e.memory.Limit, e.json = MemoryLimit(c.tenant), luacodec.DefaultJSONSettings
	e.memory.Reset()
	v.rt.Globals, v.rt.Memory, v.rt.TextBlocks, v.codecs.JSON = globals, &e.memory, evalTextBlocks, &e.json
	e.prologue.Reset(c.main)
	v.rt.Prologue = &e.prologue
	v.execute(name, w, func(L *lua.State) {
		fill(L, &e.keys, keys)
		fill(L, &e.args, args)
		L.Push(L.Load(c.main))
	})
	v.rt.Prologue = nil
	e.prologue.Reset(nil)
	e.keys.Clear()
	e.args.Clear()
	v.release()
}
