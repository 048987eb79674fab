package hash

import (
	"cmp"
	"math"
	"strconv"
	"sync"

	"clusternode/internal/command/core"
	"clusternode/internal/encoding/longdouble"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/resp"
)

// These words appear in effects, spelled as Redis replicates them.
var (
	wordHset     = []byte("HSET")
	wordHsetex   = []byte("HSETEX")
	wordHdel     = []byte("HDEL")
	wordHpersist = []byte("HPERSIST")
	wordOne      = []byte("1")
)

// hset is HSET, and HMSET, which replies OK.
func hset(c *core.Ctx, ok bool) {
	if len(c.Args)%2 != 0 {
		c.W.Error(resp.WrongArity(c.Spec.FullName()))
		return
	}
	created, done := setFields(c, &c.Keys[0], "hset", c.Args[2:], 0, false)
	switch {
	case !done:
	case ok:
		c.W.OK()
	default:
		c.W.Int(int64(created))
	}
}

// setFields sets pairs of fields and values of a hash, which is made if there is
// none, with the expiry or, if keep is set, the one they have, and reports the
// event. It returns how many fields are new; done is false after an error was
// replied.
func setFields(c *core.Ctx, k *core.Key, event string, pairs [][]byte, expireAt int64, keep bool) (created int,
	done bool) {
	h, cell, ok := openHash(c, k)
	if !ok {
		return 0, false
	}
	lim := hashLimits(c)
	if cell == nil {
		if created, done = newHash(c, k, pairs, expireAt, lim); done {
			c.Notify(core.NotifyHash, event, k)
		}
		return created, done
	}
	if len(pairs)/2 > lim.Entries && h.ToTree() != nil { // as in Redis, even if fields are repeated
		c.W.Error(resp.ErrOOM)
		return 0, false
	}
	var err error
	var f object.HashField
	n, before := 0, h.Len()
	h.BeginEdits(len(pairs) / 2)
	for ; n < len(pairs) && err == nil; n += 2 {
		h.WarmAhead(pairs, n, 2)
		h.Find(pairs[n], &f)
		if keep {
			expireAt = f.ExpireAt
		}
		err = h.Put(&f, pairs[n+1], expireAt, lim)
	}
	if h.EndEdits() != nil {
		c.W.Error(resp.ErrOOM)
		return 0, false
	}
	created = h.Len() - before
	cell.MarkFields()
	c.Changed(k)
	c.Notify(core.NotifyHash, event, k)
	c.Dirty(n/2 - 1)
	if err != nil {
		c.W.Error(resp.ErrOOM)
		return 0, false
	}
	return created, true
}

var spareHashBuilders = sync.Pool{New: func() any { return new(object.HashBuilder) }}

// newHash makes a hash of pairs, some of whose fields may be equal.
func newHash(c *core.Ctx, k *core.Key, pairs [][]byte, expireAt int64, lim object.HashLimits) (created int, done bool) {
	big := !lim.PacksAll(pairs)
	if expireAt == 0 && !big {
		v, n := object.PackHash(c.Scratch(), pairs)
		c.KeepScratch(v)
		return n, putHash(c, k, object.EncListpack, v, len(pairs)/2)
	}
	b := spareHashBuilders.Get().(*object.HashBuilder)
	defer spareHashBuilders.Put(b)
	b.Reset(k.Part.Space(), c.Scratch(), big)
	for i, loaded := 0, b.Hash.SetAll(pairs, expireAt); i < len(pairs) && !loaded; i += 2 {
		if _, err := b.Hash.Set(pairs[i], pairs[i+1], expireAt, lim); err != nil {
			b.Discard()
			c.W.Error(resp.ErrOOM)
			return 0, false
		}
		if i == 0 {
			b.Hash.Reserve(pairs[2:])
		}
	}
	created = b.Hash.Len()
	enc, v := b.Value()
	c.KeepScratch(v)
	if !putHash(c, k, enc, v, len(pairs)/2) {
		b.Discard()
		return 0, false
	}
	return created, true
}

// putHash makes the key of a new hash for which n fields were given. It reports
// false after the out of memory error was replied.
func putHash(c *core.Ctx, k *core.Key, enc object.Encoding, v []byte, n int) bool {
	if core.Put(c, k, keyspace.TypeHash, enc, v, 0, false, c.NewLRU()) != nil {
		c.W.Error(resp.ErrOOM)
		return false
	}
	c.Changed(k)
	c.Dirty(n - 1)
	return true
}

func hsetnx(c *core.Ctx) {
	k := &c.Keys[0]
	h, cell, ok := openHash(c, k)
	if !ok {
		return
	}
	var buf object.NumBuf
	if cell != nil {
		if _, _, found := h.Get(c.Args[2], &buf); found {
			c.W.Int(0)
			return
		}
	}
	if _, ok := setFields(c, k, "hset", c.Args[2:], 0, false); ok {
		c.W.Int(1)
	}
}

func hdel(c *core.Ctx) {
	k := &c.Keys[0]
	h, cell, ok := openHash(c, k)
	if !ok {
		return
	}
	if cell == nil {
		c.W.Int(0)
		return
	}
	fields, before := c.Args[2:], h.Len()
	var err error
	h.BeginEdits(len(fields))
	for i := 0; i < len(fields) && err == nil && h.Len() > 0; i++ {
		h.WarmAhead(fields, i, 1)
		_, err = h.Delete(fields[i])
	}
	err = cmp.Or(err, h.EndEdits())
	n := before - h.Len()
	deletedFields(c, k, "hdel", &h, n)
	if err != nil {
		c.W.Error(resp.ErrOOM)
		return
	}
	c.W.Int(int64(n))
}

// deletedFields reports that n fields were removed, or changed in another way,
// and deletes the key with the last one.
func deletedFields(c *core.Ctx, k *core.Key, event string, h *object.Hash, n int) {
	if n == 0 {
		return
	}
	c.Dirty(n - 1)
	core.CollectionChanged(c, k, core.NotifyHash, event, h.Len() == 0)
}

// numberField is the value of a field as text, "" if it is not there, with its
// expiry; ok is false after an error was replied.
func numberField(c *core.Ctx, k *core.Key, buf *object.NumBuf) (text []byte, expireAt int64, ok bool) {
	h, cell, ok := openHash(c, k)
	if cell == nil {
		return nil, 0, ok
	}
	text, expireAt, _ = h.Get(c.Args[2], buf)
	return text, expireAt, true
}

// putNumber stores the text of a number in a field, whose expiry stays.
func putNumber(c *core.Ctx, k *core.Key, event string, text []byte, expireAt int64) bool {
	pair := [2][]byte{c.Args[2], text}
	_, ok := setFields(c, k, event, pair[:], expireAt, false)
	return ok
}

func hincrby(c *core.Ctx) {
	by, ok := core.IntArg(c, c.Args[3])
	if !ok {
		return
	}
	k := &c.Keys[0]
	var buf object.NumBuf
	text, expireAt, ok := numberField(c, k, &buf)
	if !ok {
		return
	}
	n := int64(0)
	if text != nil {
		if n, ok = resp.ParseInt(text); !ok {
			c.W.Error("ERR hash value is not an integer")
			return
		}
	}
	if by < 0 && n < math.MinInt64-by || by > 0 && n > math.MaxInt64-by {
		c.W.Error("ERR increment or decrement would overflow")
		return
	}
	if putNumber(c, k, "hincrby", strconv.AppendInt(core.NumberBuffer(c), n+by, 10), expireAt) {
		c.W.Int(n + by)
	}
}

func hincrbyfloat(c *core.Ctx) {
	by, ok := longdouble.Parse(c.Args[3])
	if !ok {
		c.W.Error(resp.ErrNotFloat)
		return
	}
	if f, err := core.ReadDouble(c.Args[3]); err == nil && math.IsInf(f, 0) {
		c.W.Error("ERR value is NaN or Infinity")
		return
	}
	k := &c.Keys[0]
	var buf object.NumBuf
	text, expireAt, ok := numberField(c, k, &buf)
	if !ok {
		return
	}
	var old longdouble.Float
	if text != nil {
		if old, ok = longdouble.Parse(text); !ok {
			c.W.Error("ERR hash value is not a float")
			return
		}
	}
	sum, ok := old.Add(by)
	if !ok {
		c.W.Error("ERR increment would produce NaN or Infinity")
		return
	}
	out := sum.AppendHuman(core.NumberBuffer(c))
	if putNumber(c, k, "hincrbyfloat", out, expireAt) {
		if expireAt == 0 {
			c.Rewrite(wordHset, k.Bytes, c.Args[2], out)
		} else { // Redis 8.0 sends HSET, by which the field of the replica lives for ever
			c.Rewrite(wordHsetex, k.Bytes, core.WordKeepttl, core.WordFields, wordOne, c.Args[2], out)
		}
		c.W.Bulk(out)
	}
}
