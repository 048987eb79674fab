package script

import (
	"fmt"
	"strings"

	"clusternode/internal/script/lualib"

	lua "github.com/yuin/gopher-lua"
)

// writeValue appends a result of the script to v.reply. It calls no metamethods.
func (v *vm) writeValue(value lua.LValue, depth int) {
	w := v.reply
	if w.Dropped != v.replyDropped { // the client will not get it
		return
	}
	v.step()
	if depth >= maxReplyDepth {
		w.Error("ERR reached lua stack limit")
		return
	}
	switch value := value.(type) {
	case lua.LString:
		w.BulkString(string(value))
	case lua.LNumber:
		w.Int(lualib.ToInt64(float64(value)))
	case lua.LBool:
		switch {
		case v.proto == 3:
			w.Bool(bool(value))
		case bool(value):
			w.Int(1)
		default:
			w.Null()
		}
	case *lua.LTable:
		if t := lualib.Contents(value); !v.writeTagged(t, depth) {
			v.writeArray(t, depth)
		}
	default:
		w.Null()
	}
	// Tables that share their elements can expand to a reply of any size.
	if len(w.Buf)-v.replyAt > maxAllocation() {
		v.raiseReply(fmt.Sprintf("ERR Script reply exceeds the limit of %d MB", maxAllocation()>>20))
	}
}

func (v *vm) writeArray(t *lua.LTable, depth int) {
	n := 0
	for lualib.GetInt(t, n+1) != lua.LNil {
		v.step()
		n++
	}
	v.reply.Array(n)
	for i := range n {
		v.writeValue(lualib.GetInt(t, i+1), depth+1)
	}
}

var newlinesToSpaces = strings.NewReplacer("\r", " ", "\n", " ")

// writeTagged writes t if it has a field that selects a reply type.
func (v *vm) writeTagged(t *lua.LTable, depth int) bool {
	w := v.reply
	if text, ok := t.RawGetString("err").(lua.LString); ok {
		w.Error(strings.TrimRight(untilNUL(string(text)), "\r\n"))
	} else if text, ok := t.RawGetString("ok").(lua.LString); ok {
		w.SimpleString(untilNUL(string(text)))
	} else if f, ok := t.RawGetString("double").(lua.LNumber); ok {
		w.Double(float64(f))
	} else if text, ok := t.RawGetString("big_number").(lua.LString); ok {
		if digits := newlinesToSpaces.Replace(string(text)); w.Proto < 3 {
			w.BulkString(digits)
		} else {
			w.Raw(fmt.Appendf(nil, "(%s\r\n", digits))
		}
	} else if format, text, ok := verbatimFields(t); ok {
		w.Verbatim(format, text)
	} else if entries, ok := t.RawGetString("map").(*lua.LTable); ok {
		v.writeEntries(lualib.Contents(entries), true, depth)
	} else if entries, ok := t.RawGetString("set").(*lua.LTable); ok {
		v.writeEntries(lualib.Contents(entries), false, depth)
	} else {
		return false
	}
	return true
}

func verbatimFields(t *lua.LTable) (format, text string, ok bool) {
	fields, ok := t.RawGetString("verbatim_string").(*lua.LTable)
	if !ok {
		return "", "", false
	}
	f, hasFormat := fields.RawGetString("format").(lua.LString)
	s, hasText := fields.RawGetString("string").(lua.LString)
	padded := untilNUL(string(f[:min(len(f), 3)])) + "   "
	return padded[:3], string(s), hasFormat && hasText
}

// writeEntries writes t as a map, or its keys as a set.
func (v *vm) writeEntries(t *lua.LTable, withValues bool, depth int) {
	n := 0
	for key, _ := v.stdlib.Next(t, lua.LNil); key != lua.LNil; key, _ = v.stdlib.Next(t, key) {
		v.step()
		n++
	}
	if withValues {
		v.reply.Map(n)
	} else {
		v.reply.Set(n)
	}
	// A level takes three slots of the stack whose size limits the depth in Redis.
	for key, value := v.stdlib.Next(t, lua.LNil); key != lua.LNil; key, value = v.stdlib.Next(t, key) {
		v.writeValue(key, depth+3)
		if withValues {
			v.writeValue(value, depth+3)
		}
	}
}
