package lualib

import (
	"reflect"

	lua "github.com/yuin/gopher-lua"
)

// This file reads, and never writes, the details of gopher-lua that its API
// does not expose. Review it when upgrading that module.

var (
	arrayField      = tableField("array")
	stringHashField = tableField("strdict")
	otherHashField  = tableField("dict")
	keyOrderField   = tableField("k2i")
)

func tableField(name string) int {
	field, ok := reflect.TypeFor[lua.LTable]().FieldByName(name)
	if !ok {
		panic("lualib: lua.LTable has no field " + name)
	}
	return field.Index[0]
}

func fieldLen(t *lua.LTable, field int) int { return reflect.ValueOf(t).Elem().Field(field).Len() }

// arraySize returns the size of the array part of t, including nil elements.
func arraySize(t *lua.LTable) int { return fieldLen(t, arrayField) }

// nonStringHashSize counts the keys in the hash part of t that are not strings.
func nonStringHashSize(t *lua.LTable) int { return fieldLen(t, otherHashField) }

// removedKeys counts the removed hash keys, which a traversal of t still visits.
func removedKeys(t *lua.LTable) int {
	return fieldLen(t, keyOrderField) - fieldLen(t, stringHashField) - nonStringHashSize(t)
}

// hasSlot reports whether a traversal of t can continue from key.
func hasSlot(t *lua.LTable, key lua.LValue) bool {
	if n, ok := key.(lua.LNumber); ok && n >= 1 && n <= lua.LNumber(arraySize(t)) && n == lua.LNumber(int(n)) {
		return true
	}
	return reflect.ValueOf(t).Elem().Field(keyOrderField).MapIndex(reflect.ValueOf(&key).Elem()).IsValid()
}

// callSite is the instruction that called a Go function.
type callSite struct {
	proto *lua.FunctionProto
	pc    int
}

// findCallSite fails if the running Go function was not called from Lua code.
func findCallSite(L *lua.LState) (callSite, bool) {
	caller, ok := L.GetStack(1)
	if !ok {
		return callSite{}, false
	}
	value, err := L.GetInfo("f", caller, nil)
	fn, ok := value.(*lua.LFunction)
	if err != nil || !ok || fn.IsG {
		return callSite{}, false
	}
	next := reflect.ValueOf(caller).Elem().FieldByName("frame").Elem().FieldByName("Pc").Int()
	return callSite{fn.Proto, int(next) - 1}, next > 0
}

// callee returns the name by which the function was called, and whether the
// call has the form object:name().
func (c callSite) callee() (name string, method bool) {
	opcode, register := decodeInstruction(c.proto.Code[c.pc])
	if opcode == lua.OP_TFORLOOP {
		return "(for generator)", false
	}
	for _, call := range c.proto.DbgCalls {
		if call.Pc == c.pc {
			return call.Name, c.holdsMethod(register)
		}
	}
	return "?", false
}

// holdsMethod reports whether register was last loaded by a method lookup.
func (c callSite) holdsMethod(register int) bool {
	for pc := c.pc - 1; pc >= 0; pc-- {
		switch opcode, a := decodeInstruction(c.proto.Code[pc]); opcode {
		case lua.OP_JMP, lua.OP_NOP, lua.OP_EQ, lua.OP_LT, lua.OP_LE: // Operand A is not a register.
		default:
			if a == register {
				return opcode == lua.OP_SELF
			}
		}
	}
	return false
}

func decodeInstruction(word uint32) (opcode, a int) { return int(word >> 26), int(word >> 18 & 0xff) }
