// Package scripting is the family of the commands for Lua scripts and functions: EVAL, FCALL, SCRIPT and FUNCTION.
// commands.go has the table rows and the help texts, and docs.go the entries of COMMAND DOCS.
//
// The rows have no handlers. Package server runs scripts with internal/script, and supplies the handlers by name
// when it builds the table.
package scripting
