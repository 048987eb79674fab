package json

import (
	"slices"

	"clusternode/internal/datatype/json/dialect"
	"clusternode/internal/datatype/json/document"
	"clusternode/internal/datatype/json/jsonpath"
)

func del(r *call) {
	r.ignoresAfter(3)
	r.pathAt(2)
	if !r.open() {
		r.w.Int(0)
		return
	}
	if r.path.IsRoot() {
		r.removeKey()
		r.w.Int(1)
		return
	}
	matches := r.deleteAll(r.find())
	switch {
	case len(matches) == 0:
	case r.doc.Len(r.doc.Root) > 0:
		r.save("json.del")
	case r.likeRedis():
		r.doc.Unportable = true
		r.removeKey()
	default:
		r.doc.Unportable = true
		r.change.replaceByRoot()
		r.save("json.del")
	}
	r.w.Int(int64(len(matches)))
}

// deleteAll returns the matches that it has deleted.
func (r *call) deleteAll(matches []jsonpath.Match) []jsonpath.Match {
	remove := func(_ int, old document.Value) document.Value {
		r.doc.Free(old)
		return nil
	}
	if r.doc.Dialect == dialect.Redis && len(matches) > 1 {
		// Redis deletes a repeated index again, which removes the next element.
		if kept := r.distinct(slices.Clone(matches)); len(kept) < len(matches) {
			slices.SortFunc(matches, func(a, b jsonpath.Match) int { return compareLocations(b.At, a.At) })
			r.editInOrder(matches, 0, remove)
			r.change.replaceByRoot()
			return kept
		}
	}
	matches = r.distinct(matches)
	r.edit(matches, 0, remove)
	r.change.deleted = true
	return matches
}

func (r *call) removeKey() {
	if r.mode == trial {
		return
	}
	k := &r.c.Keys[0]
	k.Part.Remove(k.Hash, k.Bytes)
	if r.doc.Unportable {
		r.c.Rewrite(delKeyWord, k.Bytes)
	}
	r.changed(k, "json.del")
}

func clearValues(r *call) {
	r.atMost(3)
	r.pathAt(2)
	r.mustOpen()
	n := 0
	r.edit(r.distinct(r.find()), 0, func(_ int, old document.Value) document.Value {
		cleared := old
		switch {
		case old.Kind() == document.Array:
			cleared = document.EmptyArray
		case old.Kind() == document.Object:
			cleared = document.EmptyObject
		case old.IsNumber():
			r.doc.Unportable = true // Redis fails on an element of a packed array
			if r.likeValkey() && !old.IsInt64() {
				cleared = document.AppendFloat(nil, 0, 64)
			} else if old.Float() != 0 {
				cleared = document.Zero
			}
		case old.Kind() == document.Boolean && r.likeValkey():
			cleared, r.doc.Unportable = document.False, true
		case old.Kind() == document.String && r.likeValkey():
			cleared, r.doc.Unportable = document.Append(nil, document.String, nil), true
		}
		if !slices.Equal(cleared, old) {
			r.doc.Free(old)
			n++
		}
		return cleared
	})
	if n > 0 {
		r.save("json.clear")
	}
	r.w.Int(int64(n))
}

func toggle(r *call) {
	r.doc.Unportable = len(r.args) == 2 // Redis requires the path
	r.atMost(3)
	r.pathAt(2)
	results := r.update(document.Boolean, 0, "json.toggle", func(_ *document.Location, old document.Value, res *result) (document.Value, bool) {
		v := document.False
		if slices.Equal(old, document.False) {
			v, res.n = document.True, 1
		}
		res.data = v.Content()
		return v, true
	})
	if r.path.Legacy {
		r.w.Bulk(results[0].data)
	} else {
		r.replyCounts(results)
	}
}

func strAppend(r *call) {
	r.ignoresAfter(4)
	if len(r.args) == 4 {
		r.pathAt(2)
	} else {
		r.setPath(legacyRoot)
	}
	suffix, _ := r.parse(r.args[len(r.args)-1], nil)
	r.replyCounts(r.update(document.String, len(suffix), "json.strappend", func(_ *document.Location, old document.Value, res *result) (document.Value, bool) {
		if suffix.Kind() != document.String {
			panic(wrongType(document.String))
		}
		res.n = r.doc.Len(old) + len(suffix.Content())
		if r.mode == limited && int64(res.n) > r.c.Env.Settings.MaxBulk.Load() {
			panic(failure("ERR string exceeds maximum allowed size (proto-max-bulk-len)"))
		}
		return r.doc.AppendText(old, suffix.Content()), true
	}))
}

func wrongType(want document.Kind) failure {
	return failure("WRONGTYPE wrong type of path value - expected " + want.String())
}

func arithmetic(op document.Operator, event string) func(*call) {
	return func(r *call) {
		r.pathAt(2)
		if r.w.Proto >= 3 {
			r.path.Legacy = false
		}
		operand, _ := r.parse(r.args[3], nil)
		r.replyNumbers(r.update(document.Float, 0, event, func(at *document.Location, old document.Value, res *result) (document.Value, bool) {
			res.data = r.calculate(op, at, old, operand)
			return res.data, true
		}))
	}
}

func (r *call) calculate(op document.Operator, at *document.Location, old, operand document.Value) document.Value {
	if !operand.IsNumber() {
		panic(failure("ERR bad input number"))
	}
	v := r.doc.Calculate(op, old, operand)
	integers := old.IsInt64() && operand.IsInt64()
	exact := integers && v != nil && v.IsInt64()
	switch {
	case integers && !exact && !r.replays:
		panic(failure("ERR numeric overflow"))
	case v == nil:
		panic(failure("ERR result is not a number"))
	case op == document.Power, r.likeValkey():
		r.doc.Unportable = true
	case exact:
	case old.Kind() == document.Integer && operand.Kind() == document.Integer:
		r.doc.Unportable = true
	case isNumericElement(at, old): // Redis calculates with the precision of a packed array
		r.doc.Unportable = true
	}
	return v
}

// replyNumbers replies an array in RESP3, and JSON text in RESP2.
func (r *call) replyNumbers(results []result) {
	switch {
	case r.w.Proto >= 3:
		r.w.Array(len(results))
		for _, res := range results {
			if res.applies {
				r.replyNumber(res.data)
			} else {
				r.w.Null()
			}
		}
	case r.path.Legacy:
		r.w.Bulk(document.Value(results[0].data).Content())
	default:
		text := append(r.text[:0], '[')
		for i, res := range results {
			if i > 0 {
				text = append(text, ',')
			}
			if res.applies {
				text = append(text, document.Value(res.data).Content()...)
			} else {
				text = append(text, "null"...)
			}
		}
		r.text = append(text, ']')
		r.w.Bulk(r.text)
	}
}

func (r *call) replyNumber(v document.Value) {
	if n, ok := v.Int(); ok {
		r.w.Int(n)
	} else {
		r.w.Double(v.Float())
	}
}
