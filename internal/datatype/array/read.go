package array

import (
	"math"
	"slices"
	"strconv"

	"clusternode/internal/command/core"
	"clusternode/resp"
)

// maxRange is the most indexes that ARGETRANGE returns.
const maxRange = 1_000_000

// read looks up the command's key. A missing key is an empty array.
func read(c *core.Ctx) (a view, ok bool) {
	v, exists, ok := c.ReadValue(&c.Keys[0], Type)
	if ok && exists {
		a = viewOf(v)
	}
	return a, ok
}

func arcount(c *core.Ctx) {
	if a, ok := read(c); ok {
		replyUnsigned(c.W, a.count)
	}
}

func arlen(c *core.Ctx) {
	if a, ok := read(c); ok {
		replyUnsigned(c.W, a.length)
	}
}

func arnext(c *core.Ctx) {
	if a, ok := read(c); ok && a.next > maxIndex {
		c.W.Null()
	} else if ok {
		replyUnsigned(c.W, a.next)
	}
}

func arget(c *core.Ctx) {
	if a, ok := read(c); ok {
		if index, ok := indexArg(c, c.Args[2]); ok {
			a.replyAt(c.W, index)
		}
	}
}

func armget(c *core.Ctx) {
	a, ok := read(c)
	if !ok || !checkIndexes(c, 1) {
		return
	}
	c.W.Array(len(c.Args) - 2)
	for _, arg := range c.Args[2:] {
		index, _ := parseIndex(arg)
		a.replyAt(c.W, index)
	}
}

func (a *view) replyAt(w *resp.Writer, index uint64) {
	if e, found := a.get(index); found {
		e.reply(w)
	} else {
		w.Null()
	}
}

func argetrange(c *core.Ctx) {
	s, ok := spanArg(c)
	if !ok {
		return
	}
	switch a, ok := read(c); {
	case !ok:
	case s.hi-s.lo >= maxRange:
		c.W.Error("ERR range exceeds maximum of " + strconv.Itoa(maxRange) + " items")
	default:
		c.W.Array(int(s.hi-s.lo) + 1)
		a.replySpan(c.W, s)
	}
}

// replySpan replies an element or a null for each index.
func (a *view) replySpan(w *resp.Writer, s span) {
	done := uint64(0)
	nullsUpTo := func(n uint64) {
		for ; done < n; done++ {
			w.Null()
		}
	}
	a.eachBatch(s, func(batch []element) bool {
		for i := range batch {
			e := &batch[i]
			if s.reverse {
				nullsUpTo(s.hi - e.index)
			} else {
				nullsUpTo(e.index - s.lo)
			}
			e.reply(w)
			done++
		}
		return true
	})
	nullsUpTo(s.hi - s.lo + 1)
}

// maxLastItems bounds the reply of ARLASTITEMS for a sparse array, in which most items are null.
const maxLastItems = 1_000_000

func arlastitems(c *core.Ctx) {
	count, ok := resp.ParseInt(c.Args[2])
	reverse := len(c.Args) == 4
	switch {
	case !ok:
		c.W.Error("ERR invalid COUNT")
		return
	case count <= 0:
		c.W.Array(0)
		return
	case len(c.Args) > 4:
		wrongArity(c)
		return
	case reverse && !is(c.Args[3], "rev"):
		c.W.Error(errSyntax)
		return
	}
	a, ok := read(c)
	if !ok {
		return
	}
	n := min(uint64(count), a.length)
	if n > max(a.count, maxLastItems) {
		c.W.Error("ERR count exceeds maximum of " + core.Decimal(maxLastItems) + " items")
		return
	}
	c.W.Array(int(n))
	spans := a.recent(min(a.newest(), a.length-1), n)
	if reverse {
		slices.Reverse(spans)
	}
	for _, s := range spans {
		s.reverse = reverse
		a.replySpan(c.W, s)
	}
}

func arscan(c *core.Ctx) {
	s, ok := spanArg(c)
	limit := int64(math.MaxInt64)
	switch {
	case !ok || len(c.Args) == 4:
	case len(c.Args) != 6:
		wrongArity(c)
		return
	case !is(c.Args[4], "limit"):
		c.W.Error(errSyntax)
		return
	default:
		limit, ok = limitArg(c, c.Args[5])
	}
	if !ok {
		return
	}
	if a, ok := read(c); ok {
		a.replyMatches(c.W, s, limit, true, nil)
	}
}

// replyMatches replies the indexes of the elements that match, or pairs of index and value. A nil match takes all.
func (a *view) replyMatches(w *resp.Writer, s span, limit int64, withValues bool, match func(*element) bool) {
	at, n := len(w.Buf), int64(0)
	a.each(s, func(e *element) bool {
		if match != nil && !match(e) {
			return true
		}
		if withValues {
			w.Array(2)
		}
		if replyUnsigned(w, e.index); withValues {
			e.reply(w)
		}
		n++
		return n < limit
	})
	var head [24]byte
	w.Insert(at, append(strconv.AppendInt(append(head[:0], '*'), n, 10), '\r', '\n'))
}
