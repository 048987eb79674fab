package json

import "clusternode/internal/datatype/json/document"

// replyEach calls reply with each match of a kind, and replies null for the others. For a legacy path it takes
// the first match, which must have that kind, or else the error is mismatch.
func (r *call) replyEach(kind document.Kind, mismatch failure, reply func(document.Value)) {
	matches := r.find()
	if r.path.Legacy {
		if len(matches) == 0 {
			panic(failure(errNoPath))
		}
		if matches[0].Value.Kind() != kind {
			panic(mismatch)
		}
		reply(matches[0].Value)
		return
	}
	r.w.Array(len(matches))
	for _, m := range matches {
		if m.Value.Kind() == kind {
			reply(m.Value)
		} else {
			r.w.Null()
		}
	}
}

// inspection describes a command whose arguments are a key and an optional path. The errors are those of Redis.
type inspection struct {
	kind            document.Kind
	noKey, mismatch failure
}

var (
	ofString = inspection{document.String, errNoKey, wrongType(document.String)}
	ofArray  = inspection{document.Array, errNoKey, noPathTo(document.Array)}
	ofObject = inspection{document.Object, noPathTo(document.Object), wrongType(document.Object)}
	ofNames  = inspection{document.Object, errNoKey, noPathTo(document.Object)}
)

// inspect runs such a command. With a legacy path, a missing key gives null, and so does a missing object.
func (r *call) inspect(in inspection, reply func(document.Value)) {
	r.atMost(3)
	r.pathAt(2)
	switch exists := r.open(); {
	case !exists && !r.path.Legacy:
		panic(in.noKey)
	case !exists, r.path.Legacy && in.kind == document.Object && len(r.find()) == 0:
		r.w.Null()
	default:
		r.replyEach(in.kind, in.mismatch, reply)
	}
}

func length(in inspection) func(*call) {
	return func(r *call) {
		r.inspect(in, func(v document.Value) { r.w.Int(int64(r.doc.Len(v))) })
	}
}

func objKeys(r *call) {
	r.inspect(ofNames, func(object document.Value) {
		r.w.Array(r.doc.Len(object))
		r.doc.EachMember(object, func(name []byte, _ document.Value) bool {
			r.replyString(name)
			return true
		})
	})
}

// framing is about what RESP adds to a value, in bytes.
const framing = 8

func (r *call) replyString(s []byte) {
	r.spendReply(len(s) + framing)
	r.w.Bulk(s)
}

// replyAll calls reply with each match, or for a legacy path with the first.
func (r *call) replyAll(reply func(document.Value)) {
	matches := r.find()
	switch {
	case !r.path.Legacy:
		r.w.Array(len(matches))
	case len(matches) == 0:
		panic(failure(errNoPath))
	default:
		matches = matches[:1]
	}
	for _, m := range matches {
		reply(m.Value)
	}
}

func typeOf(r *call) {
	r.atMost(3)
	r.pathAt(2)
	exists := r.open()
	if r.w.Proto >= 3 {
		r.w.Array(1)
	}
	if !exists || r.path.Legacy && len(r.find()) == 0 {
		r.w.Null()
		return
	}
	r.replyAll(func(v document.Value) { r.w.BulkString(v.Kind().String()) })
}

func memory(r *call) {
	r.atMost(4)
	r.pathAt(3)
	switch {
	case r.open():
		r.replyAll(func(v document.Value) { r.w.Int(int64(r.doc.Bytes(v))) })
	case r.path.Legacy:
		r.w.Int(0)
	default:
		r.w.Array(0)
	}
}

func asRESP(r *call) {
	r.atMost(3)
	r.pathAt(2)
	if r.open() {
		r.replyAll(r.replyNested)
	} else {
		r.w.Null()
	}
}

func (r *call) replyNested(v document.Value) {
	r.spendReply(framing)
	switch v.Kind() {
	case document.Null:
		r.w.Null()
	case document.Boolean:
		r.w.SimpleString(string(v.Content()))
	case document.String:
		r.replyString(r.doc.Text(v))
	case document.Array:
		r.w.Array(1 + r.doc.Len(v))
		r.w.SimpleString("[")
		r.doc.EachElement(v, 0, func(e document.Value) bool {
			r.replyNested(e)
			return true
		})
	case document.Object:
		r.w.Array(1 + 2*r.doc.Len(v))
		r.w.SimpleString("{")
		r.doc.EachMember(v, func(name []byte, m document.Value) bool {
			r.replyString(name)
			r.replyNested(m)
			return true
		})
	default:
		r.replyNumber(v)
	}
}
