package script

import (
	"math"
	"unsafe"

	"clusternode/internal/script/luacompile"
	"clusternode/internal/script/lualib"

	lua "github.com/yuin/gopher-lua"
)

// operators implements the operations in which gopher-lua differs from Lua 5.1.
var operators = &luacompile.Runtime{
	Libraries: []string{"redis", "server", "string", "table", "math", "cjson", "cmsgpack", "struct", "bit"},
	Concat:    builtin(concat),
	Length:    builtin(length),
	Modulo:    arithmetic("__mod", modulo),
	Power:     arithmetic("__pow", lualib.Pow),
	ForNumber: builtin(forNumber),
	Identity:  builtin((*lua.LState).GetTop),
	Append:    builtin(appendItems),
}

// stringArithmetic holds hidden metamethods of strings. Without them, gopher-lua
// would convert operands with Go's syntax, in which "010" is 8.
var stringArithmetic = map[string]func(a, b float64) float64{
	"__add": func(a, b float64) float64 { return a + b },
	"__sub": func(a, b float64) float64 { return a - b },
	"__mul": func(a, b float64) float64 { return a * b },
	"__div": func(a, b float64) float64 { return a / b },
	"__unm": func(a, _ float64) float64 { return -a },
}

func builtin(f lua.LGFunction) *lua.LFunction { return &lua.LFunction{IsG: true, GFunction: f} }

func pushNumber(L *lua.LState, f float64) int { return push(L, threadOf(L).vm.newNumber(f)) }

// modulo rounds the product explicitly to prevent a fused multiply-add.
func modulo(a, b float64) float64 { return a - float64(math.Floor(a/b)*b) }

// toNumber converts an operand, and counts the parsing of a string as work.
func toNumber(L *lua.LState, value lua.LValue) (float64, bool) {
	switch value := value.(type) {
	case lua.LNumber:
		return float64(value), true
	case lua.LString:
		threadOf(L).vm.countdown -= len(value) / 16
		return lualib.ParseNumber(string(value))
	}
	return 0, false
}

func arithmetic(event string, op func(a, b float64) float64) *lua.LFunction {
	return builtin(func(L *lua.LState) int {
		args := arguments(L)
		a, b := args[0], args[len(args)-1]
		if x, ok := toNumber(L, a); ok {
			if y, ok := toNumber(L, b); ok {
				return pushNumber(L, op(x, y))
			}
		}
		if !callMetamethod(L, event, a, b) {
			raiseInCaller(L, arithmeticMessage(currentFrame(L).Parent, a, b))
		}
		return 1
	})
}

// metamethod returns a metamethod that a script has set, or lua.LNil.
func metamethod(value lua.LValue, event string) lua.LValue {
	if t, ok := value.(*lua.LTable); ok {
		if meta, ok := t.Metatable.(*lua.LTable); ok {
			return meta.RawGetString(event)
		}
	}
	return lua.LNil
}

// callMetamethod pushes the result of a binary metamethod if there is one.
func callMetamethod(L *lua.LState, event string, a, b lua.LValue) bool {
	method := metamethod(a, event)
	if method == lua.LNil {
		method = metamethod(b, event)
	}
	if method == lua.LNil {
		return false
	}
	L.Push(method)
	L.Push(a)
	L.Push(b)
	L.Call(2, 1)
	return true
}

// operandError raises the error for argument n of an operator.
func operandError(L *lua.LState, action string, n int) {
	name := currentFrame(L).Parent.operandName(n - 1)
	raiseInCaller(L, typeMessage(action, name, L.Get(n).Type().String()))
}

func length(L *lua.LState) int {
	switch value := L.Get(1).(type) {
	case lua.LString:
		return pushNumber(L, float64(len(value)))
	case *lua.LTable:
		return pushNumber(L, float64(lualib.Len(value)))
	}
	operandError(L, "get length of", 1)
	return 0
}

func concat(L *lua.LState) int {
	v := threadOf(L).vm
	if s := v.join(arguments(L)); s != nil {
		return push(L, s)
	}
	// Combine the last two operands until one is left.
	for n := L.GetTop(); n > 1; n-- {
		if s := v.join(arguments(L)[n-2:]); s != nil {
			L.Push(s)
		} else if !callMetamethod(L, "__concat", L.Get(n-1), L.Get(n)) {
			if !lua.LVCanConvToString(L.Get(n - 1)) {
				n--
			}
			operandError(L, "concatenate", n)
		}
		L.Replace(n-1, L.Get(-1))
		L.SetTop(n - 1)
	}
	return 1
}

// maxNumberText is an upper bound for the length of a formatted number.
const maxNumberText = 32

// textSize returns an upper bound for the total length of values as strings. It
// fails if one of them is neither a string nor a number.
func textSize(values []lua.LValue) (size int, ok bool) {
	for _, value := range values {
		switch value := value.(type) {
		case lua.LString:
			size += len(value)
		case lua.LNumber:
			size += maxNumberText
		default:
			return 0, false
		}
	}
	return size, true
}

// join concatenates strings and numbers. It returns nil for other values.
func (v *vm) join(values []lua.LValue) lua.LValue {
	size, ok := textSize(values)
	if !ok {
		return nil
	}
	v.reserve(size)
	text, large := v.scratch[:0], size > textBlockSize
	if large {
		text = make([]byte, 0, size)
	}
	for _, value := range values {
		switch value := value.(type) {
		case lua.LString:
			text = append(text, value...)
		case lua.LNumber:
			text = lualib.AppendNumber(text, float64(value))
		}
	}
	if large {
		return lua.LString(unsafe.String(unsafe.SliceData(text), len(text)))
	}
	v.scratch = text
	return v.newString(text)
}

func forNumber(L *lua.LState) int {
	value := L.Get(1)
	if value.Type() == lua.LTNumber {
		return push(L, value)
	}
	f, ok := toNumber(L, value)
	if !ok {
		raiseInCaller(L, "'for' "+L.ToString(2)+" must be a number")
	}
	return push(L, lua.LNumber(f))
}

func appendItems(L *lua.LState) int {
	t, n := L.ToTable(1), L.ToInt(2)
	for i, value := range arguments(L)[2:] {
		lualib.SetInt(t, n+1+i, value)
	}
	return push(L, t)
}
