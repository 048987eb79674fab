package lualib

import lua "github.com/yuin/gopher-lua"

// gopher-lua has no read-only flag. A read-only table is therefore empty, and
// a metatable that scripts never see forwards reads to the real contents.

const readOnlyMessage = "Attempt to modify a readonly table"

// guardMark is element 1 of the metatable of every read-only table.
var guardMark = &lua.LUserData{Metatable: lua.LNil}

// Protect makes t read-only in place, but not the tables that it contains. Its
// metatable stays in effect for reads. Go code can still write to Contents(t).
func Protect(L *lua.LState, t *lua.LTable) {
	if IsReadOnly(t) {
		return
	}
	contents := *t
	if meta, ok := contents.Metatable.(*lua.LTable); ok {
		protectMetatable(L, meta)
	}
	*t = *readOnlyView(L, &contents)
}

// protectMetatable makes getmetatable return a read-only copy of meta. Protect
// would disable meta, because metamethods are looked up with raw access.
func protectMetatable(L *lua.LState, meta *lua.LTable) {
	if meta.RawGetString("__metatable") != lua.LNil {
		return
	}
	visible := L.CreateTable(0, 1)
	for k, v := meta.Next(lua.LNil); k != lua.LNil; k, v = meta.Next(k) {
		visible.RawSet(k, v)
	}
	meta.RawSetString("__metatable", readOnlyView(L, visible))
}

func readOnlyView(L *lua.LState, contents *lua.LTable) *lua.LTable {
	guard := L.CreateTable(2, 2)
	guard.RawSetInt(1, guardMark)
	guard.RawSetInt(2, contents)
	guard.RawSetString("__index", contents)
	guard.RawSetString("__newindex", L.NewFunction(refuseWrite))
	return &lua.LTable{Metatable: guard}
}

func refuseWrite(L *lua.LState) int {
	Errorf(L, readOnlyMessage)
	return 0
}

// Contents returns the table that holds the fields of t, which is t itself
// unless t is read-only. Use it before raw reads and iteration, and never give
// the result to a script.
func Contents(t *lua.LTable) *lua.LTable {
	if guard, ok := t.Metatable.(*lua.LTable); ok && guard.RawGetInt(1) == guardMark {
		return guard.RawGetInt(2).(*lua.LTable)
	}
	return t
}

// IsReadOnly reports whether t was passed to Protect.
func IsReadOnly(t *lua.LTable) bool { return Contents(t) != t }

// CheckWritable raises an error if t is read-only. Call it before a raw write
// to a table that came from a script.
func CheckWritable(L *lua.LState, t *lua.LTable) {
	if IsReadOnly(t) {
		raise(L, readOnlyMessage)
	}
}
