// Package command has aliases for the command table and the handlers. It has no logic: its
// types are aliases, and its functions call those of the packages under internal/command. internal/command/core
// documents the types and the rules for handlers.
//
// Programs outside this module import this package. Code inside the module imports the internal packages, and new
// commands go there.
package command
