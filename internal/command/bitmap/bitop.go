package bitmap

import (
	"bytes"
	"slices"

	"clusternode/internal/command/core"
	"clusternode/internal/encoding/bitvec"
	"clusternode/keyspace"
	"clusternode/resp"
)

// bitOperation sets dst to a combination of a and b. Bytes that a source lacks are zero. No
// source is longer than dst, and a may be dst.
type bitOperation func(dst, a, b []byte)

// bitOperator is an operator of BITOP. fold combines the first source with each of the
// others in turn. With last, the others are folded on their own, and last then
// combines them with the first source.
type bitOperator struct {
	name       string
	fold, last bitOperation
	recent     bool // Redis 7.2 and Valkey lack it, so the result is replicated
}

var bitOperators = [...]bitOperator{
	{name: "AND", fold: andBits},
	{name: "OR", fold: orBits},
	{name: "XOR", fold: xorBits},
	{name: "NOT"},
	{name: "DIFF", fold: clearBits, recent: true},
	{name: "DIFF1", fold: orBits, last: clearBits, recent: true},
	{name: "ANDOR", fold: orBits, last: andBits, recent: true},
	{name: "ONE", recent: true},
}

func bitop(c *core.Ctx) {
	i := slices.IndexFunc(bitOperators[:], func(op bitOperator) bool { return core.EqualFold(c.Args[1], op.name) })
	if i < 0 {
		c.W.Error(resp.ErrSyntax)
		return
	}
	op := &bitOperators[i]
	switch {
	case op.name == "NOT" && len(c.Args) != 4:
		c.W.Error("ERR BITOP NOT must be called with a single source key.")
		return
	case op.recent && op.name != "ONE" && len(c.Args) < 5:
		c.W.Error("ERR BITOP " + op.name + " must be called with at least two source keys.")
		return
	}
	size, ok := bitopSize(c)
	if !ok {
		return
	}
	dest := &c.Keys[0]
	if size == 0 {
		core.DeleteKey(c, dest)
		if op.recent {
			c.Rewrite(core.WordDel, dest.Bytes)
		}
		c.W.Int(0)
		return
	}
	result, err := storeBitop(c, op, size)
	if err != nil {
		c.W.Error(resp.ErrOOM)
		return
	}
	c.Changed(dest)
	if op.recent {
		c.Rewrite(core.WordSet, dest.Bytes, result)
	}
	c.Notify(core.NotifyString, "set", dest)
	c.W.Int(int64(len(result)))
}

// bitopSize is the length of the longest source. ok is false after an error was replied.
func bitopSize(c *core.Ctx) (size int, ok bool) {
	sources := c.Keys[1:]
	for i := range sources {
		e := c.Read(&sources[i])
		if !c.StringAt(e) {
			return 0, false
		}
		if e.Exists() {
			size = max(size, e.Len())
		}
	}
	return size, true
}

// bitopSource is the value of source i, or nil if the key is missing.
func bitopSource(c *core.Ctx, i int) []byte {
	k := &c.Keys[1+i]
	if e := k.Part.Find(k.Hash, k.Bytes); e.Exists() {
		return e.Value()
	}
	return nil
}

// storeBitop computes the result and stores it in the target.
func storeBitop(c *core.Ctx, op *bitOperator, size int) (result []byte, err error) {
	dest := &c.Keys[0]
	if full := bitopInPlace(c, op, size); full != nil {
		// The copy only allocates the entry, and is cheaper than a buffer in the Go heap.
		if err := core.PutResult(c, dest, keyspace.TypeString, keyspace.EncRaw, full); err != nil {
			return nil, err
		}
		result = dest.Part.Own(dest.Hash, dest.Bytes, dest.Part.Find(dest.Hash, dest.Bytes)).Value()
		combineSources(c, op, result)
		return result, nil
	}
	if result = c.Scratch(); cap(result) < size {
		result = make([]byte, size)
		c.KeepScratch(result)
	}
	result = result[:size]
	combineSources(c, op, result)
	return result, core.PutResult(c, dest, keyspace.TypeString, keyspace.EncRaw, result)
}

// bitopInPlace returns a source of the result's size if a long result can be computed in
// the target's entry. That requires that no source is overwritten before it is read.
func bitopInPlace(c *core.Ctx, op *bitOperator, size int) (full []byte) {
	if size <= core.MaxScratch {
		return nil
	}
	for i := range c.Keys[1:] {
		v := bitopSource(c, i)
		if bytes.Equal(c.Keys[1+i].Bytes, c.Keys[0].Bytes) && (i > 0 || op.last != nil || len(v) < size) {
			return nil
		}
		if full == nil && len(v) == size {
			full = v
		}
	}
	return full
}

// combineSources overwrites all of result, which is as long as the longest source.
func combineSources(c *core.Ctx, op *bitOperator, result []byte) {
	sources, size := c.Keys[1:], len(result)
	value := func(i int) []byte { return bitopSource(c, i) }
	fold, first := op.fold, 0
	switch {
	case op.name == "NOT":
		bitvec.Not(result, value(0))
		return
	case op.name == "ONE" && len(sources) == 2:
		fold = xorBits
	case op.name == "ONE":
		fold = exactlyOne(size)
	case op.last != nil:
		first = 1
	}
	folded := value(first)
	for i := first + 1; i < len(sources); i++ {
		fold(result, folded, value(i))
		folded = result
	}
	switch {
	case op.last != nil:
		op.last(result, folded, value(0))
	case len(sources) == 1:
		copy(result, folded)
	}
}

// costOfBitOp: every source is read and the result written.
func costOfBitOp(c *core.Ctx) int64 {
	var sum int64
	for i := range c.Keys {
		k := &c.Keys[i]
		sum += core.NanosPerKey
		if e := k.Part.Find(k.Hash, k.Bytes); e.Exists() && e.Type() == keyspace.TypeString {
			sum += int64(e.Len()) / core.BytesPerNano
		}
	}
	return sum
}

func andBits(dst, a, b []byte) {
	n := min(len(a), len(b))
	bitvec.And(dst[:n], a, b)
	clear(dst[n:])
}

func orBits(dst, a, b []byte) {
	n := min(len(a), len(b))
	bitvec.Or(dst[:n], a, b)
	copyPadded(dst[n:], longer(a, b)[n:])
}

func xorBits(dst, a, b []byte) {
	n := min(len(a), len(b))
	bitvec.Xor(dst[:n], a, b)
	copyPadded(dst[n:], longer(a, b)[n:])
}

// clearBits keeps the bits of a that are not set in b.
func clearBits(dst, a, b []byte) {
	n := min(len(a), len(b))
	bitvec.AndNot(dst[:n], a, b)
	copyPadded(dst[n:], a[n:])
}

func longer(a, b []byte) []byte {
	if len(a) < len(b) {
		return b
	}
	return a
}

// copyPadded copies src to dst and fills the rest of dst with zeros.
func copyPadded(dst, src []byte) { clear(dst[copy(dst, src):]) }

// exactlyOne returns the operation that keeps the bits that are set in exactly one of
// all its sources, which have at most size bytes.
func exactlyOne(size int) bitOperation {
	several, both := make([]byte, size), make([]byte, min(size, 4096))
	return func(dst, a, b []byte) {
		for at, n := 0, min(len(a), len(b)); at < n; at += len(both) {
			end := min(at+len(both), n)
			bitvec.And(both[:end-at], a[at:], b[at:])
			bitvec.Or(several[at:end], several[at:], both)
		}
		orBits(dst, a, b)
		bitvec.AndNot(dst, dst, several)
	}
}
