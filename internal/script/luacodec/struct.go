package luacodec

import (
	"math"
	"strings"

	"clusternode/internal/script/lualib"
	"clusternode/internal/script/luanum"

	"clusternode/internal/script/lua"
)

func structLibrary() []lua.Field {
	return []lua.Field{
		lualib.Function("pack", withCodec(codec.packStruct)),
		lualib.Function("unpack", withCodec(codec.unpackStruct)),
		lualib.Function("size", withCodec(codec.structSize)),
	}
}

func (c codec) packStruct() int {
	L, f := c.L, c.format()
	L.Push(lua.Nil) // Redis reports a missing argument as nil, not as "no value".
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
		return uint64(luanum.ToInt64(f-(1<<63))) ^ 1<<63
	}
	return uint64(luanum.ToInt64(f))
}

func (c codec) unpackStruct() int {
	L, f := c.L, c.format()
	data := lualib.CheckString(L, 2)
	offset := lualib.OptInt(L, 3, 1) - 1
	if offset == -1 {
		lualib.ArgError(L, 3, "offset must be 1 or greater")
	}
	if f.rest != "" && (offset < 0 || offset > len(data)) {
		f.next() // As in Redis, an invalid first field is reported before the offset.
		lualib.ArgError(L, 2, "data string too short")
	}
	L.SetTop(0) // From here on, the stack holds only results.
	for f.next() {
		offset += f.padding(offset)
		if offset > len(data)-f.size {
			lualib.ArgError(L, 2, "data string too short")
		}
		if L.Top() >= maxStack {
			L.Errorf("stack overflow (too many results)")
		}
		offset += f.unpack(data[offset:])
	}
	L.Push(lua.Int(offset + 1))
	return L.Top()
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
			f.L.Errorf("unfinished string in data")
		}
		f.L.Push(f.L.Copy(s))
		return len(s) + 1
	case 'c':
		if f.size == 0 {
			field = data[:popLength(f.L, len(data))]
		}
		f.L.Push(f.L.Copy(field))
	case 'f':
		f.L.Push(lua.Number(float64(math.Float32frombits(uint32(f.order.unsigned(field))))))
	case 'd':
		f.L.Push(lua.Number(math.Float64frombits(f.order.unsigned(field))))
	case 'b', 'h', 'i', 'l':
		f.L.Push(lua.Number(float64(f.order.signed(field))))
	default:
		f.L.Push(lua.Number(float64(f.order.unsigned(field))))
	}
	return len(field)
}

// popLength removes the previous result, which is the length of a c0 field.
func popLength(L *lua.State, available int) int {
	previous, ok := L.ToNumber(L.Pop())
	if !ok {
		L.Errorf("format 'c0' needs a previous size")
	}
	n := toUint64(previous)
	if n > uint64(available) {
		lualib.ArgError(L, 2, "data string too short")
	}
	return int(n)
}

func (c codec) structSize() int {
	L, f := c.L, c.format()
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
	L.Push(lua.Int(size))
	return 1
}
