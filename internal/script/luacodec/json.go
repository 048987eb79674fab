package luacodec

import (
	"fmt"
	"math"
	"slices"

	"clusternode/internal/script/lualib"

	lua "github.com/yuin/gopher-lua"
)

// mode is the value of a setting that takes a boolean or one of modeNames.
type mode uint8

const (
	off mode = iota
	on
	asNull // only for encode_invalid_numbers
)

var modeNames = []string{off: "off", on: "on", asNull: "null"}

type jsonSettings struct {
	encodeDepth, decodeDepth     int
	precision                    int
	sparseRatio, sparseSafe      int
	sparseConvert                mode
	encodeInvalid, decodeInvalid mode
	keepBuffer                   mode
	markArrays                   mode
}

var defaultJSONSettings = jsonSettings{
	encodeDepth: 1000, decodeDepth: 1000,
	precision:   maxPrecision,
	sparseRatio: 2, sparseSafe: 10,
	decodeInvalid: on,
	keepBuffer:    on,
}

const maxPrecision = 14

// arrayMark is the metatable field that makes cjson encode a table as an array.
const arrayMark = "__is_cjson_array"

func newArrayMeta(L *lua.LState) *lua.LTable {
	meta := L.CreateTable(0, 1)
	meta.RawSetString(arrayMark, lua.LTrue)
	lualib.Protect(L, meta)
	return meta
}

// jsonLibrary returns an instance of cjson that uses s.
func (c *Codecs) jsonLibrary(L *lua.LState, s *jsonSettings) *lua.LTable {
	t := newLibrary(L, []function{
		{"encode", func(L *lua.LState) int { return c.encodeJSON(L, s) }},
		{"decode", func(L *lua.LState) int { return c.decodeJSON(L, s) }},
		{"encode_sparse_array", accessor(modeSetting(&s.sparseConvert, on),
			intSetting(&s.sparseRatio, 0, math.MaxInt32), intSetting(&s.sparseSafe, 0, math.MaxInt32))},
		{"encode_max_depth", accessor(intSetting(&s.encodeDepth, 1, math.MaxInt32))},
		{"decode_max_depth", accessor(intSetting(&s.decodeDepth, 1, math.MaxInt32))},
		{"encode_number_precision", accessor(intSetting(&s.precision, 1, maxPrecision))},
		{"encode_keep_buffer", accessor(modeSetting(&s.keepBuffer, on))},
		{"encode_invalid_numbers", accessor(modeSetting(&s.encodeInvalid, asNull))},
		{"decode_invalid_numbers", accessor(modeSetting(&s.decodeInvalid, on))},
		{"decode_array_with_array_mt", accessor(modeSetting(&s.markArrays, on))},
		{"new", func(L *lua.LState) int {
			settings := defaultJSONSettings
			L.Push(c.jsonLibrary(L, &settings))
			return 1
		}},
	})
	t.RawSetString("null", c.null)
	t.RawSetString("_NAME", lua.LString("cjson"))
	t.RawSetString("_VERSION", lua.LString("2.1.0"))
	return t
}

// A setting stores argument n unless it is nil, and returns the current value.
type setting func(L *lua.LState, n int) lua.LValue

// accessor returns a Lua function with one argument and one result per setting.
func accessor(settings ...setting) lua.LGFunction {
	return func(L *lua.LState) int {
		if L.GetTop() > len(settings) {
			lualib.ArgError(L, len(settings)+1, "found too many arguments")
		}
		L.SetTop(len(settings))
		for i, update := range settings {
			L.Push(update(L, i+1))
		}
		return len(settings)
	}
}

func intSetting(target *int, lowest, highest int) setting {
	return func(L *lua.LState, n int) lua.LValue {
		value := lualib.OptInt(L, n, *target)
		if value < lowest || value > highest {
			// Redis names the first argument, whichever is out of range.
			lualib.ArgError(L, 1, fmt.Sprintf("expected integer between %d and %d", lowest, highest))
		}
		*target = value
		return lua.LNumber(value)
	}
}

func modeSetting(target *mode, highest mode) setting {
	return func(L *lua.LState, n int) lua.LValue {
		switch L.Get(n) {
		case lua.LNil:
		case lua.LFalse:
			*target = off
		case lua.LTrue:
			*target = on
		default:
			name := lualib.CheckString(L, n)
			i := slices.Index(modeNames[:highest+1], name)
			if i < 0 {
				lualib.ArgError(L, n, "invalid option '"+name+"'")
			}
			*target = mode(i)
		}
		if *target == asNull {
			return lua.LString(modeNames[asNull])
		}
		return lua.LBool(*target == on)
	}
}

func checkOneArgument(L *lua.LState) {
	if L.GetTop() != 1 {
		lualib.ArgError(L, 1, "expected 1 argument")
	}
}

// A backslash followed by escapeLetters[i] stands for escapedBytes[i].
const (
	escapeLetters = `"\/bfnrt`
	escapedBytes  = "\"\\/\b\f\n\r\t"
)
