package lualib

import lua "github.com/yuin/gopher-lua"

// Env connects the library of one Lua state to the script that runs on it.
// Both functions must be set.
type Env struct {
	// Poll is called regularly during slow work. It raises an error to abort.
	Poll func()
	// Reserve is called before a large allocation. It raises an error if an
	// allocation of that size is too much.
	Reserve func(bytes int)
}

// Open installs the library in the globals of L. Its tables stay writable until
// the caller passes them to Protect. The string metatable is already read-only.
func Open(L *lua.LState, env *Env) {
}
