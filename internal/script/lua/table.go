package lua

import (
	"hash/maphash"
	"math"
	"math/bits"
	"unsafe"
)

// Table is a Lua table. A traversal visits the array part, and then the other keys in the order of insertion.
//
// The length of a table with holes depends on the size of its array part. That size therefore follows the rule of
// Lua 5.1: see rehash.
type Table struct {
	array  []Value  // the values of the keys from 1 on, which may be nil
	nodes  []node   // the other keys; a removed key stays, with a nil value, so that a traversal can continue from it
	index  []uint32 // open addressing: a position in nodes plus 1; nil if slots is at most maxUnindexed
	meta   *Table
	slots  int32 // 0 or a power of two; the table is rehashed when it needs more nodes
	mark   uint32
	frozen bool
}

// node is an entry of a table. Its key is normalized: a string has its hash.
type node struct{ key, value Value }

// maxUnindexed is the number of nodes up to which a linear search is faster than an index.
const maxUnindexed = 8

// Value returns t as a value.
func (t *Table) Value() Value { return Value{p: unsafe.Pointer(t), n: uint64(TypeTable)} }

// Meta returns the metatable of t, or nil.
func (t *Table) Meta() *Table { return t.meta }

// SetMeta replaces the metatable of t.
func (t *Table) SetMeta(L *State, meta *Table) {
	t.CheckWritable(L)
	t.meta = meta
}

// IsList reports whether t is known to have only keys in its array part.
func (t *Table) IsList() bool { return len(t.nodes) == 0 }

// CheckWritable raises an error if t is frozen.
func (t *Table) CheckWritable(L *State) {
	if t.frozen {
		L.fail("Attempt to modify a readonly table")
	}
}

func normalize(key Value) Value {
	if key.isString() {
		return key.hashed()
	}
	return key
}

var scalarSeed = maphash.String(stringSeed, "scalars")

// hash returns the hash of a normalized key.
func hash(key Value) uint32 {
	if key.isString() {
		return uint32(key.n) >> typeBits
	}
	high, low := bits.Mul64(key.n^uint64(uintptr(key.p))^scalarSeed, 0x9e3779b97f4a7c15)
	return uint32((high ^ low) * 0xd6e8feb86659fd93 >> 32)
}

func (n *node) has(key Value) bool {
	return n.key.n == key.n && (n.key.p == key.p || key.isString() && !n.key.isNumber() && n.key.text() == key.text())
}

// find returns the position of a normalized key in nodes, or -1.
func (t *Table) find(key Value) int {
	for flipped := false; ; flipped = true {
		if t.index == nil {
			for i := range t.nodes {
				if n := &t.nodes[i]; n.key.n == key.n && n.has(key) {
					return i
				}
			}
		} else {
			mask := uint32(len(t.index) - 1)
			for h := hash(key); t.index[h&mask] != 0; h++ {
				if i := int(t.index[h&mask]) - 1; t.nodes[i].key.n == key.n && t.nodes[i].has(key) {
					return i
				}
			}
		}
		if flipped || !key.isNumber() || key.float() != 0 {
			return -1
		}
		key = Number(-key.float()) // 0 and -0 are one key, which keeps the sign that it was added with
	}
}

// candidate returns the first node that has the length and the hash of a normalized string, or nil. If there is none,
// t does not have the key. It is small enough to be inlined.
func (t *Table) candidate(key uint64) *node {
	for h := uint32(key) >> typeBits; ; h++ {
		i := t.index[h&uint32(len(t.index)-1)]
		if i == 0 {
			return nil
		}
		if n := &t.nodes[i-1]; n.key.n == key {
			return n
		}
	}
}

// element returns the slot of a key in the array part, or nil.
func (t *Table) element(key Value) *Value {
	if i := int(key.float()); key.isNumber() && uint(i-1) < uint(len(t.array)) && float64(i) == key.float() {
		return &t.array[i-1]
	}
	return nil
}

// Get returns t[key] without calling metamethods.
func (t *Table) Get(key Value) Value {
	if slot := t.element(key); slot != nil {
		return *slot
	}
	if len(t.nodes) > 0 {
		if i := t.find(normalize(key)); i >= 0 {
			return t.nodes[i].value
		}
	}
	return Value{}
}

// GetInt is Get for an integer.
func (t *Table) GetInt(i int) Value {
	if uint(i-1) < uint(len(t.array)) {
		return t.array[i-1]
	}
	return t.Get(Int(i))
}

// Set assigns t[key] without calling metamethods.
func (t *Table) Set(L *State, key, value Value) {
	t.CheckWritable(L)
	if slot := t.element(key); slot != nil {
		*slot = value
		return
	}
	key = normalize(key)
	if i := t.find(key); i >= 0 {
		t.nodes[i].value = value
		return
	}
	L.checkKey(key)
	if value.IsNil() {
		t.appendNil(L, key)
		return
	}
	if len(t.nodes) == int(t.slots) {
		t.rehash(L, key)
		if slot := t.element(key); slot != nil {
			*slot = value
			return
		}
	}
	t.add(key, value)
}

func (L *State) checkKey(key Value) {
	if key.IsNil() {
		L.fail("table index is nil")
	}
	if key.isNumber() && math.IsNaN(key.float()) {
		L.fail("table index is NaN")
	}
}

// SetInt is Set for an integer.
func (t *Table) SetInt(L *State, i int, value Value) {
	if uint(i-1) < uint(len(t.array)) && !t.frozen {
		t.array[i-1] = value
		return
	}
	t.Set(L, Int(i), value)
}

// add appends a node for a normalized key that t has room for, and does not have yet.
func (t *Table) add(key, value Value) {
	t.nodes = append(t.nodes, node{key, value})
	if t.index != nil {
		h, mask := hash(key), uint32(len(t.index)-1)
		for t.index[h&mask] != 0 {
			h++
		}
		t.index[h&mask] = uint32(len(t.nodes))
	}
}

// Len returns #t: a border, that is an index n such that t[n+1] is nil and t[n] is not, or 0.
func (t *Table) Len(L *State) int {
	if len(t.nodes) == 0 || len(t.array) > 0 && t.array[len(t.array)-1].IsNil() {
		return arrayBorder(t.array)
	}
	present, absent := len(t.array), len(t.array)+1
	for !t.GetInt(absent).IsNil() {
		if present, absent = absent, 2*absent; absent > math.MaxInt32 {
			// The keys are powers of two, not a sequence of that length.
			for present = 0; !t.GetInt(present + 1).IsNil(); {
				L.Work(1)
				present++
			}
			return present
		}
	}
	for present+1 < absent {
		if middle := (present + absent) / 2; t.GetInt(middle).IsNil() {
			absent = middle
		} else {
			present = middle
		}
	}
	return present
}

// arrayBorder returns a border within a, or its length if the last element is not nil.
func arrayBorder(a []Value) int {
	present, absent := 0, len(a)
	for probe := absent; present < probe; probe = (present + absent) >> 1 {
		if a[probe-1].IsNil() {
			absent = probe
		} else {
			present = probe
		}
	}
	return present
}

// Entry returns the first entry at or after a position, and the position that follows it. A traversal starts at
// position 0. At its end, the key is nil.
func (t *Table) Entry(L *State, position int) (key, value Value, next int) {
	for ; position < len(t.array); position++ {
		if L.Work(1); !t.array[position].IsNil() {
			return Int(position + 1), t.array[position], position + 1
		}
	}
	for ; position-len(t.array) < len(t.nodes); position++ {
		L.Work(1)
		if n := &t.nodes[position-len(t.array)]; !n.value.IsNil() {
			return n.key, n.value, position + 1
		}
	}
	return Value{}, Value{}, position
}

// All iterates over the entries of t.
func (t *Table) All(L *State) func(yield func(key, value Value) bool) {
	return func(yield func(key, value Value) bool) {
		key, value, next := t.Entry(L, 0)
		for !key.IsNil() && yield(key, value) {
			key, value, next = t.Entry(L, next)
		}
	}
}

// Next returns the entry after key, or the first one if key is nil.
func (t *Table) Next(L *State, key Value) (nextKey, value Value) {
	position := 0
	if t.element(key) != nil {
		position = int(key.float())
	} else if !key.IsNil() {
		i := t.find(L.key(key))
		if i < 0 {
			L.fail("invalid key to 'next'")
		}
		position = len(t.array) + i + 1
	}
	nextKey, value, _ = t.Entry(L, position)
	return nextKey, value
}

// key normalizes a key, and counts the work of hashing and comparing it.
func (L *State) key(key Value) Value {
	L.WorkOn(key)
	return normalize(key)
}
