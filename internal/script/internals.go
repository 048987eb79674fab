package script

import (
	"reflect"
	"unsafe"

	"clusternode/internal/script/luacompile"

	lua "github.com/yuin/gopher-lua"
)

// Error handling and the memory limit need private fields of gopher-lua. This
// file holds all access to them. TestInternalLayouts fails if an upgrade of the
// module changes one.

// frame has the layout of lua.callFrame.
type frame struct {
	Idx        int
	Fn         *lua.LFunction
	Parent     *frame
	Pc         int // of the next instruction
	Base       int
	LocalBase  int
	ReturnBase int
	NArgs      int
	NRet       int
	TailCall   int // how many frames tail calls have replaced
}

// tableLayout has the layout of lua.LTable.
type tableLayout struct {
	Metatable lua.LValue
	array     []lua.LValue
	dict      map[lua.LValue]lua.LValue
	strdict   map[string]lua.LValue
	keys      []lua.LValue // of both maps, including deleted keys
	k2i       map[lua.LValue]int
}

// registerFile has the layout of the start of lua.registry.
type registerFile struct {
	array []lua.LValue
	top   int
}

// upvalueLayout has the layout of the start of lua.Upvalue.
type upvalueLayout struct {
	next *lua.Upvalue
	reg  *registerFile
}

var (
	frameField     = privateField(reflect.TypeFor[lua.LState](), "currentFrame")
	registersField = privateField(reflect.TypeFor[lua.LState](), "reg")
	callStackField = privateField(reflect.TypeFor[lua.LState](), "stack")
	ownerField     = privateField(registersField.Type.Elem(), "handler")
)

func privateField(t reflect.Type, name string) reflect.StructField {
	field, ok := t.FieldByName(name)
	if !ok {
		panic("script: " + t.String() + " has no field " + name)
	}
	return field
}

// currentFrame returns the innermost frame of L, or nil.
func currentFrame(L *lua.LState) *frame {
	return *(**frame)(unsafe.Add(unsafe.Pointer(L), frameField.Offset))
}

// unwind drops the frames that an error has left on L.
func unwind(L *lua.LState) {
	stack := reflect.NewAt(callStackField.Type, unsafe.Add(unsafe.Pointer(L), callStackField.Offset))
	stack.Elem().Interface().(interface{ SetSp(int) }).SetSp(0)
	*(**frame)(unsafe.Add(unsafe.Pointer(L), frameField.Offset)) = nil
}

func registers(L *lua.LState) *registerFile {
	return *(**registerFile)(unsafe.Add(unsafe.Pointer(L), registersField.Offset))
}

// arguments returns the stack of the running Go function without copying it.
// The slice is valid until the stack changes.
func arguments(L *lua.LState) []lua.LValue {
	r := registers(L)
	return r.array[currentFrame(L).LocalBase:r.top]
}

func tableFields(t *lua.LTable) *tableLayout { return (*tableLayout)(unsafe.Pointer(t)) }

// retainedBy returns what an upvalue keeps alive: the thread that holds the
// variable or, once it is closed, only the value. To make that true, it clears
// the stale references that gopher-lua leaves in a closed upvalue.
func retainedBy(upvalue *lua.Upvalue) lua.LValue {
	fields := (*upvalueLayout)(unsafe.Pointer(upvalue))
	if upvalue.IsClosed() {
		*fields = upvalueLayout{}
		return upvalue.Value()
	}
	return reflect.NewAt(ownerField.Type, unsafe.Add(unsafe.Pointer(fields.reg), ownerField.Offset)).Elem().Interface().(*lua.LState)
}

// isScript reports whether f, which may be nil, runs code that the user wrote.
func (f *frame) isScript() bool {
	return f != nil && !f.Fn.IsG && luacompile.ChunkName(f.Fn.Proto) != builtinChunk
}

// pc returns the index of the instruction that a Lua function is running.
func (f *frame) pc() int { return max(f.Pc-1, 0) }

func (f *frame) line() int { return f.Fn.Proto.DbgSourcePositions[f.pc()] }

func (f *frame) instruction() luacompile.Instruction {
	return luacompile.Instruction(f.Fn.Proto.Code[f.pc()])
}

// operand returns the register or constant that an instruction refers to.
func (f *frame) operand(L *lua.LState, index int) lua.LValue {
	const firstConstant = 256
	if index >= firstConstant {
		return f.Fn.Proto.Constants[index-firstConstant]
	}
	return registers(L).array[f.LocalBase+index]
}
