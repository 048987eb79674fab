package luacodec

import (
	"fmt"
	"math"
	"strconv"

	"clusternode/internal/script/lualib"

	lua "github.com/yuin/gopher-lua"
)

type jsonEncoder struct {
	*Codecs
	L        *lua.LState
	settings *jsonSettings
	buf      []byte
}

func (c *Codecs) encodeJSON(L *lua.LState, s *jsonSettings) int {
	checkOneArgument(L)
	e := jsonEncoder{Codecs: c, L: L, settings: s, buf: c.scratch}
	e.value(L.Get(1), 0)
	L.Push(c.finish(e.buf))
	if s.keepBuffer == off {
		c.scratch = nil
	}
	return 1
}

func (e *jsonEncoder) fail(kind lua.LValueType, reason string) {
	lualib.Errorf(e.L, "Cannot serialise %s: %s", kind, reason)
}

func (e *jsonEncoder) value(v lua.LValue, depth int) {
	e.buf = e.grow(e.buf, 0)
	switch v := v.(type) {
	case lua.LString:
		e.quote(string(v))
	case lua.LNumber:
		e.number(float64(v))
	case lua.LBool:
		e.buf = strconv.AppendBool(e.buf, bool(v))
	case *lua.LTable:
		e.table(lualib.Contents(v), depth+1)
	default:
		if v != lua.LNil && v != e.null {
			e.fail(v.Type(), "type not supported")
		}
		e.buf = append(e.buf, "null"...)
	}
}

func (e *jsonEncoder) number(f float64) {
	finite := !math.IsNaN(f) && !math.IsInf(f, 0)
	switch {
	case !finite && e.settings.encodeInvalid == off:
		e.fail(lua.LTNumber, "must not be NaN or Inf")
	case !finite && e.settings.encodeInvalid == asNull:
		e.buf = append(e.buf, "null"...)
	case math.IsNaN(f):
		e.buf = append(e.buf, "nan"...)
	case !finite || e.settings.precision == maxPrecision:
		e.buf = lualib.AppendNumber(e.buf, f)
	default:
		e.buf = strconv.AppendFloat(e.buf, f, 'g', e.settings.precision, 64)
	}
}

// jsonEscapes has the escape sequence of each byte that needs one.
var jsonEscapes = func() (escapes [256]string) {
	for b := range escapes {
		if b < ' ' || b == 0x7f {
			escapes[b] = fmt.Sprintf(`\u%04x`, b)
		}
	}
	for i, b := range []byte(escapedBytes) {
		escapes[b] = `\` + escapeLetters[i:i+1]
	}
	return escapes
}()

func (e *jsonEncoder) quote(s string) {
	buf := append(e.buf, '"')
	start := 0
	for i := range len(s) {
		if escape := jsonEscapes[s[i]]; escape != "" {
			buf = append(e.grow(buf, i-start), s[start:i]...)
			buf = append(buf, escape...)
			start = i + 1
		}
	}
	buf = append(e.grow(buf, len(s)-start), s[start:]...)
	e.buf = append(buf, '"')
}

func (e *jsonEncoder) table(t *lua.LTable, depth int) {
	if depth > min(e.settings.encodeDepth, maxStack) {
		lualib.Errorf(e.L, "Cannot serialise, excessive nesting (%d)", depth)
	}
	n, isArray := e.arrayLength(t)
	if !isArray {
		e.object(t, depth)
		return
	}
	e.buf = append(e.buf, '[')
	for i := 1; i <= n; i++ {
		if i > 1 {
			e.buf = append(e.buf, ',')
		}
		e.value(lualib.GetInt(t, i), depth)
	}
	e.buf = append(e.buf, ']')
}

func (e *jsonEncoder) arrayLength(t *lua.LTable) (n int, isArray bool) {
	if meta, ok := t.Metatable.(*lua.LTable); ok && lua.LVAsBool(lualib.Contents(meta).RawGetString(arrayMark)) {
		return lualib.Len(t), true
	}
	count, last, ok := e.arrayShape(t)
	if !ok || count == 0 {
		return 0, false
	}
	s := e.settings
	sparse := s.sparseRatio > 0 && last > count*s.sparseRatio && last > s.sparseSafe
	if sparse && s.sparseConvert == off {
		e.fail(lua.LTTable, "excessively sparse array")
	}
	return last, !sparse
}

func (e *jsonEncoder) object(t *lua.LTable, depth int) {
	e.buf = append(e.buf, '{')
	start := len(e.buf)
	for key, value := e.env.Next(t, lua.LNil); key != lua.LNil; key, value = e.env.Next(t, key) {
		if len(e.buf) > start {
			e.buf = append(e.buf, ',')
		}
		switch key := key.(type) {
		case lua.LString:
			e.quote(string(key))
		case lua.LNumber:
			e.buf = append(e.buf, '"')
			e.number(float64(key))
			e.buf = append(e.buf, '"')
		default:
			e.fail(key.Type(), "table key must be a number or string")
		}
		e.buf = append(e.buf, ':')
		e.value(value, depth)
	}
	e.buf = append(e.buf, '}')
}
