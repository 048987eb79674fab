package strings

import (
	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/resp"
)

// MaxString is the length up to which a command may grow a string. proto-max-bulk-len does not apply
// to a write that a primary has already accepted.
func MaxString(c *core.Ctx) int64 {
	if core.FromPrimary(c) {
		return keyspace.MaxValue
	}
	return c.Env.Settings.MaxBulk.Load()
}

// tooLong replies an error if a string of size bytes, grown by more, were
// longer than proto-max-bulk-len allows.
func tooLong(c *core.Ctx, size, more int64) bool {
	if limit := MaxString(c); size > limit || size+more > limit {
		c.W.Error(resp.ErrStringTooLong)
		return true
	}
	return false
}

// Grow makes the value of e, or of the new key k, at least size bytes long,
// and raw. The caller has checked everything else, and will change bytes from
// from up to size; ok is false after the out of memory error was replied. Get e from core.Touched and not from
// Ctx.Write, which copies even a very long value when a snapshot is open.
func Grow(c *core.Ctx, k *core.Key, e keyspace.Entry, from, size int) (value []byte, ok bool) {
	if isNew := !e.Exists(); isNew || e.Len() < size || e.Compressed() {
		var err error
		n := size
		if !isNew {
			n = max(size, e.Len())
		}
		e, err = k.Part.Grow(k.Hash, k.Bytes, keyspace.TypeString, keyspace.EncRaw, c.NewLRU(), n)
		if err != nil {
			c.W.Error(resp.ErrOOM)
			return nil, false
		}
		if isNew {
			c.Notify(core.NotifyNew, "new", k)
		}
	}
	e = k.Part.OwnRange(k.Hash, k.Bytes, e, from, size-from)
	if e.Encoding() != keyspace.EncRaw {
		e.SetEncoding(keyspace.EncRaw)
	}
	return e.Value(), true
}

func appendTo(c *core.Ctx) {
	k, more := &c.Keys[0], c.Args[2]
	e := core.Touched(c, k)
	if !e.Exists() {
		if c.PutString(k, more, 0, false) {
			c.Changed(k)
			c.Notify(core.NotifyString, "append", k)
			c.W.Int(int64(len(more)))
		}
		return
	}
	if !c.StringAt(e) {
		return
	}
	size := e.Len()
	if tooLong(c, int64(size), int64(len(more))) {
		return
	}
	value, ok := Grow(c, k, e, size, size+len(more))
	if !ok {
		return
	}
	copy(value[size:], more)
	c.Changed(k)
	c.Notify(core.NotifyString, "append", k)
	c.W.Int(int64(len(value)))
}

func setrange(c *core.Ctx) {
	offset, ok := core.IntArg(c, c.Args[2])
	if !ok {
		return
	}
	if offset < 0 {
		c.W.Error(resp.ErrOffset)
		return
	}
	k, part := &c.Keys[0], c.Args[3]
	e := core.Touched(c, k)
	if !c.StringAt(e) {
		return
	}
	if len(part) == 0 {
		size := 0
		if e.Exists() {
			size = e.Len()
		}
		c.W.Int(int64(size))
		return
	}
	if tooLong(c, offset, int64(len(part))) {
		return
	}
	value, ok := Grow(c, k, e, int(offset), int(offset)+len(part))
	if !ok {
		return
	}
	copy(value[offset:], part)
	c.Changed(k)
	c.Notify(core.NotifyString, "setrange", k)
	c.W.Int(int64(len(value)))
}

// costOfSetRange: a value that grows up to the offset is moved and zeroed.
func costOfSetRange(c *core.Ctx) int64 {
	offset, _ := resp.ParseInt(c.Args[2])
	return CostOfGrowth(c, 0, min(max(offset, 0), keyspace.MaxValue)+int64(len(c.Args[3])))
}

func costOfAppend(c *core.Ctx) int64 { return CostOfGrowth(c, int64(len(c.Args[2])), 0) }

// CostOfGrowth is the cost of growing the key's string by add bytes, or to at least size bytes.
func CostOfGrowth(c *core.Ctx, add, size int64) int64 {
	if add == 0 && size < 1<<20 { // not worth a lookup
		return size / core.BytesPerNano
	}
	k := &c.Keys[0]
	return k.Part.GrowthCost(k.Hash, k.Bytes, add, size) / core.BytesPerNano
}

func getrange(c *core.Ctx) {
	start, ok := core.IntArg(c, c.Args[2])
	if !ok {
		return
	}
	end, ok := core.IntArg(c, c.Args[3])
	if !ok {
		return
	}
	e := c.Read(&c.Keys[0])
	if !c.StringAt(e) {
		return
	}
	if e.Exists() {
		value := e.Value()
		if from, to, ok := clampRange(start, end, int64(len(value))); ok {
			c.W.Bulk(value[from : to+1])
			return
		}
	}
	c.W.Bulk(nil)
}

// clampRange resolves a range of which both ends belong to it and negative
// ones count from the end of size elements. It reports false for an empty one.
// As in Redis, an end before the beginning is the beginning: 0 -100 is the
// first element.
func clampRange(start, end, size int64) (from, to int64, ok bool) {
	if start < 0 && end < 0 && start > end {
		return 0, 0, false
	}
	if start < 0 {
		start = max(start+size, 0)
	}
	if end < 0 {
		end = max(end+size, 0)
	}
	end = min(end, size-1)
	return start, end, start <= end
}

// costOfGetRange looks at the value only if the range is not short anyway.
func costOfGetRange(c *core.Ctx) int64 {
	start, _ := resp.ParseInt(c.Args[2])
	end, _ := resp.ParseInt(c.Args[3])
	if start >= 0 == (end >= 0) && end-start < 1<<20 {
		return 0
	}
	return core.CostOfValue(c)
}
