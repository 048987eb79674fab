package script

import (
	"bytes"
	"fmt"
	"strconv"

	"clusternode/internal/script/lualib"

	lua "github.com/yuin/gopher-lua"
)

// replyReader converts the reply of a command to a Lua value. The server wrote
// the reply, so it is well formed.
type replyReader struct {
	*vm
	rest []byte
}

func (r *replyReader) value() lua.LValue {
	r.step()
	end := bytes.IndexByte(r.rest, '\r')
	kind, line := r.rest[0], r.rest[1:end]
	r.rest = r.rest[end+2:]
	switch kind {
	case ':':
		return r.newNumber(float64(parseInteger(line)))
	case '$':
		if line[0] == '-' {
			return lua.LFalse
		}
		return r.newString(r.payload(line))
	case '*':
		if line[0] == '-' {
			return lua.LFalse
		}
		return r.array(int(parseInteger(line)))
	case '+':
		return r.tableWith("ok", r.newString(line))
	case '-':
		t := r.tableWith("ignore_error_stats_update", lua.LTrue)
		t.RawSetString("err", r.errorTable(string(line)).RawGetString("err"))
		return t
	case '_':
		return lua.LNil
	case '#':
		return lua.LBool(line[0] == 't')
	case ',':
		f, _ := lualib.ParseNumber(string(line))
		return r.tableWith("double", lua.LNumber(f))
	case '(':
		return r.tableWith("big_number", r.newString(line))
	case '=':
		format, text, _ := bytes.Cut(r.payload(line), []byte(":"))
		t := r.tableWith("string", r.newString(text))
		t.RawSetString("format", r.newString(format))
		return r.tableWith("verbatim_string", t)
	case '%':
		return r.tableWith("map", r.entries(int(parseInteger(line)), true))
	case '~':
		return r.tableWith("set", r.entries(int(parseInteger(line)), false))
	case '|': // scripts do not see attributes
		r.entries(int(parseInteger(line)), true)
		return r.value()
	}
	r.raiseReply(fmt.Sprintf("ERR Unexpected reply type %q from a command", kind))
	return nil
}

func parseInteger(text []byte) int64 {
	if len(text) == 1 {
		return int64(text[0] - '0')
	}
	n, _ := strconv.ParseInt(string(text), 10, 64)
	return n
}

// payload consumes the bytes of a string with the given length line.
func (r *replyReader) payload(length []byte) []byte {
	n := int(parseInteger(length))
	r.reserve(n)
	payload := r.rest[:n]
	r.rest = r.rest[n+2:]
	return payload
}

func (r *replyReader) array(n int) *lua.LTable {
	r.reserve(n * slotSize)
	t := r.createTable(min(n, lualib.MaxArrayIndex), 0)
	for i := range n {
		lualib.SetInt(t, i+1, r.value())
	}
	return t
}

// entries reads a map, or a set, whose members get the value true.
func (r *replyReader) entries(n int, withValues bool) *lua.LTable {
	r.reserve(n * valueSize)
	t := r.root.CreateTable(0, n)
	for range n {
		var key, value lua.LValue = r.value(), lua.LTrue
		if withValues {
			value = r.value()
		}
		r.current.RawSet(t, key, value)
	}
	return t
}
