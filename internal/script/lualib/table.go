package lualib

import (
	"strings"

	lua "github.com/yuin/gopher-lua"
)

func (e *Env) openTable(L *lua.LState) {
	newModule(L, "table", []function{
		{"concat", e.tableConcat},
		{"foreach", e.tableForEach},
		{"foreachi", e.tableForEachI},
		{"getn", tableGetN},
		{"insert", e.tableInsert},
		{"maxn", e.tableMaxN},
		{"remove", e.tableRemove},
		{"setn", tableSetN},
		{"sort", e.tableSort},
	})
}

func (e *Env) tableConcat(L *lua.LState) int {
	separator := OptString(L, 2, "")
	t := Contents(CheckTable(L, 1))
	first, last := optInt32(L, 3, 1), optInt32(L, 4, Len(t))
	var digits [24]byte
	size := max(last-first, 0) * len(separator)
	for i := first; i <= last; i++ {
		e.charge(1)
		switch v := GetInt(t, i).(type) {
		case lua.LString:
			size += len(v)
		case lua.LNumber:
			size += len(AppendNumber(digits[:0], float64(v)))
		default:
			Errorf(L, "invalid value (%s) at index %d in table for 'concat'", v.Type(), i)
		}
	}
	e.allocate(size)
	var b strings.Builder
	b.Grow(size)
	for i := first; i <= last; i++ {
		if i > first {
			e.write(&b, separator)
		}
		switch v := GetInt(t, i).(type) {
		case lua.LString:
			e.write(&b, string(v))
		case lua.LNumber:
			b.Write(AppendNumber(digits[:0], float64(v)))
		}
	}
	return results(L, stringValue(b.String()))
}

func (e *Env) tableForEach(L *lua.LState) int {
	t, fn := Contents(CheckTable(L, 1)), CheckFunction(L, 2)
	for k, v := e.Next(t, lua.LNil); k != lua.LNil; k, v = e.Next(t, k) {
		if result := e.call(L, fn, k, v); result != lua.LNil {
			return results(L, result)
		}
	}
	return 0
}

func (e *Env) tableForEachI(L *lua.LState) int {
	t, fn := Contents(CheckTable(L, 1)), CheckFunction(L, 2)
	for i := range Len(t) {
		if result := e.call(L, fn, intValue(i+1), GetInt(t, i+1)); result != lua.LNil {
			return results(L, result)
		}
	}
	return 0
}

func tableGetN(L *lua.LState) int { return results(L, intValue(Len(Contents(CheckTable(L, 1))))) }

func tableSetN(L *lua.LState) int {
	CheckTable(L, 1)
	Errorf(L, "'setn' is obsolete")
	return 0
}

func (e *Env) tableMaxN(L *lua.LState) int {
	t := Contents(CheckTable(L, 1))
	var largest lua.LNumber
	for k, _ := e.Next(t, lua.LNil); k != lua.LNil; k, _ = e.Next(t, k) {
		if n, ok := k.(lua.LNumber); ok {
			largest = max(largest, n)
		}
	}
	return results(L, largest)
}

func (e *Env) tableInsert(L *lua.LState) int {
	t := CheckTable(L, 1)
	length := Len(t)
	position := length + 1
	if L.GetTop() == 3 {
		position = checkInt32(L, 2)
	} else if L.GetTop() != 2 {
		Errorf(L, "wrong number of arguments to 'insert'")
	}
	CheckWritable(L, t)
	for i := length; i >= position; i-- {
		e.charge(1)
		SetInt(t, i+1, GetInt(t, i))
	}
	SetInt(t, position, L.Get(-1))
	return 0
}

func (e *Env) tableRemove(L *lua.LState) int {
	t := CheckTable(L, 1)
	length := Len(Contents(t))
	position := optInt32(L, 2, length)
	if position < 1 || position > length {
		return 0
	}
	CheckWritable(L, t)
	removed := GetInt(t, position)
	for i := position; i < length; i++ {
		e.charge(1)
		SetInt(t, i, GetInt(t, i+1))
	}
	// LTable.Remove would shrink the array part and so break a running traversal.
	SetInt(t, length, lua.LNil)
	return results(L, removed)
}
