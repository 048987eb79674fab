package command

import (
	"crypto/subtle"
	"encoding/binary"
	"slices"

	"clusternode/keyspace"
	"clusternode/resp"
)

// bitOperation combines src into dst; bytes that src lacks are zero.
type bitOperation func(dst, src []byte)

// bitOperator is an operator of BITOP. The first source is copied, and fold adds each
// of the others to it. With last, the others are folded on their own, and last then
// combines the first source with them.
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

func bitop(c *Ctx) {
	i := slices.IndexFunc(bitOperators[:], func(op bitOperator) bool { return equalFold(c.Args[1], op.name) })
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
	result, ok := c.bitopResult(op)
	if !ok {
		return
	}
	dest := &c.Keys[0]
	if len(result) == 0 {
		c.delete(dest)
		if op.recent {
			c.Rewrite(wordDel, dest.Bytes)
		}
		c.W.Int(0)
		return
	}
	if c.putResult(dest, keyspace.TypeString, keyspace.EncRaw, result) != nil {
		c.W.Error(resp.ErrOOM)
		return
	}
	c.Changed(dest)
	if op.recent {
		c.Rewrite(wordSet, dest.Bytes, result)
	}
	c.Notify(NotifyString, "set", dest)
	c.W.Int(int64(len(result)))
}

// bitopResult combines all sources, as long as the longest of them, in memory
// of its own: the target may be one of them. ok is false after an error was
// replied.
func (c *Ctx) bitopResult(op *bitOperator) (result []byte, ok bool) {
	sources := c.Keys[1:]
	size := 0
	for i := range sources {
		e := c.Read(&sources[i])
		if !c.StringAt(e) {
			return nil, false
		}
		if e.Exists() {
			size = max(size, len(e.Value()))
		}
	}
	if size == 0 {
		return nil, true
	}
	value := func(i int) []byte {
		k := &sources[i]
		if e := k.Part.Find(k.Hash, k.Bytes); e.Exists() {
			return e.Value()
		}
		return nil
	}
	result = make([]byte, size)
	fold := op.fold
	if op.name == "ONE" {
		fold = exactlyOne(size)
	}
	if op.last == nil {
		copy(result, value(0))
	}
	for i := 1; i < len(sources); i++ {
		fold(result, value(i))
	}
	switch {
	case op.last != nil:
		op.last(result, value(0))
	case op.name == "NOT":
		notBits(result)
	}
	return result, true
}

// costOfBitOp: every source is read and the result written.
func costOfBitOp(c *Ctx) int64 {
	var sum int64
	for i := range c.Keys {
		k := &c.Keys[i]
		sum += nanosPerKey
		if e := k.Part.Find(k.Hash, k.Bytes); e.Exists() && e.Type() == keyspace.TypeString {
			sum += int64(len(e.Value())) / bytesPerNano
		}
	}
	return sum
}

func andBits(dst, src []byte) {
	n := min(len(dst), len(src))
	clear(dst[n:])
	dst, src = dst[:n], src[:n]
	for ; len(dst) >= 8; dst, src = dst[8:], src[8:] {
		binary.NativeEndian.PutUint64(dst, binary.NativeEndian.Uint64(dst)&binary.NativeEndian.Uint64(src))
	}
	for i := range dst {
		dst[i] &= src[i]
	}
}

func orBits(dst, src []byte) {
	dst = dst[:len(src)]
	for ; len(dst) >= 8; dst, src = dst[8:], src[8:] {
		binary.NativeEndian.PutUint64(dst, binary.NativeEndian.Uint64(dst)|binary.NativeEndian.Uint64(src))
	}
	for i := range dst {
		dst[i] |= src[i]
	}
}

func xorBits(dst, src []byte) { subtle.XORBytes(dst, dst, src) }

func notBits(dst []byte) {
	for ; len(dst) >= 8; dst = dst[8:] {
		binary.NativeEndian.PutUint64(dst, ^binary.NativeEndian.Uint64(dst))
	}
	for i := range dst {
		dst[i] = ^dst[i]
	}
}

// clearBits clears the bits of dst that are set in src.
func clearBits(dst, src []byte) {
	dst = dst[:len(src)]
	for ; len(dst) >= 8; dst, src = dst[8:], src[8:] {
		binary.NativeEndian.PutUint64(dst, binary.NativeEndian.Uint64(dst)&^binary.NativeEndian.Uint64(src))
	}
	for i := range dst {
		dst[i] &^= src[i]
	}
}

// exactlyOne returns the operation that keeps the bits that are set in exactly one of
// all its sources, which have at most size bytes.
func exactlyOne(size int) bitOperation {
	several := make([]byte, size)
	return func(dst, src []byte) {
		for i, b := range src {
			several[i] |= dst[i] & b
			dst[i] = (dst[i] | b) &^ several[i]
		}
	}
}
