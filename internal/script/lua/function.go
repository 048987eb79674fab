package lua

import "unsafe"

// GoFunction is a function that scripts can call. It finds its arguments on the stack, pushes its results, and returns
// their number.
type GoFunction func(L *State) int

// Function is a closure of Lua code, or a Go function.
type Function struct {
	proto    *Proto // nil for a Go function
	call     GoFunction
	upvalues []*upvalue
	mark     uint32
	iterates Traversal
}

// Traversal identifies an iterator function of the standard library. A for loop does their work without calling them.
type Traversal uint8

// The iterators of pairs and ipairs.
const (
	AllEntries Traversal = 1 + iota
	Sequence
)

// upvalue is a local variable that a closure refers to. It is open while the variable is on the stack of its owner.
type upvalue struct {
	value  *Value // on the stack, or &closed
	closed Value
	owner  *State
	next   *upvalue // the open one with the next lower slot
	slot   int32
	mark   uint32
}

const (
	functionSize = int(unsafe.Sizeof(Function{}))
	upvalueSize  = int(unsafe.Sizeof(upvalue{}))
)

// Value returns f as a value.
func (f *Function) Value() Value { return Value{p: unsafe.Pointer(f), n: uint64(TypeFunction)} }

// IsGo reports whether f is a Go function.
func (f *Function) IsGo() bool { return f.proto == nil }

// Builtin returns a Go function that any number of runtimes can use.
func Builtin(call GoFunction) Value { return (&Function{call: call}).Value() }

// Iterator is Builtin for a function that performs the given traversal.
func Iterator(call GoFunction, kind Traversal) Value {
	return (&Function{call: call, iterates: kind}).Value()
}

// NewGoClosure returns a Go function that keeps values alive. They count towards the memory limit.
func (L *State) NewGoClosure(call GoFunction, values ...Value) Value {
	L.charge(2*functionSize + len(values)*upvalueSize)
	f := newFunction(len(values))
	f.call = call
	for i, v := range values {
		u := &upvalue{closed: v}
		u.value, f.upvalues[i] = &u.closed, u
	}
	return f.Value()
}

// Load returns the function of a compiled chunk.
func (L *State) Load(main *Proto) Value {
	L.charge(functionSize)
	return (&Function{proto: main}).Value()
}

// newFunction takes one allocation for the usual numbers of upvalues.
func newFunction(upvalues int) *Function {
	switch {
	case upvalues == 0:
		return &Function{}
	case upvalues <= 2:
		both := new(struct {
			Function
			storage [2]*upvalue
		})
		both.upvalues = both.storage[:upvalues]
		return &both.Function
	case upvalues <= 6:
		both := new(struct {
			Function
			storage [6]*upvalue
		})
		both.upvalues = both.storage[:upvalues]
		return &both.Function
	}
	return &Function{upvalues: make([]*upvalue, upvalues)}
}

// newClosure creates a closure of p within the function of frame f.
func (L *State) newClosure(f *frame, p *Proto) Value {
	L.charge(functionSize + len(p.Upvalues)*(8+upvalueSize))
	var fn *Function
	var from *Prologue
	if L.rt.Prologue.serves(f, p) {
		from = L.rt.Prologue
		fn = from.newFunction(len(p.Upvalues))
	} else {
		fn = newFunction(len(p.Upvalues))
	}
	fn.proto = p
	for i, c := range p.Upvalues {
		if c.Local {
			fn.upvalues[i] = L.capture(f.base+int(c.Index), from)
		} else {
			fn.upvalues[i] = f.fn.upvalues[c.Index]
		}
	}
	return fn.Value()
}

// capture returns the open upvalue for a slot of the stack. A new one is part of from, unless that is nil.
func (L *State) capture(slot int, from *Prologue) *upvalue {
	link := &L.open
	for *link != nil && int((*link).slot) > slot {
		link = &(*link).next
	}
	if *link == nil || int((*link).slot) != slot {
		u := from.newUpvalue()
		*u = upvalue{value: &L.stack[slot], owner: L, next: *link, slot: int32(slot)}
		*link = u
	}
	return *link
}

// isCaptured reports whether a closure refers to a slot at or above the given one.
func (L *State) isCaptured(slot int) bool { return L.open != nil && int(L.open.slot) >= slot }

// closeUpvalues moves the captured variables at or above a slot off the stack.
func (L *State) closeUpvalues(slot int) {
	for L.isCaptured(slot) {
		u := L.open
		L.open, u.closed = u.next, *u.value
		u.value, u.owner, u.next = &u.closed, nil, nil
	}
}
