package bitmap

import (
	"math"

	"clusternode/internal/command/core"
	stringcmd "clusternode/internal/command/strings"
	"clusternode/keyspace"
	"clusternode/resp"
)

// Specs are the commands on the bits of a string. Bit 0 is the highest
// bit of the first byte.
var Specs = []*core.Spec{
	{Name: "setbit", Arity: 4, Flags: core.Write | core.DenyOOM, Cats: core.CatBitmap,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyAccess|core.KeyUpdate)}, Cost: costOfSetBit,
		Handler: setbit},
	{Name: "getbit", Arity: 3, Flags: core.ReadOnly | core.Fast, Cats: core.CatBitmap,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Handler: getbit},
	{Name: "bitcount", Arity: -2, Flags: core.ReadOnly, Cats: core.CatBitmap,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Cost: costOfBitCount, Handler: bitcount},
	{Name: "bitpos", Arity: -3, Flags: core.ReadOnly, Cats: core.CatBitmap,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Cost: costOfBitPos, Handler: bitpos},
	{Name: "bitop", Arity: -4, Flags: core.Write | core.DenyOOM, Cats: core.CatBitmap,
		Keys: []core.KeySpec{core.One(2, core.KeyOW|core.KeyUpdate), core.Range(3, -1, 1, core.KeyRO|core.KeyAccess)},
		Cost: costOfBitOp, Handler: bitop},
	core.WithKeyAccess(bitfieldAccess,
		&core.Spec{Name: "bitfield", Arity: -2, Flags: core.Write | core.DenyOOM, Cats: core.CatBitmap,
			Keys: []core.KeySpec{{Index: 1, Step: 1, Flags: core.KeyRW | core.KeyAccess | core.KeyUpdate | core.KeyVariable,
				Notes: "This command allows both access and modification of the key"}}, Cost: costOfBitField,
			Handler: bitfield}),
	{Name: "bitfield_ro", Arity: -2, Flags: core.ReadOnly | core.Fast, Cats: core.CatBitmap,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Cost: costOfBitField, Handler: bitfieldRO},
}

const (
	errBitOffset = "ERR bit offset is not an integer or out of range"
	errBitValue  = "ERR bit is not an integer or out of range"
)

// bitOffset reads the position of a bit. With width > 0, "#n" is the n-th
// integer of width bits. ok is false after the error was replied.
func bitOffset(c *core.Ctx, arg []byte, width int) (offset int64, ok bool) {
	scale := int64(1)
	if width > 0 && len(arg) > 0 && arg[0] == '#' {
		arg, scale = arg[1:], int64(width)
	}
	offset, ok = resp.ParseInt(arg)
	// Redis 8.8 and release 0.6.0 have let the product wrap around, and have replicated the command.
	ok = ok && (offset >= 0 && offset <= math.MaxInt64/scale || core.FromPrimary(c))
	offset *= scale
	if !ok || offset < 0 || offset>>3 >= stringcmd.MaxString(c) {
		c.W.Error(errBitOffset)
		return 0, false
	}
	return offset, true
}

func setbit(c *core.Ctx) {
	offset, ok := bitOffset(c, c.Args[2], 0)
	if !ok {
		return
	}
	bit, ok := core.IntBetween(c, c.Args[3], 0, 1, errBitValue)
	if !ok {
		return
	}
	k := &c.Keys[0]
	e := core.Touched(c, k)
	if !c.StringAt(e) {
		return
	}
	at, mask := int(offset>>3), byte(0x80)>>(offset&7)
	grows := !e.Exists() || e.Len() <= at
	value, ok := stringcmd.Grow(c, k, e, at, at+1)
	if !ok {
		return
	}
	old := int64(0)
	if value[at]&mask != 0 {
		old = 1
	}
	if grows || old != bit {
		value[at] = value[at]&^mask | mask*byte(bit)
		c.Changed(k)
		c.Notify(core.NotifyString, "setbit", k)
	}
	c.W.Int(old)
}

// costOfSetBit: a value that grows up to the bit is moved and zeroed.
func costOfSetBit(c *core.Ctx) int64 {
	offset, _ := resp.ParseInt(c.Args[2])
	return stringcmd.CostOfGrowth(c, 0, offset/8+1)
}

func getbit(c *core.Ctx) {
	offset, ok := bitOffset(c, c.Args[2], 0)
	if !ok {
		return
	}
	e := c.Read(&c.Keys[0])
	if !c.StringAt(e) {
		return
	}
	if e.Exists() {
		if value := e.Value(); offset>>3 < int64(len(value)) {
			c.W.Int(int64(value[offset>>3] >> (7 - offset&7) & 1))
			return
		}
	}
	c.W.Int(0)
}

// bitRange is the range of BITCOUNT and BITPOS as it was given: both ends
// belong to it, negative ones count from the end.
type bitRange struct {
	start, end int64
	inBits     bool // else in bytes
}

// parseUnit reads BYTE or BIT; ok is false after the error was replied.
func parseUnit(c *core.Ctx, arg []byte) (inBits, ok bool) {
	switch {
	case core.EqualFold(arg, "bit"):
		return true, true
	case core.EqualFold(arg, "byte"):
		return false, true
	}
	c.W.Error(resp.ErrSyntax)
	return false, false
}

// resolve turns the range into bit positions of a value: from first up to,
// and without, limit. It reports false for an empty range.
func (r bitRange) resolve(value []byte) (first, limit int64, ok bool) {
	size := int64(len(value))
	if r.inBits {
		size *= 8
	}
	start, end := r.start, r.end
	if start < 0 {
		start = max(start+size, 0)
	}
	if end < 0 {
		end = max(end+size, 0)
	}
	end = min(end, size-1)
	if start > end {
		return 0, 0, false
	}
	if r.inBits {
		return start, end + 1, true
	}
	return start * 8, (end + 1) * 8, true
}

// bitcount looks at the key before it looks at the range: of a missing key the
// count is 0 whatever the range says.
func bitcount(c *core.Ctx) {
	e := c.Read(&c.Keys[0])
	if !c.StringAt(e) {
		return
	}
	if !e.Exists() {
		c.W.Int(0)
		return
	}
	r := bitRange{end: -1}
	switch len(c.Args) {
	case 2:
	case 3: // as in Valkey
		var ok bool
		if r.start, ok = core.IntArg(c, c.Args[2]); !ok {
			return
		}
	case 4, 5:
		var ok bool
		if r.start, ok = core.IntArg(c, c.Args[2]); !ok {
			return
		}
		if r.end, ok = core.IntArg(c, c.Args[3]); !ok {
			return
		}
		// Two negative ends in the wrong order are empty even where both would
		// be moved to the first element, and whatever the unit.
		if r.start < 0 && r.end < 0 && r.start > r.end {
			c.W.Int(0)
			return
		}
		if len(c.Args) == 5 {
			if r.inBits, ok = parseUnit(c, c.Args[4]); !ok {
				return
			}
		}
	default:
		c.W.Error(resp.ErrSyntax)
		return
	}
	n := int64(0)
	if first, limit, ok := r.resolve(e.Value()); ok {
		n = countBits(e.Value(), first, limit)
	}
	c.W.Int(n)
}

// bitpos, too, has an answer for a missing key before it looks at the range.
func bitpos(c *core.Ctx) {
	bit, ok := core.IntArg(c, c.Args[2])
	if !ok {
		return
	}
	if bit != 0 && bit != 1 {
		c.W.Error("ERR The bit argument must be 1 or 0.")
		return
	}
	e := c.Read(&c.Keys[0])
	if !e.Exists() { // no end of zeros
		c.W.Int(-bit)
		return
	}
	if !c.StringAt(e) {
		return
	}
	if r, ok := bitposRange(c); ok {
		c.W.Int(findBitIn(e, byte(bit), r, len(c.Args) < 5))
	}
}

// bitposRange reads the optional range of BITPOS; ok is false after an error
// was replied.
func bitposRange(c *core.Ctx) (r bitRange, ok bool) {
	r.end = -1
	n := len(c.Args)
	if n > 6 {
		c.W.Error(resp.ErrSyntax)
		return r, false
	}
	if n > 3 {
		if r.start, ok = core.IntArg(c, c.Args[3]); !ok {
			return r, false
		}
	}
	if n > 5 {
		if r.inBits, ok = parseUnit(c, c.Args[5]); !ok {
			return r, false
		}
	}
	if n > 4 {
		if r.end, ok = core.IntArg(c, c.Args[4]); !ok {
			return r, false
		}
	}
	return r, true
}

// findBitIn is the position of the first such bit in the range, -1 if there is
// none. An open range goes on with zeros behind the value.
func findBitIn(e keyspace.Entry, bit byte, r bitRange, open bool) int64 {
	value := e.Value()
	first, limit, ok := r.resolve(value)
	if !ok {
		return -1
	}
	at := findBit(value, bit, first, limit)
	if at == limit && (bit == 1 || !open) {
		return -1
	}
	return at
}

// shortRange is the number of bits that an event loop examines without regard to the cost.
const shortRange = 8 << 16

// longRange returns the value and the bits that the range in args selects, if they are more than shortRange. Invalid
// arguments may give any range.
func longRange(c *core.Ctx, args [][]byte) (value []byte, first, limit int64, ok bool) {
	k := &c.Keys[0]
	e := k.Part.Find(k.Hash, k.Bytes)
	if !e.Exists() || e.Type() != keyspace.TypeString || e.Len() <= shortRange/8 {
		return nil, 0, 0, false
	}
	r := bitRange{end: -1, inBits: len(args) > 2 && core.EqualFold(args[2], "bit")}
	if len(args) > 0 {
		r.start, _ = resp.ParseInt(args[0])
	}
	if len(args) > 1 {
		r.end, _ = resp.ParseInt(args[1])
	}
	first, limit, ok = r.resolve(e.Value())
	return e.Value(), first, limit, ok && limit-first > shortRange
}

func costOfBitCount(c *core.Ctx) int64 {
	_, first, limit, _ := longRange(c, c.Args[2:])
	return (limit - first) / 8 / core.BytesPerNano
}

// costOfBitPos looks at the start of a long range, where most searches end.
func costOfBitPos(c *core.Ctx) int64 {
	value, first, limit, long := longRange(c, c.Args[3:])
	cost, bit := (limit-first)/8/core.BytesPerNano, byte(0)
	if string(c.Args[2]) == "1" {
		bit = 1
	}
	if !long || cost <= core.LongCost || findBit(value, bit, first, first+shortRange) < first+shortRange {
		return 0
	}
	return cost
}
