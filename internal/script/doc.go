// Package script runs Lua scripts and functions as Redis 7.2 does.
//
// A Cache compiles the scripts of EVAL, and LoadLibrary those of FUNCTION LOAD.
// Both return a Program, which reaches the server only through a Host. The
// package knows nothing about keys, locks or replication, and its API exposes
// nothing of the interpreter, gopher-lua.
//
// A vm is one sandboxed Lua state. EVAL takes one from a pool, which is safe
// because everything that outlives a call is read-only (sandbox.go). A library
// owns one, because its local variables persist. A vm has several threads: each
// pcall and each coroutine runs on its own (thread.go).
//
// limits.go interrupts scripts and bounds their stack and memory. Package
// luacompile compiles, and lualib and luacodec provide the libraries.
package script
