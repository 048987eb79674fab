package script

import (
	"unsafe"

	lua "github.com/yuin/gopher-lua"
)

const (
	// maxSmallString is the longest string that shares a block with others.
	maxSmallString = 128
	textBlockSize  = 1024
	// smallStringsPerCall bounds the memory that a script can retain through
	// shared blocks, which the memory limit does not see.
	smallStringsPerCall = 512
)

// allocator creates strings and numbers in blocks. Converting them to lua.LValue
// one by one takes two allocations per string, which dominates short scripts.
type allocator struct {
	text    []byte   // never reused, because Go strings may outlive the call
	headers []string // never grows; without capacity in a library, whose values persist
	numbers []float64
}

// recycle invalidates the lua.LValues that the allocator has returned.
func (a *allocator) recycle() {
	clear(a.headers)
	a.headers, a.numbers = a.headers[:0], a.numbers[:0]
}

// newString returns a copy of b.
func (a *allocator) newString(b []byte) lua.LValue {
	if len(b) == 0 || len(b) > maxSmallString || len(a.headers) == cap(a.headers) {
		return lua.LString(b)
	}
	if cap(a.text)-len(a.text) < len(b) {
		a.text = make([]byte, 0, textBlockSize)
	}
	a.text = append(a.text, b...)
	a.headers = append(a.headers, unsafe.String(&a.text[len(a.text)-len(b)], len(b)))
	return withData(lua.LString(""), unsafe.Pointer(&a.headers[len(a.headers)-1]))
}

func (a *allocator) newNumber(f float64) lua.LValue {
	if len(a.numbers) == cap(a.numbers) {
		a.numbers = make([]float64, 0, numberBlockSize/8)
	}
	a.numbers = append(a.numbers, f)
	return withData(lua.LNumber(0), unsafe.Pointer(&a.numbers[len(a.numbers)-1]))
}

// interfaceLayout is the layout of an interface value. gopher-lua relies on it too.
type interfaceLayout struct{ methods, data unsafe.Pointer }

// withData returns a value of the same type as model that is stored at data.
func withData(model lua.LValue, data unsafe.Pointer) lua.LValue {
	(*interfaceLayout)(unsafe.Pointer(&model)).data = data
	return model
}

// dataPointer returns the address at which value is stored.
func dataPointer(value lua.LValue) unsafe.Pointer {
	return (*interfaceLayout)(unsafe.Pointer(&value)).data
}
