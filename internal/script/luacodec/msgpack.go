package luacodec

import (
	"clusternode/internal/script/lualib"

	lua "github.com/yuin/gopher-lua"
)

// MessagePack type bytes. The fix types carry a length in their low bits. Like
// Redis, we support neither the bin nor the ext types.
const (
	mpFixMap      = 0x80
	mpFixArray    = 0x90
	mpFixStr      = 0xa0
	mpNil         = 0xc0
	mpFalse       = 0xc2
	mpTrue        = 0xc3
	mpFloat32     = 0xca
	mpFloat64     = 0xcb
	mpUint8       = 0xcc
	mpUint16      = 0xcd
	mpUint32      = 0xce
	mpUint64      = 0xcf
	mpInt8        = 0xd0
	mpInt16       = 0xd1
	mpInt32       = 0xd2
	mpInt64       = 0xd3
	mpStr8        = 0xd9
	mpStr16       = 0xda
	mpStr32       = 0xdb
	mpArray16     = 0xdc
	mpArray32     = 0xdd
	mpMap16       = 0xde
	mpMap32       = 0xdf
	mpNegativeFix = 0xe0
)

func (c *Codecs) msgpackLibrary(L *lua.LState) *lua.LTable {
	t := newLibrary(L, []function{
		{"pack", c.encodeMsgpack},
		{"unpack", func(L *lua.LState) int { return c.decodeMsgpack(L, 0, 0) }},
		{"unpack_one", func(L *lua.LState) int { return c.decodeMsgpack(L, 1, lualib.OptInt(L, 2, 0)) }},
		{"unpack_limit", func(L *lua.LState) int {
			return c.decodeMsgpack(L, lualib.CheckInt(L, 2), lualib.OptInt(L, 3, 0))
		}},
	})
	t.RawSetString("_NAME", lua.LString("cmsgpack"))
	t.RawSetString("_VERSION", lua.LString("lua-cmsgpack 0.4.0"))
	return t
}
