// Package script runs Lua scripts and functions as Redis 7.2 does.
//
// A Cache compiles the scripts of EVAL, and LoadLibrary those of FUNCTION LOAD.
// Both return a Program, which reaches the server only through a Host. The
// package knows nothing about keys, locks or replication, and its API exposes
// nothing of the interpreter.
//
// Each call takes a vm from a pool. That is safe because a vm keeps no value of
// a script, and the globals are read-only (sandbox.go). A library owns only its
// closures, whose local variables persist, and their memory account.
//
// Package lua is the virtual machine, luacompile compiles, and lualib and
// luacodec provide the libraries. luaflow finds the commands that code can call.
// api.go has the table "redis".
package script
