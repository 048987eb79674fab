package json

import (
	"slices"

	"clusternode/internal/datatype/json/document"
	"clusternode/resp"
)

// replyFormat is the FORMAT option of JSON.GET and JSON.ARRPOP.
type replyFormat int

const (
	asText        replyFormat = iota
	expandScalars             // EXPAND1: strings and containers stay JSON text
	expandAll                 // EXPAND
)

// parseFormat parses a reply format. textWord is the command's name for asText.
func (r *call) parseFormat(arg []byte, textWord string) replyFormat {
	if r.w.Proto < 3 && !r.replays {
		panic(failure("ERR FORMAT argument is not supported on RESP2"))
	}
	format := slices.IndexFunc([]string{textWord, "EXPAND1", "EXPAND"}, func(word string) bool { return isWord(arg, word) })
	if format < 0 {
		panic(failure("ERR wrong reply format"))
	}
	return replyFormat(format)
}

// checkInputFormat checks the FORMAT option of JSON.SET and JSON.MERGE.
func (r *call) checkInputFormat(arg []byte) {
	r.doc.Unportable = true
	switch {
	case isWord(arg, "BSON"):
		panic(failure("ERR FORMAT BSON is not supported; send the value as JSON"))
	case !isWord(arg, "JSON") && !isWord(arg, "STRING"):
		panic(failure("ERR wrong format"))
	}
}

// replyExpanded replies a value with the types of RESP3.
func (r *call) replyExpanded(v document.Value, format replyFormat) {
	r.spendReply(framing)
	switch kind := v.Kind(); {
	case kind == document.Boolean:
		r.w.Bool(slices.Equal(v, document.True))
	case kind == document.Null, v.IsNumber(), kind == document.String && format == expandAll:
		r.replyNested(v)
	case format == expandScalars:
		r.replyString(r.doc.AppendJSON(nil, v))
	case kind == document.Array:
		r.w.Array(r.doc.Len(v))
		r.doc.EachElement(v, 0, func(e document.Value) bool {
			r.replyExpanded(e, format)
			return true
		})
	default:
		r.w.Map(r.doc.Len(v))
		r.doc.EachMember(v, func(name []byte, m document.Value) bool {
			r.replyString(name)
			r.replyExpanded(m, format)
			return true
		})
	}
}

// expanded returns what replyExpanded would reply.
func (r *call) expanded(v document.Value, format replyFormat) []byte {
	defer func(w *resp.Writer) { r.w = w }(r.w)
	r.w = &resp.Writer{Proto: r.w.Proto}
	r.replyExpanded(v, format)
	return r.w.Buf
}

// getExpanded replies an array of matches for each path.
func (r *call) getExpanded(paths [][]byte, format replyFormat) {
	r.w.Array(len(paths))
	for _, path := range paths {
		r.setPath(path)
		matches := r.find()
		r.w.Array(len(matches))
		for _, m := range matches {
			r.replyExpanded(m.Value, format)
		}
	}
}
