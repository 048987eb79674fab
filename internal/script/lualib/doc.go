// Package lualib is the Lua 5.1 standard library as Redis 7.2 offers it to
// scripts. It replaces the library of gopher-lua, which differs in results and
// error messages and cannot be interrupted.
//
// Open installs string, table, math, os.clock and the basic functions that do
// not affect control flow or environments. The exported helpers give other
// libraries the same number conversions, argument checks and table access.
//
// Importing this package sets the process-wide lua.MaxArrayIndex. Use Len,
// GetInt and SetInt instead of the methods of lua.LTable, some of which ignore
// elements beyond that index.
package lualib
