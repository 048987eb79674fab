package strings

import (
	"math"
	"strconv"

	"clusternode/internal/command/core"
	"clusternode/internal/encoding/longdouble"
	"clusternode/keyspace"
	"clusternode/resp"
)

func incr(c *core.Ctx) { addInt(c, 1) }

func decr(c *core.Ctx) { addInt(c, -1) }

func incrby(c *core.Ctx) {
	if n, ok := core.IntArg(c, c.Args[2]); ok {
		addInt(c, n)
	}
}

func decrby(c *core.Ctx) {
	n, ok := core.IntArg(c, c.Args[2])
	if !ok {
		return
	}
	if n == math.MinInt64 { // has no positive twin
		c.W.Error("ERR decrement would overflow")
		return
	}
	addInt(c, -n)
}

// addInt adds n to the integer at the command's key, 0 if it is missing. The
// key keeps its expiry.
func addInt(c *core.Ctx, n int64) {
	k := &c.Keys[0]
	e := core.TryWrite(c, k)
	if !c.StringAt(e) {
		return
	}
	var old int64
	if e.Exists() {
		var ok bool
		if old, ok = resp.ParseInt(e.Value()); !ok {
			c.W.Error(resp.ErrNotInteger)
			return
		}
	}
	sum := old + n
	if n > 0 && sum < old || n < 0 && sum > old {
		c.W.Error(resp.ErrOverflow)
		return
	}
	text := strconv.AppendInt(core.NumberBuffer(c), sum, 10)
	if !replaceNumber(c, k, e, text, keyspace.EncInt) {
		return
	}
	c.Changed(k)
	c.Notify(core.NotifyString, "incrby", k)
	c.W.Int(sum)
}

// replaceNumber stores the text of a number where e is, or nothing is yet. A
// text of the same length is written in place. It reports false after the out
// of memory error was replied.
func replaceNumber(c *core.Ctx, k *core.Key, e keyspace.Entry, text []byte, enc keyspace.Encoding) bool {
	var at int64
	expires, lru := false, uint32(0)
	if e.Exists() {
		if old := e.Value(); len(old) == len(text) && !e.Compressed() {
			copy(old, text)
			e.SetEncoding(enc)
			return true
		}
		lru = e.LRU()
		if e.HasExpire() {
			at, expires = e.ExpireAt(), true
		}
	} else {
		lru = c.NewLRU()
	}
	if core.Put(c, k, keyspace.TypeString, enc, text, at, expires, lru) != nil {
		c.W.Error(resp.ErrOOM)
		return false
	}
	return true
}

// incrbyfloat computes in 80-bit floats, as Redis does on x86-64, and stores
// the sum as text.
func incrbyfloat(c *core.Ctx) {
	k := &c.Keys[0]
	e := core.TryWrite(c, k)
	if !c.StringAt(e) {
		return
	}
	var old longdouble.Float
	if e.Exists() {
		var ok bool
		if old, ok = longdouble.Parse(e.Value()); !ok {
			c.W.Error(resp.ErrNotFloat)
			return
		}
	}
	by, ok := longdouble.Parse(c.Args[2])
	if !ok {
		c.W.Error(resp.ErrNotFloat)
		return
	}
	sum, ok := old.Add(by)
	if !ok {
		c.W.Error("ERR increment would produce NaN or Infinity")
		return
	}
	text := sum.AppendHuman(core.NumberBuffer(c))
	enc := keyspace.EncRaw // never int, even if it looks like one
	if len(text) <= core.EmbstrMax {
		enc = keyspace.EncEmbstr
	}
	if !replaceNumber(c, k, e, text, enc) {
		return
	}
	c.Changed(k)
	c.Rewrite(core.WordSet, k.Bytes, text, core.WordKeepttl)
	c.Notify(core.NotifyString, "incrbyfloat", k)
	c.W.Bulk(text)
}
