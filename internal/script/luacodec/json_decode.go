package luacodec

import (
	"strings"

	"clusternode/internal/script/lualib"

	lua "github.com/yuin/gopher-lua"
)

type jsonDecoder struct {
	jsonScanner
	L *lua.LState
}

func (c *Codecs) decodeJSON(L *lua.LState, s *jsonSettings) int {
	checkOneArgument(L)
	input := lualib.CheckString(L, 1)
	if len(input) >= 2 && (input[0] == 0 || input[1] == 0) {
		lualib.Errorf(L, "JSON parser does not support UTF-16 or UTF-32")
	}
	d := jsonDecoder{L: L, jsonScanner: jsonScanner{Codecs: c, settings: s, input: input}}
	d.next()
	v := d.value(0)
	d.next()
	d.expect(tokenEnd, "the end")
	L.Push(v)
	return 1
}

func (d *jsonDecoder) expect(t token, description string) {
	if d.token != t {
		d.fail(description)
	}
}

func (d *jsonDecoder) fail(expected string) {
	lualib.Errorf(d.L, "Expected %s but found %s at character %d", expected, tokenNames[d.token], d.start+1)
}

// value decodes the value that starts with the current token.
func (d *jsonDecoder) value(depth int) lua.LValue {
	switch d.token {
	case tokenString:
		return d.env.Substring(d.input, d.text)
	case tokenNumber:
		return lua.LNumber(d.number)
	case tokenTrue:
		return lua.LTrue
	case tokenFalse:
		return lua.LFalse
	case tokenNull:
		return d.null
	case tokenArrayBegin:
		return d.array(d.descend(depth))
	}
	d.expect(tokenObjectBegin, "value")
	return d.object(d.descend(depth))
}

func (d *jsonDecoder) descend(depth int) int {
	if depth >= min(d.settings.decodeDepth, maxStack) {
		lualib.Errorf(d.L, "Found too many nested data structures (%d) at character %d", depth+1, d.pos)
	}
	return depth + 1
}

func (d *jsonDecoder) array(depth int) *lua.LTable {
	t := d.pushTable(d.L, 4, 0)
	if d.settings.markArrays == on {
		t.Metatable = d.arrayMeta
	}
	if d.next() == tokenArrayEnd {
		return popTable(d.L)
	}
	for i := 1; ; i++ {
		lualib.SetInt(t, i, d.value(depth))
		if d.next() == tokenArrayEnd {
			return popTable(d.L)
		}
		d.expect(tokenComma, "comma or array end")
		d.next()
	}
}

func (d *jsonDecoder) object(depth int) *lua.LTable {
	t := d.pushTable(d.L, 0, 1)
	if d.next() == tokenObjectEnd {
		return popTable(d.L)
	}
	for {
		d.expect(tokenString, "object key string")
		key := strings.Clone(d.text) // A slice would keep the whole input in memory.
		d.next()
		d.expect(tokenColon, "colon")
		d.next()
		t.RawSetString(key, d.value(depth))
		if d.next() == tokenObjectEnd {
			return popTable(d.L)
		}
		d.expect(tokenComma, "comma or object end")
		d.next()
	}
}
