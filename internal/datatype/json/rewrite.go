package json

import (
	"strconv"

	"clusternode/internal/datatype"
	"clusternode/internal/datatype/json/document"
)

// rewriteBatch is the length of text above which a container is recreated by several commands.
const rewriteBatch = 256 << 10

type rewriter struct {
	w   datatype.CommandWriter
	key []byte
	doc *document.Doc
}

func rewrite(w datatype.CommandWriter, key []byte, v datatype.Value) {
	r := rewriter{w, key, document.Read(v)}
	r.set([]byte("$"), r.doc.Root)
}

func (r *rewriter) command(name string, path []byte, values ...[]byte) {
	r.w.Command(name, 2+len(values))
	r.w.Arg(r.key)
	r.w.Arg(path)
	for _, v := range values {
		r.w.Arg(v)
	}
}

// shortText returns the text of a value, or nil if it is a container that is too long for one command.
func (r *rewriter) shortText(v document.Value) (text []byte) {
	container := v.Kind() == document.Array || v.Kind() == document.Object
	p := document.Printer{Flush: func(piece []byte) bool {
		text = append(text, piece...)
		return !container || len(text) <= rewriteBatch
	}}
	if !p.Value(r.doc, v) {
		return nil
	}
	return append(text, p.Buf...)
}

func (r *rewriter) set(path []byte, v document.Value) {
	switch text := r.shortText(v); {
	case text != nil:
		r.command("JSON.SET", path, text)
	case v.Kind() == document.Array:
		r.command("JSON.SET", path, []byte("[]"))
		r.elements(path, v)
	default:
		// JSON.MERGE could add many members at once, but would drop nulls.
		r.command("JSON.SET", path, []byte("{}"))
		r.doc.EachMember(v, func(name []byte, m document.Value) bool {
			r.set(appendName(path, name), m)
			return true
		})
	}
}

func (r *rewriter) elements(path []byte, array document.Value) {
	var batch [][]byte
	size, index := 0, 0
	flush := func() {
		if len(batch) > 0 {
			r.command("JSON.ARRAPPEND", path, batch...)
		}
		batch, size = batch[:0], 0
	}
	r.doc.EachElement(array, 0, func(v document.Value) bool {
		if text := r.shortText(v); text == nil {
			batch = append(batch, []byte("null"))
			flush()
			r.set(append(strconv.AppendInt(append(path, '['), int64(index), 10), ']'), v)
		} else if batch, size = append(batch, text), size+len(text); size > rewriteBatch || len(batch) == 1024 {
			flush()
		}
		index++
		return true
	})
	flush()
}
