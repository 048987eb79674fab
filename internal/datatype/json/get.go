package json

import (
	"clusternode/internal/datatype"
	"clusternode/internal/datatype/json/document"
	"clusternode/internal/datatype/json/jsonpath"
)

// bulkText writes one bulk string of JSON text. A long text goes to the reply in pieces, so that the limits on
// the client's output apply while it grows.
type bulkText struct {
	document.Printer
	r       *call
	start   int // of the text in the reply
	dropped int // the reply's count at the start
}

func (r *call) beginText() *bulkText {
	t := &r.bulk
	if t.r == nil {
		t.r, t.Flush = r, t.flush
	}
	t.Printer = document.Printer{Buf: r.text[:0], Flush: t.Flush}
	t.start, t.dropped = len(r.w.Buf), r.w.Dropped
	return t
}

func (t *bulkText) flush(text []byte) bool {
	t.r.spendReply(len(text))
	t.r.w.Raw(text)
	return t.r.w.Dropped == t.dropped
}

func (t *bulkText) end() {
	r := t.r
	r.text = t.Buf
	if len(r.w.Buf) == t.start {
		r.replyString(t.Buf)
	} else if t.flush(t.Buf) {
		r.w.WrapText(t.start, false)
	}
}

// matches writes an array of the matches, or only the first.
func (t *bulkText) matches(matches []jsonpath.Match, onlyFirst bool) {
	if onlyFirst {
		t.Value(t.r.doc, matches[0].Value)
		return
	}
	t.Open('[')
	for i, m := range matches {
		if !t.Item(i) || !t.Value(t.r.doc, m.Value) {
			break
		}
	}
	t.Close(']', len(matches))
}

func get(r *call) {
	t := r.beginText()
	paths := make([][]byte, 0, 4)
	format := asText
	for i := 2; i < len(r.args); i++ {
		var option *[]byte
		switch arg := r.args[i]; {
		case isWord(arg, "INDENT"):
			option = &t.Indent
		case isWord(arg, "NEWLINE"):
			option = &t.Newline
		case isWord(arg, "SPACE"):
			option = &t.Space
		case isWord(arg, "FORMAT"):
			if i++; i == len(r.args) {
				r.wrongArity()
			}
			format = r.parseFormat(r.args[i], "STRING")
			continue
		case isWord(arg, "NOESCAPE"): // asks for what is always done: text outside ASCII is not escaped
			continue
		default:
			r.doc.Spend(1)
			paths = append(paths, arg)
			continue
		}
		if i++; i == len(r.args) {
			r.wrongArity()
		}
		*option = r.args[i]
	}
	if len(paths) == 0 {
		paths = append(paths, legacyRoot)
	}
	legacy := true
	for _, path := range paths {
		r.setPath(path)
		legacy = legacy && r.path.Legacy
	}
	if !r.open() {
		r.w.Null()
		return
	}
	if format != asText {
		r.getExpanded(paths, format)
		return
	}
	t.start = len(r.w.Buf)
	if len(paths) == 1 {
		t.path(legacy)
	} else {
		t.paths(paths, legacy)
	}
	t.end()
}

// path writes the matches of the call's path.
func (t *bulkText) path(legacy bool) {
	matches := t.r.find()
	if legacy && len(matches) == 0 {
		panic(failure(errNoPath))
	}
	t.matches(matches, legacy)
}

// paths writes an object with a member for each path.
func (t *bulkText) paths(paths [][]byte, legacy bool) {
	seen := map[string]bool{}
	t.Open('{')
	for _, path := range paths {
		if !seen[string(path)] && t.Item(len(seen)) && t.Name(path) {
			seen[string(path)] = true
			t.r.setPath(path)
			t.path(legacy)
		}
	}
	t.Close('}', len(seen))
}

func mget(r *call) {
	r.pathAt(len(r.args) - 1)
	r.w.Array(len(r.c.Keys))
	for i := range r.c.Keys {
		k := &r.c.Keys[i]
		r.grant(1)
		r.doc.Spend(16)
		var matches []jsonpath.Match
		// ReadValue would reply an error for a key of another type.
		var v datatype.Value
		var exists bool
		if r.mode == trial {
			v, exists = peek(k)
		} else {
			v, exists = k.Part.ValueOf(r.c.Read(k), Type)
		}
		if exists {
			r.doc.Open(v)
			r.grantFor(r.doc)
			matches = r.find()
		}
		if !exists || r.path.Legacy && len(matches) == 0 {
			r.w.Null()
			continue
		}
		t := r.beginText()
		t.matches(matches, r.path.Legacy)
		t.end()
	}
}
