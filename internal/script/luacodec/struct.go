package luacodec

import (
	"math"
	"strings"

	"clusternode/internal/script/lualib"

	lua "github.com/yuin/gopher-lua"
)

func (c *Codecs) structLibrary(L *lua.LState) *lua.LTable {
	return newLibrary(L, []function{{"pack", c.packStruct}, {"unpack", c.unpackStruct}, {"size", c.structSize}})
}

func (c *Codecs) packStruct(L *lua.LState) int {
	f := c.format(L)
	L.Push(lua.LNil) // Redis reports a missing argument as nil, not as "no value".
	buf := c.scratch
	for arg := 2; f.next(); {
		buf = f.order.put(c.grow(buf, 0), 0, f.padding(len(buf)))
		if f.code == 'x' {
			buf = append(buf, 0)
			continue
		}
		buf = f.pack(buf, arg)
		arg++
	}
	L.Push(c.finish(buf))
	return 1
}

// pack appends argument arg as the current field.
func (f *structFormat) pack(buf []byte, arg int) []byte {
	switch f.code {
	case 's':
		s := lualib.CheckString(f.L, arg)
		return append(append(f.grow(buf, len(s)), s...), 0)
	case 'c':
		s := lualib.CheckString(f.L, arg)
		if len(s) < f.size {
			lualib.ArgError(f.L, arg+1, "string too short") // Redis names the next argument.
		}
		if f.size > 0 {
			s = s[:f.size]
		}
		return append(f.grow(buf, len(s)), s...)
	case 'f':
		return f.order.put(buf, uint64(math.Float32bits(float32(lualib.CheckNumber(f.L, arg)))), f.size)
	case 'd':
		return f.order.put(buf, math.Float64bits(lualib.CheckNumber(f.L, arg)), f.size)
	}
	return f.order.put(buf, toUint64(lualib.CheckNumber(f.L, arg)), f.size)
}

// toUint64 truncates f, with the results of x86-64 for numbers out of range.
func toUint64(f float64) uint64 {
	if f >= 1<<63 {
		return uint64(lualib.ToInt64(f-(1<<63))) ^ 1<<63
	}
	return uint64(lualib.ToInt64(f))
}

func (c *Codecs) unpackStruct(L *lua.LState) int {
	f := c.format(L)
	data := lualib.CheckString(L, 2)
	offset := lualib.OptInt(L, 3, 1) - 1
	if offset == -1 {
		lualib.ArgError(L, 3, "offset must be 1 or greater")
	}
	if f.rest != "" && (offset < 0 || offset > len(data)) {
		lualib.ArgError(L, 2, "data string too short")
	}
	L.SetTop(0) // From here on, the stack holds only results.
	for f.next() {
		offset += f.padding(offset)
		if offset > len(data)-f.size {
			lualib.ArgError(L, 2, "data string too short")
		}
		if L.GetTop() >= maxStack {
			lualib.Errorf(L, "stack overflow (too many results)")
		}
		offset += f.unpack(data[offset:])
	}
	L.Push(lua.LNumber(offset + 1))
	return L.GetTop()
}

// unpack pushes the current field from the start of data and returns its size.
func (f *structFormat) unpack(data string) int {
	field := data[:f.size]
	switch f.code {
	case 'x':
	case 's':
		s, _, found := strings.Cut(data, "\x00")
		f.spend(len(s))
		if !found {
			lualib.Errorf(f.L, "unfinished string in data")
		}
		f.L.Push(lua.LString(f.clone(s)))
		return len(s) + 1
	case 'c':
		if f.size == 0 {
			field = data[:popLength(f.L, len(data))]
		}
		f.L.Push(lua.LString(f.clone(field)))
	case 'f':
		f.L.Push(lua.LNumber(math.Float32frombits(uint32(f.order.unsigned(field)))))
	case 'd':
		f.L.Push(lua.LNumber(math.Float64frombits(f.order.unsigned(field))))
	case 'b', 'h', 'i', 'l':
		f.L.Push(lua.LNumber(f.order.signed(field)))
	default:
		f.L.Push(lua.LNumber(f.order.unsigned(field)))
	}
	return len(field)
}

// clone copies a field, so that it does not keep the whole input in memory.
func (f *structFormat) clone(field string) string {
	f.env.Reserve(len(field))
	return strings.Clone(field)
}

// popLength removes the previous result, which is the length of a c0 field.
func popLength(L *lua.LState, available int) int {
	previous, ok := lualib.ToNumber(L.Get(-1))
	if !ok {
		lualib.Errorf(L, "format 'c0' needs a previous size")
	}
	L.Pop(1)
	n := toUint64(previous)
	if n > uint64(available) {
		lualib.ArgError(L, 2, "data string too short")
	}
	return int(n)
}

func (c *Codecs) structSize(L *lua.LState) int {
	f := c.format(L)
	f.lenient = true
	size := 0
	for f.next() {
		switch {
		case f.code == 's':
			lualib.ArgError(L, 1, "option 's' has no fixed size")
		case f.code == 'c' && f.size == 0:
			lualib.ArgError(L, 1, "option 'c0' has no fixed size")
		}
		size += f.padding(size) + f.size
	}
	L.Push(lua.LNumber(size))
	return 1
}
