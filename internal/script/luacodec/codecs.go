package luacodec

import (
	"clusternode/internal/script/lualib"

	lua "github.com/yuin/gopher-lua"
)

const (
	// maxStack is the number of Lua stack slots that a C function has in Redis.
	// Results take one slot each, and so does at least each level of nesting.
	maxStack = 8000
	// pollInterval is the work between two polls. One byte is one unit of work.
	pollInterval = 64 << 10
	// valueCost is the work for one value, not counting its bytes.
	valueCost = 64
	// maxKeptBuffer is the size of the largest buffer that is reused.
	maxKeptBuffer = 16 << 10
)

// Codecs holds what the libraries of one Lua state share.
type Codecs struct {
	env     *lualib.Env
	work    int    // since the last poll
	scratch []byte // empty; its capacity is reused for output

	json      jsonSettings // of the global cjson
	null      *lua.LUserData
	arrayMeta *lua.LTable // marks decoded arrays
}

// Open installs cjson, cmsgpack, struct and bit in the globals of L. The caller
// makes their tables read-only.
func Open(L *lua.LState, env *lualib.Env) *Codecs {
	c := &Codecs{
		env:       env,
		json:      defaultJSONSettings,
		null:      &lua.LUserData{Metatable: lua.LNil},
		arrayMeta: newArrayMeta(L),
	}
	globals := lualib.Contents(L.G.Global)
	globals.RawSetString("cjson", c.jsonLibrary(L, &c.json))
	globals.RawSetString("cmsgpack", c.msgpackLibrary(L))
	globals.RawSetString("struct", c.structLibrary(L))
	globals.RawSetString("bit", bitLibrary(L))
	return c
}

// Reset restores the default settings of cjson. Call it between scripts.
func (c *Codecs) Reset() { c.json = defaultJSONSettings }

// spend accounts for work and polls when enough has been done.
func (c *Codecs) spend(work int) {
	if c.work += work; c.work >= pollInterval {
		c.work = 0
		c.env.Poll()
	}
}

// grow makes room for n bytes, plus valueCost for a number, a header or
// punctuation, and accounts for the work of writing them.
func (c *Codecs) grow(buf []byte, n int) []byte {
	n += valueCost
	c.spend(n)
	if cap(buf)-len(buf) >= n {
		return buf
	}
	size := len(buf) + max(n, len(buf)/2) + 256
	c.env.Reserve(size)
	return append(make([]byte, 0, size), buf...)
}

// finish returns a copy of buf and keeps buf for reuse.
func (c *Codecs) finish(buf []byte) lua.LString {
	if cap(buf) <= maxKeptBuffer {
		c.scratch = buf[:0]
	} else {
		c.env.Reserve(len(buf))
	}
	return lua.LString(buf)
}

type function struct {
	name string
	call lua.LGFunction
}

// newLibrary takes a slice, not a map, so that pairs has the same order in every state.
func newLibrary(L *lua.LState, functions []function) *lua.LTable {
	t := L.CreateTable(0, len(functions))
	for _, f := range functions {
		t.RawSetString(f.name, L.NewFunction(f.call))
	}
	return t
}
