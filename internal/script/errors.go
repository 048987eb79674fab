package script

import (
	"fmt"
	"strings"

	"clusternode/internal/script/luacompile"
	"clusternode/internal/script/lualib"

	lua "github.com/yuin/gopher-lua"
)

// builtinChunk is the chunk name that Lua reports for built-in functions.
const builtinChunk = "=[C]"

// callStackOverflow is the value with which gopher-lua panics at maxCallDepth.
const callStackOverflow = "lua callstack overflow"

// position is the place that the end of an error reply names.
type position struct {
	source string
	line   int
}

// errorPosition returns the position of f or, for a built-in, of its caller.
func errorPosition(f *frame) position {
	if f == nil {
		return position{}
	}
	if f.Fn.IsG {
		f = f.Parent
	}
	if f != nil && !f.Fn.IsG && !f.isScript() {
		f = f.Parent // coroutine.yield has two frames
	}
	if !f.isScript() {
		return position{builtinChunk, -1}
	}
	return position{luacompile.ChunkName(f.Fn.Proto), f.line()}
}

// where returns the prefix for an error message, such as "user_script:1: ".
func (f *frame) where() string {
	if !f.isScript() {
		return ""
	}
	return fmt.Sprintf("%s:%d: ", f.Fn.Proto.SourceName, f.line())
}

// frameAt returns the frame that is level calls above the current one. It is nil
// if there is none or a tail call replaced it.
func (t *thread) frameAt(level int) *frame {
	for ; t != nil; t = t.caller {
		for f := currentFrame(t.LState); f != nil; f = f.Parent {
			if level == 0 {
				return f
			}
			if level -= 1 + f.TailCall; level < 0 {
				return nil
			}
		}
		if t.coroutine != nil {
			break
		}
	}
	return nil
}

// raise raises message as it is.
func raise(L *lua.LState, message string) { L.Error(lua.LString(message), 0) }

// raiseAt raises value as error(value, level) does.
func raiseAt(L *lua.LState, value lua.LValue, level int) {
	if message, ok := lualib.ToString(value); ok && level > 0 {
		t := threadOf(L)
		t.vm.reserve(len(message))
		value = lua.LString(t.frameAt(level).where() + message)
	}
	L.Error(value, 0)
}

// raiseInCaller raises message with the position of the calling Lua code.
func raiseInCaller(L *lua.LState, message string) { raiseAt(L, lua.LString(message), 1) }

func baseError(L *lua.LState) int {
	raiseAt(L, L.Get(1), lualib.OptInt(L, 2, 1))
	return 0
}

// onError is called by gopher-lua for every error, with the stack still intact.
func onError(L *lua.LState) {
	r, f := registers(L), currentFrame(L)
	value := r.array[r.top-1]
	threadOf(L).vm.errorAt = errorPosition(f)
	if message, ok := value.(lua.LString); ok {
		if prefix, ok := strings.CutSuffix(string(message), " registry overflow"); ok && len(r.array) > maxStackValues/2 {
			value = lua.LString(prefix + " stack overflow")
		} else if f.isScript() {
			if text, ok := strings.CutPrefix(string(message), f.where()); ok {
				value = lua.LString(f.where() + translate(L, f, text))
			}
		}
	}
	panic(&lua.ApiError{Type: lua.ApiErrorRun, Object: value})
}

// recovered returns the error value for a Go panic inside the interpreter.
func (t *thread) recovered(message string) lua.LValue {
	f := currentFrame(t.LState)
	t.vm.errorAt = errorPosition(f)
	closeUpvalues(t.LState)
	if message == callStackOverflow {
		return lua.LString(f.where() + "stack overflow")
	}
	return lua.LString(f.where() + "internal error in the Lua interpreter: " + message)
}

// closeUpvalues detaches surviving closures from the stack of a failed
// thread. gopher-lua does that only as part of raising an error.
func closeUpvalues(L *lua.LState) {
	L.Panic = func(*lua.LState) {}
	raise(L, "")
	L.Panic = onError
}

// translate replaces gopher-lua's message for a failed instruction with Lua's.
func translate(L *lua.LState, f *frame, message string) string {
	inst := f.instruction()
	switch {
	case strings.HasPrefix(message, "attempt to index a non-table object("):
		_, rest, _ := strings.Cut(message, "(")
		kind, _, _ := strings.Cut(rest, ")")
		register, name := inst.B(), f.operandName(0)
		switch inst.Op() {
		case lua.OP_SETTABLE, lua.OP_SETTABLEKS:
			register = inst.A()
		case lua.OP_SELF:
			name = f.operandName(1)
		}
		if f.operand(L, register).Type().String() != kind {
			name = "" // the value came from __index or __newindex
		}
		return typeMessage("index", name, kind)
	case message == "attempt to call a non-function object":
		return typeMessage("call", f.operandName(0), f.operand(L, inst.A()).Type().String())
	case strings.HasPrefix(message, "cannot perform "):
		return arithmeticMessage(f, f.operand(L, inst.B()), f.operand(L, inst.C()))
	case message == "__unm undefined":
		return arithmeticMessage(f, f.operand(L, inst.B()), lua.LNil)
	case strings.HasPrefix(message, "attempt to compare "):
		a, b := f.operand(L, inst.B()).Type().String(), f.operand(L, inst.C()).Type().String()
		// Lua compares only the third letters, so "string" equals "thread".
		if a[2] == b[2] {
			return "attempt to compare two " + a + " values"
		}
	}
	return strings.Replace(message, "too many recursions in", "loop in", 1)
}

func (f *frame) operandName(n int) string {
	if !f.isScript() {
		return ""
	}
	return luacompile.OperandName(f.Fn.Proto, f.pc(), n)
}

func typeMessage(action, name, kind string) string {
	if name == "" {
		return fmt.Sprintf("attempt to %s a %s value", action, kind)
	}
	return fmt.Sprintf("attempt to %s %s (a %s value)", action, name, kind)
}

func arithmeticMessage(f *frame, a, b lua.LValue) string {
	culprit, n := a, 0
	if _, ok := lualib.ToNumber(a); ok {
		culprit, n = b, 1
	}
	return typeMessage("perform arithmetic on", f.operandName(n), culprit.Type().String())
}

// errorText returns the error reply for a value that nothing caught.
func errorText(value lua.LValue) string {
	if t, ok := value.(*lua.LTable); ok {
		if text, ok := lualib.ToString(t.RawGetString("err")); ok {
			return untilNUL(text)
		}
		return "ERR unknown error"
	}
	if text, ok := lualib.ToString(value); ok {
		return "ERR " + untilNUL(text)
	}
	return "ERR " + value.String()
}
