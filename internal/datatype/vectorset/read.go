package vectorset

import (
	"bytes"
	"slices"

	"clusternode/internal/command/core"
	"clusternode/internal/encoding/hnsw"
	"clusternode/resp"
)

func vcard(c *core.Ctx) {
	if s, ok := readSet(c); s != nil {
		c.W.Int(int64(s.len()))
	} else if ok {
		c.W.Int(0)
	}
}

func vdim(c *core.Ctx) {
	if s, ok := readSet(c); s != nil {
		c.W.Int(int64(s.dim))
	} else if ok {
		c.W.Error("ERR key does not exist")
	}
}

func vinfo(c *core.Ctx) {
	s, ok := readSet(c)
	if s == nil {
		if ok {
			c.W.NullArray()
		}
		return
	}
	level := 0
	if s.len() > 0 {
		level = s.level(s.entry)
	}
	fields := []struct {
		name  string
		value int64
	}{
		{"hnsw-m", int64(s.m)}, {"vector-dim", int64(s.dim)}, {"projection-input-dim", int64(s.inputDim)},
		{"size", int64(s.len())}, {"max-level", int64(level)}, {"attributes-count", int64(s.attributed)},
		{"vset-uid", int64(s.uid)}, {"hnsw-max-node-uid", int64(s.inserted)},
	}
	c.W.Map(1 + len(fields))
	c.W.SimpleString("quant-type")
	c.W.SimpleString(s.quant.String())
	for _, f := range fields {
		c.W.SimpleString(f.name)
		c.W.Int(f.value)
	}
}

func vismember(c *core.Ctx) {
	if s, ok := readSet(c); ok {
		_, found := lookup(c, s)
		c.W.Bool(found)
	}
}

// readElement replies null for a missing key or element.
func readElement(c *core.Ctx) (s *set, e element, found bool) {
	s, ok := readSet(c)
	if e, found = lookup(c, s); ok && !found {
		c.W.Null()
	}
	return s, e, found
}

func vgetattr(c *core.Ctx) {
	if s, e, found := readElement(c); found {
		_, attributes := s.describe(e)
		replyAttributes(c, attributes)
	}
}

func vemb(c *core.Ctx) {
	if slices.ContainsFunc(c.Args[3:], func(arg []byte) bool { return !is(arg, "RAW") }) {
		c.W.Error("ERR invalid option")
		return
	}
	s, e, found := readElement(c)
	if !found {
		return
	}
	v := s.vectors.At(e)
	if len(c.Args) == 3 {
		c.W.Array(s.components)
		for _, x := range s.restore(v) {
			c.W.Double(float64(x))
		}
		return
	}
	numbers := []float32{s.scale(v).norm}
	if s.quant == quantInt8 {
		numbers = append(numbers, s.scale(v).largest)
	}
	c.W.Array(2 + len(numbers))
	c.W.SimpleString(s.quant.String())
	c.W.Bulk(s.storedBytes(v))
	for _, x := range numbers {
		c.W.Double(float64(x))
	}
}

func vlinks(c *core.Ctx) {
	scores := len(c.Args) == 4 && is(c.Args[3], "WITHSCORES")
	if len(c.Args) > 3 && !scores {
		replyWrongArity(c)
		return
	}
	s, e, found := readElement(c)
	if !found {
		return
	}
	c.W.Array(s.level(e) + 1)
	for layer := s.level(e); layer >= 0; layer-- {
		var neighbors []match
		for _, other := range s.links(e, layer).neighbors() {
			neighbors = append(neighbors, hnsw.NewMatch(s.distance(s.vectors.At(e), s.vectors.At(other)), other))
		}
		s.replyMatches(c, neighbors, scores, false)
	}
}

// maxRandomReply bounds the reply to a negative count in bytes, as for SRANDMEMBER.
const maxRandomReply = 512 << 20

func vrandmember(c *core.Ctx) {
	if len(c.Args) > 3 {
		replyWrongArity(c)
		return
	}
	var count int64
	counted, ok := len(c.Args) == 3, true
	if counted {
		if count, ok = resp.ParseInt(c.Args[2]); !ok {
			c.W.Error("ERR COUNT value is not an integer")
			return
		}
	}
	switch s, ok := readSet(c); {
	case !ok:
	case (s == nil || s.len() == 0) && counted:
		c.W.Array(0)
	case s == nil || s.len() == 0:
		c.W.Null()
	case !counted:
		c.W.Bulk(s.name(element(c.Rand.IntN(s.len()))))
	case count < 0:
		s.replyRepeated(c, -max(count, -maxRandomReply))
	default:
		s.replyDistinct(c, int(min(count, int64(s.len()))))
	}
}

func (s *set) replyRepeated(c *core.Ctx, count int64) {
	const shortest = len("$0\r\n\r\n")
	mark, dropped := len(c.W.Buf), c.W.Dropped
	tooLong := count > int64(maxRandomReply/shortest)
	if !tooLong {
		c.W.Array(int(count))
	}
	for ; count > 0 && !tooLong && c.W.Dropped == dropped; count-- {
		c.W.Bulk(s.name(element(c.Rand.IntN(s.len()))))
		tooLong = len(c.W.Buf)-mark > maxRandomReply
	}
	if tooLong {
		c.W.Buf = c.W.Buf[:mark]
		c.W.Error("ERR value is out of range")
	}
}

// replyDistinct replies the beginning of a shuffle of all elements.
func (s *set) replyDistinct(c *core.Ctx, count int) {
	c.W.Array(count)
	if count == s.len() {
		for e := range element(count) {
			c.W.Bulk(s.name(e))
		}
		return
	}
	swapped := map[int]int{}
	at := func(i int) int {
		if e, found := swapped[i]; found {
			return e
		}
		return i
	}
	for i := range count {
		j := i + c.Rand.IntN(s.len()-i)
		c.W.Bulk(s.name(element(at(j))))
		swapped[j] = at(i)
	}
}

func isBound(arg []byte) bool {
	return len(arg) == 1 && (arg[0] == '-' || arg[0] == '+') || len(arg) > 1 && (arg[0] == '[' || arg[0] == '(')
}

func vrange(c *core.Ctx) {
	start, end := c.Args[2], c.Args[3]
	limit, ok := int64(-1), true
	if len(c.Args) == 5 {
		limit, ok = resp.ParseInt(c.Args[4])
	}
	switch {
	case len(c.Args) > 5:
		replyWrongArity(c)
	case !ok:
		c.W.Error("ERR invalid COUNT value")
	case !isBound(start):
		c.W.Error("ERR invalid start range format")
	case !isBound(end):
		c.W.Error("ERR invalid end range format")
	case start[0] == '+' || end[0] == '-':
		c.W.Error("ERR '-' can only be used as first argument, '+' only as second")
	default:
		if s, ok := readSet(c); s != nil {
			s.replyRange(c, start, end, limit)
		} else if ok {
			c.W.Array(0)
		}
	}
}

// replyRange replies up to limit names, or all if it is negative.
func (s *set) replyRange(c *core.Ctx, start, end []byte, limit int64) {
	first, found := s.names.Find(nameKey(start[1:]), start[1:])
	if found && start[0] == '(' {
		s.names.Next(&first)
	}
	count := 0
	for at := first; at.Valid() && int64(count) != limit; s.names.Next(&at) {
		if order := bytes.Compare(nameOfCell(s.names.Cell(&at)), end[1:]); end[0] != '+' && (order > 0 || order == 0 && end[0] == '(') {
			break
		}
		count++
	}
	c.W.Array(count)
	for range count {
		c.W.Bulk(nameOfCell(s.names.Cell(&first)))
		s.names.Next(&first)
	}
}
