// Package luaflow finds the commands that compiled Lua code can call, without running it. The server uses them to
// prove that a script needs only the lock of its declared slot.
//
// It follows the table "redis", its functions call and pcall, KEYS and string constants through registers and
// upvalues, until nothing changes. A value escapes when it goes anywhere else, as into a table or a function. If the
// means to call a command escape, nothing is known. If KEYS escapes, it may have been changed.
//
// Start at calls.go. instruction.go has the rule for each instruction. A new global or library function that leads to
// the global variables needs a case in its method global.
package luaflow
