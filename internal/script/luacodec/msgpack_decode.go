package luacodec

import (
	"math"

	"clusternode/internal/script/lualib"

	lua "github.com/yuin/gopher-lua"
)

// maxPresize bounds the capacity of a new table, because a header can announce
// elements that the input does not have.
const maxPresize = 32

const tooManyValues = "stack overflow (too many return values at once; use unpack_one or unpack_limit instead.)"

type msgpackDecoder struct {
	*Codecs
	L     *lua.LState
	input string
	rest  string
}

// decodeMsgpack returns the next offset (-1 at the end) and at most limit
// values. If limit and offset are both 0, it returns all values and no offset.
func (c *Codecs) decodeMsgpack(L *lua.LState, limit, offset int) int {
	input := lualib.CheckString(L, 1)
	if offset < 0 || limit < 0 {
		// Redis prints the length of the input as the limit.
		lualib.Errorf(L, "Invalid request to unpack with offset of %d and limit of %d.", offset, len(input))
	}
	if offset > len(input) {
		lualib.Errorf(L, "Start offset %d greater than input length %d.", offset, len(input))
	}
	all := limit == 0 && offset == 0
	d := msgpackDecoder{Codecs: c, L: L, input: input, rest: input[offset:]}
	L.SetTop(1)
	count := 0
	for ; d.rest != "" && (all || count < limit); count++ {
		L.Push(d.value(1 + count))
	}
	if all {
		return count
	}
	next := -1
	if d.rest != "" {
		next = len(input) - len(d.rest)
	}
	L.Replace(1, lua.LNumber(next))
	return count + 1
}

func (d *msgpackDecoder) take(n int) string {
	if n > len(d.rest) {
		lualib.Errorf(d.L, "Missing bytes in input.")
	}
	taken := d.rest[:n]
	d.rest = d.rest[n:]
	return taken
}

func (d *msgpackDecoder) unsigned(size int) uint64 { return bigEndian.unsigned(d.take(size)) }

// value decodes one value. slots is the stack space that Redis would be using:
// one slot per result and two per level of nesting.
func (d *msgpackDecoder) value(slots int) lua.LValue {
	d.spend(valueCost)
	kind := d.take(1)[0]
	if slots >= maxStack {
		lualib.Errorf(d.L, tooManyValues)
	}
	switch {
	case kind < mpFixMap || kind >= mpNegativeFix:
		return lua.LNumber(int8(kind))
	case kind < mpFixArray:
		return d.fields(int(kind-mpFixMap), slots)
	case kind < mpFixStr:
		return d.array(int(kind-mpFixArray), slots)
	case kind < mpNil:
		return d.env.Substring(d.input, d.take(int(kind-mpFixStr)))
	}
	switch kind {
	case mpNil:
		return lua.LNil
	case mpFalse, mpTrue:
		return lua.LBool(kind == mpTrue)
	case mpFloat32:
		return lua.LNumber(math.Float32frombits(uint32(d.unsigned(4))))
	case mpFloat64:
		return lua.LNumber(math.Float64frombits(d.unsigned(8)))
	case mpUint8, mpUint16, mpUint32, mpUint64:
		// As in Redis, values from 2^63 on become negative.
		return lua.LNumber(int64(d.unsigned(1 << (kind - mpUint8))))
	case mpInt8, mpInt16, mpInt32, mpInt64:
		return lua.LNumber(bigEndian.signed(d.take(1 << (kind - mpInt8))))
	case mpStr8, mpStr16, mpStr32:
		return d.env.Substring(d.input, d.take(int(d.unsigned(1<<(kind-mpStr8)))))
	case mpArray16, mpArray32:
		return d.array(int(d.unsigned(2<<(kind-mpArray16))), slots)
	case mpMap16, mpMap32:
		return d.fields(int(d.unsigned(2<<(kind-mpMap16))), slots)
	}
	lualib.Errorf(d.L, "Bad data format in input.")
	return nil
}

func (d *msgpackDecoder) array(n, slots int) *lua.LTable {
	if slots+2 > maxStack {
		lualib.Errorf(d.L, "stack overflow (in function mp_decode_to_lua_array)")
	}
	t := d.pushTable(d.L, min(n, maxPresize), 0)
	for i := 1; i <= n; i++ {
		if v := d.value(slots + 2); v != lua.LNil {
			lualib.SetInt(t, i, v)
		}
	}
	return popTable(d.L)
}

func (d *msgpackDecoder) fields(n, slots int) *lua.LTable {
	t := d.pushTable(d.L, 0, min(n, maxPresize))
	for range n {
		key := d.value(slots + 1)
		d.L.Push(key) // It may be a large table.
		d.setField(d.L, t, key, d.value(slots+2))
		d.L.Pop(1)
	}
	return popTable(d.L)
}
