package json

import (
	"clusternode/internal/datatype/json/document"
	"clusternode/resp"
)

func arrAppend(r *call) {
	r.insert(r.args[3:], "json.arrappend", func(n int) int { return n })
}

func arrInsert(r *call) {
	index := r.integer(3, 0)
	r.insert(r.args[4:], "json.arrinsert", func(n int) int {
		if n == 0 && index < 0 && r.likeValkey() {
			r.doc.Unportable = true
			return 0
		}
		if index < -n || index > n {
			panic(failure("ERR index out of bounds"))
		}
		return fromEnd(index, n)
	})
}

// fromEnd resolves a negative index in an array of n elements.
func fromEnd(index, n int) int {
	if index < 0 {
		return max(index+n, 0)
	}
	return index
}

// insert adds values to arrays, at the index that position returns for the length of each.
func (r *call) insert(texts [][]byte, event string, position func(n int) int) {
	r.pathAt(2)
	values := make([]document.Value, 0, 4)
	size, depth := 0, 0
	for _, text := range texts {
		v, d := r.parse(text, nil)
		values, size, depth = append(values, v), size+len(v), max(depth, d)
	}
	r.replyCounts(r.update(document.Array, size, event, func(at *document.Location, old document.Value, res *result) (document.Value, bool) {
		if !r.fits(at, 1+depth) {
			panic(failure(errTooDeep))
		}
		n := r.doc.Len(old)
		res.n = n + len(values)
		r.text = r.text[:0]
		for _, v := range values {
			r.text = append(r.text, r.doc.Store(v)...)
		}
		return r.doc.Splice(old, position(n), 0, r.text), true
	}))
}

// parsePop parses the arguments of JSON.ARRPOP.
func (r *call) parsePop() (format replyFormat, index int) {
	at := 2
	if len(r.args) > 3 && isWord(r.args[2], "FORMAT") && r.likeRedis() {
		format, at = r.parseFormat(r.args[3], "STRINGS"), 4
	}
	if len(r.args) > 2 && isWord(r.args[2], "FORMAT") {
		r.doc.Unportable = true
	}
	r.ignoresAfter(at + 2)
	if r.pathAt(at); r.path.Legacy && format != asText {
		panic(failure("ERR Legacy paths are supported only with FORMAT STRINGS"))
	}
	if at+1 < len(r.args) && r.likeRedis() {
		if _, ok := resp.ParseInt(r.args[at+1]); !ok { // Redis takes the default
			r.doc.Unportable = true
			return format, -1
		}
	}
	return format, r.integer(at+1, -1)
}

func arrPop(r *call) {
	format, index := r.parsePop()
	results := r.update(document.Array, 0, "json.arrpop", func(_ *document.Location, old document.Value, res *result) (document.Value, bool) {
		n := r.doc.Len(old)
		if n == 0 {
			return old, false
		}
		v, i := r.doc.Element(old, min(fromEnd(index, n), n-1))
		if format == asText {
			res.data = r.doc.AppendJSON(nil, v)
		} else {
			res.data = r.expanded(v, format)
		}
		return r.doc.RemoveRange(old, i, 1), true
	})
	if !r.path.Legacy {
		r.w.Array(len(results))
	}
	for _, res := range results {
		switch {
		case res.data == nil:
			r.w.Null()
		case format == asText:
			r.w.Bulk(res.data)
		default:
			r.w.Raw(res.data)
		}
	}
}

func arrTrim(r *call) {
	r.pathAt(2)
	start, stop := r.integer(3, 0), r.integer(4, 0)
	r.replyCounts(r.update(document.Array, 0, "json.arrtrim", func(_ *document.Location, old document.Value, res *result) (document.Value, bool) {
		n := r.doc.Len(old)
		from, to := fromEnd(start, n), min(fromEnd(stop, n)+1, n)
		if r.likeValkey() && (start < 0 || stop < 0) { // Valkey does not count from the end
			from, to, r.doc.Unportable = max(start, 0), min(stop+1, n), true
		}
		if from >= to {
			from, to = 0, 0
		}
		res.n = to - from
		return r.doc.RemoveRange(r.doc.RemoveRange(old, to, n-to), 0, from), true
	}))
}

var notAnArray = wrongType(document.Array)

func arrIndex(r *call) {
	r.atMost(6)
	r.pathAt(2)
	want, _ := r.parse(r.args[3], nil)
	start, stop := r.integer(4, 0), r.integer(5, 0)
	if !r.open() {
		panic(failure(errNoPath))
	}
	r.replyEach(document.Array, notAnArray, func(array document.Value) {
		n := r.doc.Len(array)
		i, end, found := min(fromEnd(start, n), max(n-1, 0)), n, -1
		if stop != 0 {
			end = fromEnd(stop, n)
		}
		r.doc.EachElement(array, i, func(v document.Value) bool {
			if i < end && r.doc.Equal(v, want, true) {
				found = i
			}
			i++
			return found < 0 && i < end
		})
		r.w.Int(int64(found))
	})
}
