package errtext

import (
	"fmt"
	"strings"
)

// UnsupportedType explains the "unknown command" reply to a command that writes an array or a vector
// set of Redis 8. It returns a suffix for a message about that reply, or "" for any other reply.
func UnsupportedType(reply string) string {
	rest, ok := strings.CutPrefix(strings.TrimPrefix(reply, "ERR "), "unknown command '")
	if !ok {
		return ""
	}
	name, args, _ := strings.Cut(rest, "', with args beginning with: '")
	key, _, _ := strings.Cut(args, "' ")
	if typ := TypeWrittenBy(name); typ != "" {
		return fmt.Sprintf(": key %q has the unsupported type '%s'", key, typ)
	}
	return ""
}

// TypeWrittenBy returns the unsupported type of Redis 8 that a command writes, or "". The caller must
// check whether that type is registered in package datatype.
func TypeWrittenBy(command string) string {
	switch strings.ToLower(command) {
	case "vadd", "vrem", "vsetattr":
		return "vectorset"
	case "arset", "armset", "arinsert", "arring", "arseek", "ardel", "ardelrange":
		return "array"
	}
	return ""
}
