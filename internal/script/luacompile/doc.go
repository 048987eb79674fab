// Package luacompile turns Lua 5.1 source into bytecode for gopher-lua.
//
// Compile works in four steps:
//
//   - lexer.go and parser.go build gopher-lua's syntax tree. Unlike its parser,
//     they accept exactly Lua 5.1, report Lua's messages and bound the nesting.
//   - repair_stmt.go and repair_expr.go replace the constructs that gopher-lua
//     compiles or runs incorrectly. Some become calls of a Runtime function.
//   - lua.Compile generates the bytecode.
//   - link.go inserts constants and records variable names for error messages.
//
// The result is immutable, so any number of Lua states can share it.
package luacompile
