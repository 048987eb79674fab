package lua

import (
	"math"
	"unsafe"

	"clusternode/internal/script/luanum"
)

// The names of metamethods.
var (
	eventIndex     = Key("__index")
	eventNewIndex  = Key("__newindex")
	eventCall      = Key("__call")
	eventConcat    = Key("__concat")
	eventEqual     = Key("__eq")
	eventLess      = Key("__lt")
	eventLessEqual = Key("__le")
	eventNegate    = Key("__unm")
	// In the order of the instructions from OpAdd on.
	arithmeticEvents = [...]Value{Key("__add"), Key("__sub"), Key("__mul"), Key("__div"), Key("__mod"), Key("__pow")}
)

// maxHandlerChain is the number of __index or __newindex tables that one access follows.
const maxHandlerChain = 100

// Metatable returns the metatable of v, or nil.
func (L *State) Metatable(v Value) *Table {
	if t := v.Table(); t != nil {
		return t.meta
	}
	if v.isString() {
		return L.rt.stringMeta
	}
	return nil
}

// Metafield returns a field of the metatable of v, or nil.
func (L *State) Metafield(v, event Value) Value {
	if meta := L.Metatable(v); meta != nil {
		return meta.Get(event)
	}
	return Value{}
}

// aboveRegisters prepares the stack of a Lua function for a call that is not one of its instructions.
func (L *State) aboveRegisters() {
	if f := &L.frames[L.depth]; f.isLua() {
		L.top = f.base + f.fn.proto.Registers
	}
}

func (L *State) callMetamethod(method, a, b Value) Value {
	L.aboveRegisters()
	return L.Call2(method, a, b)
}

// binaryMetamethod returns the metamethod of a, or else that of b.
func (L *State) binaryMetamethod(a, b, event Value) Value {
	if method := L.Metafield(a, event); !method.IsNil() {
		return method
	}
	return L.Metafield(b, event)
}

// Index returns object[key].
func (L *State) Index(object, key Value) Value { return L.index(object, key, noRegister) }

func (L *State) index(object, key Value, register int) Value {
	for range maxHandlerChain {
		L.WorkOn(key)
		t := object.Table()
		if t != nil {
			if v := t.Get(key); t.meta == nil || !v.IsNil() {
				return v
			}
		}
		handler := L.Metafield(object, eventIndex)
		switch {
		case handler.Function() != nil:
			return L.callMetamethod(handler, object, key)
		case !handler.IsNil():
			object, register = handler, noRegister
		case t != nil:
			return Value{}
		default:
			L.typeError(object, register, "index")
		}
	}
	L.fail("loop in gettable")
	return Value{}
}

func (L *State) setIndex(object, key, value Value, register int) {
	for range maxHandlerChain {
		L.WorkOn(key)
		t := object.Table()
		handler := L.Metafield(object, eventNewIndex)
		if t != nil {
			if handler.IsNil() || t.frozen || !t.Get(key).IsNil() {
				t.Set(L, key, value)
				return
			}
			L.checkKey(key)
		}
		switch {
		case handler.Function() != nil:
			L.aboveRegisters()
			for _, v := range [...]Value{handler, object, key, value} {
				L.Push(v)
			}
			L.Call(3, 0)
			return
		case handler.IsNil():
			L.typeError(object, register, "index")
		}
		object, register = handler, noRegister
	}
	L.fail("loop in settable")
}

// ToNumber converts a number or a numeric string to a number.
func (L *State) ToNumber(v Value) (float64, bool) {
	if !v.isString() {
		return v.Number()
	}
	L.Work(v.length())
	return luanum.Parse(v.text())
}

// Arithmetic applies an operation from OpAdd to OpPower.
func Arithmetic(op Op, a, b float64) float64 {
	switch op {
	case OpAdd:
		return a + b
	case OpSubtract:
		return a - b
	case OpMultiply:
		return a * b
	case OpDivide:
		return a / b
	case OpModulo:
		return a - float64(math.Floor(a/b)*b) // The conversion prevents a fused multiply-add.
	}
	return luanum.Pow(a, b)
}

// operand is a value with the register that it is in, for error messages.
type operand struct {
	Value
	register int
}

// arithmetic applies OpNegate, with the same operand twice, or an operation from OpAdd to OpPower.
func (L *State) arithmetic(op Op, a, b operand) Value {
	x, firstIsNumber := L.ToNumber(a.Value)
	y, ok := L.ToNumber(b.Value)
	event := eventNegate
	switch {
	case firstIsNumber && ok && op == OpNegate:
		return Number(-x)
	case firstIsNumber && ok:
		return Number(Arithmetic(op, x, y))
	case op != OpNegate:
		event = arithmeticEvents[op-OpAdd]
	}
	method := L.binaryMetamethod(a.Value, b.Value, event)
	if method.IsNil() {
		if firstIsNumber {
			a = b
		}
		L.typeError(a.Value, a.register, "perform arithmetic on")
	}
	return L.callMetamethod(method, a.Value, b.Value)
}

// sharedMetamethod returns the metamethod for a comparison, which both operands must have.
func (L *State) sharedMetamethod(a, b, event Value) Value {
	if method := L.Metafield(a, event); RawEqual(method, L.Metafield(b, event)) {
		return method
	}
	return Value{}
}

func (L *State) equal(a, b Value) bool {
	if a.isString() && b.isString() {
		return L.equalStrings(a, b)
	}
	if RawEqual(a, b) {
		return true
	}
	if !a.isTable() || !b.isTable() {
		return false
	}
	method := L.sharedMetamethod(a, b, eventEqual)
	return !method.IsNil() && L.callMetamethod(method, a, b).IsTrue()
}

// comparison is the result of comparing two strings of one length. Its pointers keep their addresses from being reused.
type comparison struct {
	a, b   unsafe.Pointer
	length int
	equal  bool
}

// minRemembered is the length from which a comparison is remembered.
const minRemembered = 256

// equalStrings compares two strings. They are not interned, so it remembers the last result for long ones, which a loop
// may compare again and again.
func (L *State) equalStrings(a, b Value) bool {
	if a.length() < minRemembered || a.length() != b.length() {
		return a.text() == b.text()
	}
	last := &L.rt.compared
	if last.a != a.p || last.b != b.p || last.length != a.length() {
		L.WorkOn(a)
		*last = comparison{a.p, b.p, a.length(), a.text() == b.text()}
	}
	return last.equal
}

// Less returns a < b.
func (L *State) Less(a, b Value) bool {
	switch {
	case a.isNumber() && b.isNumber():
		return a.float() < b.float()
	case a.isString() && b.isString():
		L.WorkOn(a)
		return a.text() < b.text()
	}
	method := L.sharedMetamethod(a, b, eventLess)
	if method.IsNil() || a.Type() != b.Type() {
		L.orderError(a, b)
	}
	return L.callMetamethod(method, a, b).IsTrue()
}

func (L *State) lessEqual(a, b Value) bool {
	switch {
	case a.isNumber() && b.isNumber():
		return a.float() <= b.float()
	case a.isString() && b.isString():
		L.WorkOn(a)
		return a.text() <= b.text()
	case a.Type() != b.Type():
		L.orderError(a, b)
	}
	if method := L.sharedMetamethod(a, b, eventLessEqual); !method.IsNil() {
		return L.callMetamethod(method, a, b).IsTrue()
	}
	return !L.Less(b, a)
}

func (L *State) orderError(a, b Value) {
	first, second := a.Type().String(), b.Type().String()
	// Lua compares only the third letters, so "string" equals "thread".
	if first[2] == second[2] {
		L.fail("attempt to compare two " + first + " values")
	}
	L.fail("attempt to compare " + first + " with " + second)
}

// maxNumberText is an upper bound for the length of a formatted number.
const maxNumberText = 32

// textSize returns an upper bound for the length of a string or a number, or -1 for any other value.
func textSize(v Value) int {
	switch {
	case v.isNumber():
		return maxNumberText
	case v.isString():
		return v.length()
	}
	return -1
}

// concat concatenates the registers from first to last, from the right. It overwrites them.
func (L *State) concat(first, last int) Value {
	base := L.frames[L.depth].base
	for last > first {
		values := L.stack[base+first : base+last+1]
		from, size := len(values), 0
		for ; from > 0 && textSize(values[from-1]) >= 0; from-- {
			size += textSize(values[from-1])
		}
		if from <= len(values)-2 {
			values[from], last = L.join(values[from:], size), first+from
			continue
		}
		a, b := values[len(values)-2], values[len(values)-1]
		method := L.binaryMetamethod(a, b, eventConcat)
		if method.IsNil() && textSize(a) >= 0 {
			L.typeError(b, last, "concatenate")
		} else if method.IsNil() {
			L.typeError(a, last-1, "concatenate")
		}
		last--
		result := L.callMetamethod(method, a, b)
		L.stack[base+last] = result
	}
	return L.stack[base+first]
}

// join concatenates strings and numbers that take at most size bytes.
func (L *State) join(values []Value, size int) Value {
	const maxScratch = 1024
	var text []byte
	if size > maxScratch {
		L.Reserve(size)
		text = make([]byte, 0, size)
	} else if text = L.rt.scratch; text == nil {
		text = make([]byte, 0, maxScratch)
		L.rt.scratch = text
	}
	for _, v := range values {
		if v.isNumber() {
			text = luanum.Append(text, v.float())
		} else {
			text = append(text, v.text()...)
		}
	}
	if size > maxScratch {
		return L.Built(adopt(text).text(), size)
	}
	return L.NewString(text)
}
