package script

import (
	"fmt"
	"strings"

	"clusternode/internal/script/lua"
	"clusternode/internal/script/luanum"
	"clusternode/resp"
)

// replyWriter converts the result of a script to a reply. It calls no metamethods.
type replyWriter struct {
	limit int // bytes
	L     *lua.State
	w     *resp.Writer
	proto int // the version that the script has chosen
	// The length of w and its Dropped count before the reply.
	start, dropped int
}

func (r *replyWriter) value(v lua.Value, depth int) {
	w := r.w
	if w.Dropped != r.dropped { // the client will not get it
		return
	}
	r.L.Work(8)
	if depth >= maxReplyDepth {
		w.Error("ERR reached lua stack limit")
		return
	}
	switch v.Type() {
	case lua.TypeString:
		r.L.WorkOn(v)
		w.BulkString(v.String())
	case lua.TypeNumber:
		f, _ := v.Number()
		w.Int(luanum.ToInt64(f))
	case lua.TypeBoolean:
		switch {
		case r.proto == 3:
			w.Bool(v.IsTrue())
		case v.IsTrue():
			w.Int(1)
		default:
			w.Null()
		}
	case lua.TypeTable:
		if t := v.Table(); t.IsList() || !r.tagged(t, depth) {
			r.array(t, depth)
		}
	default:
		w.Null()
	}
	// Tables that share their elements can expand to a reply of any size.
	if len(w.Buf)-r.start > r.limit {
		raiseReply(r.L, fmt.Sprintf("ERR Script reply exceeds the limit of %d MB", r.limit>>20))
	}
}

func (r *replyWriter) array(t *lua.Table, depth int) {
	n := 0
	for !t.GetInt(n + 1).IsNil() {
		r.L.Work(1)
		n++
	}
	r.w.Array(n)
	for i := range n {
		r.value(t.GetInt(i+1), depth+1)
	}
}

var newlinesToSpaces = strings.NewReplacer("\r", " ", "\n", " ")

// text returns a field of t if it is a string.
func (r *replyWriter) text(t *lua.Table, key lua.Value) (string, bool) {
	v := t.Get(key)
	r.L.WorkOn(v)
	return v.Text()
}

// tagged writes t if it has a field that selects a reply type.
func (r *replyWriter) tagged(t *lua.Table, depth int) bool {
	w := r.w
	if text, ok := r.text(t, keyErr); ok {
		w.Error(strings.TrimRight(untilNUL(text), "\r\n"))
	} else if text, ok := r.text(t, keyOK); ok {
		w.SimpleString(untilNUL(text))
	} else if f, ok := t.Get(keyDouble).Number(); ok {
		w.Double(f)
	} else if text, ok := r.text(t, keyBigNumber); ok {
		if digits := newlinesToSpaces.Replace(text); w.Proto < 3 {
			w.BulkString(digits)
		} else {
			w.Raw(fmt.Appendf(nil, "(%s\r\n", digits))
		}
	} else if format, text, ok := r.verbatimFields(t); ok {
		w.Verbatim(format, text)
	} else if entries := t.Get(keyMap).Table(); entries != nil {
		r.entries(entries, true, depth)
	} else if entries := t.Get(keySet).Table(); entries != nil {
		r.entries(entries, false, depth)
	} else {
		return false
	}
	return true
}

func (r *replyWriter) verbatimFields(t *lua.Table) (format, text string, ok bool) {
	fields := t.Get(keyVerbatim).Table()
	if fields == nil {
		return "", "", false
	}
	format, hasFormat := r.text(fields, keyFormat)
	text, hasText := r.text(fields, keyString)
	padded := untilNUL(format[:min(len(format), 3)]) + "   "
	return padded[:3], text, hasFormat && hasText
}

// entries writes t as a map, or its keys as a set.
func (r *replyWriter) entries(t *lua.Table, withValues bool, depth int) {
	n := 0
	for range t.All(r.L) {
		n++
	}
	if withValues {
		r.w.Map(n)
	} else {
		r.w.Set(n)
	}
	// A level takes three slots of the stack whose size limits the depth in Redis.
	for key, value, next := t.Entry(r.L, 0); !key.IsNil(); key, value, next = t.Entry(r.L, next) {
		r.value(key, depth+3)
		if withValues {
			r.value(value, depth+3)
		}
	}
}
