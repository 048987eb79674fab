package hyperloglog

import (
	"math/rand/v2"

	"clusternode/internal/command/core"
	"clusternode/internal/encoding/hll"
	"clusternode/internal/trait"
	"clusternode/keyspace"
	"clusternode/resp"
)

// Specs are the commands on HyperLogLogs, which are strings.
var Specs = []*core.Spec{
	{Name: "pfadd", Arity: -2, Flags: core.Write | core.DenyOOM | core.Fast, Cats: core.CatHyperLogLog,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyInsert)}, Cost: core.CostOfMembers, Handler: pfadd},
	{Name: "pfcount", Arity: -2, Flags: core.ReadOnly | core.MayReplicate, Cats: core.CatHyperLogLog,
		Keys: []core.KeySpec{{Index: 1, Last: -1, Step: 1, Flags: core.KeyRW | core.KeyAccess,
			Notes: "RW because it may change the internal representation of the key, and propagate to replicas"}},
		Cost: costOfHLLs, Handler: pfcount},
	{Name: "pfmerge", Arity: -2, Flags: core.Write | core.DenyOOM, Cats: core.CatHyperLogLog,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyAccess|core.KeyInsert),
			core.Range(2, -1, 1, core.KeyRO|core.KeyAccess)}, Cost: costOfHLLs, Handler: pfmerge},
	{Name: "pfdebug", Arity: 3, Flags: core.Write | core.DenyOOM | core.Admin,
		Traits: trait.NoTenants | trait.AdminViaProxy, Cats: core.CatHyperLogLog,
		Keys: []core.KeySpec{core.One(2, core.KeyRW|core.KeyAccess)}, Handler: pfdebug},
	{Name: "pfselftest", Arity: 1, Flags: core.Admin, Traits: trait.NoTenants | trait.AdminViaProxy,
		Cats: core.CatHyperLogLog, Cost: func(*core.Ctx) int64 { return 100 * core.LongCost }, Handler: pfselftest},
}

const (
	errNotHLL     = "WRONGTYPE Key is not a valid HyperLogLog string value."
	errCorruptHLL = "INVALIDOBJ Corrupted HLL object detected"

	nanosPerHLL = 5_000 // to merge the registers of one
)

func costOfHLLs(c *core.Ctx) int64 { return int64(len(c.Keys)) * nanosPerHLL }

// hllAt wants an entry to be a HyperLogLog: ok is false after an error was
// replied.
func hllAt(c *core.Ctx, e keyspace.Entry) (value []byte, ok bool) {
	if e.Type() != keyspace.TypeString {
		c.W.Error(resp.ErrWrongType)
		return nil, false
	}
	if !hll.Valid(e.Value()) {
		c.W.Error(errNotHLL)
		return nil, false
	}
	return e.Value(), true
}

// changeHLL is hllAt of a value that may be changed in place. Redis makes it a raw
// string for that.
func changeHLL(c *core.Ctx, k *core.Key, e keyspace.Entry) (value []byte, ok bool) {
	if _, ok = hllAt(c, e); !ok {
		return nil, false
	}
	if value, ok = ownHLL(k, e); !ok {
		c.W.Error(resp.ErrOOM)
	}
	return value, ok
}

// ownHLL returns a value that may be changed in place. If there is no memory to make a compressed value plain, it
// returns a copy and false.
func ownHLL(k *core.Key, e keyspace.Entry) (value []byte, inPlace bool) {
	if e = k.Part.TryOwn(k.Hash, k.Bytes, e); e.Compressed() {
		return e.Value(), false
	}
	e.SetEncoding(keyspace.EncRaw)
	return e.Value(), true
}

// putHLL stores a HyperLogLog, whose key keeps its time to live.
func putHLL(c *core.Ctx, k *core.Key, value []byte) bool {
	var at int64
	var has bool
	lru := c.NewLRU()
	if e := k.Part.Find(k.Hash, k.Bytes); e.Exists() {
		at, has = core.ExpireTime(e)
		lru = e.LRU()
	}
	if core.Put(c, k, keyspace.TypeString, keyspace.EncRaw, value, at, has, lru) != nil {
		c.W.Error(resp.ErrOOM)
		return false
	}
	return true
}

// pfadd changes nothing when an element meets damage; Redis keeps the elements
// before it, and tells nobody.
func pfadd(c *core.Ctx) {
	k := &c.Keys[0]
	e := core.TryWrite(c, k)
	buf := c.Scratch()
	changes, ok := 0, true
	if e.Exists() {
		value, ok := changeHLL(c, k, e)
		if !ok {
			return
		}
		if buf = value; !hll.IsDense(value) { // dense ones are changed where they are
			buf = append(c.Scratch(), value...)
			c.KeepScratch(buf)
		}
	} else {
		buf = hll.AppendNew(buf)
		changes++
	}
	inPlace := e.Exists() && hll.IsDense(buf)
	limit := int(c.Env.Settings.HLLSparseMaxBytes.Load())
	for _, elem := range c.Args[2:] {
		var raised bool
		i, rank := hll.Place(elem)
		if buf, raised, ok = hll.Raise(buf, i, rank, limit); !ok {
			c.W.Error(errCorruptHLL)
			return
		}
		if raised {
			changes++
		}
	}
	if changes == 0 {
		c.W.Int(0)
		return
	}
	if !inPlace {
		hll.Stale(buf)
		if !putHLL(c, k, buf) {
			return
		}
		c.KeepScratch(buf)
	}
	c.Changed(k)
	c.Dirty(changes - 1)
	c.Notify(core.NotifyString, "pfadd", k)
	c.W.Int(1)
}

func pfcount(c *core.Ctx) {
	if len(c.Keys) > 1 {
		pfcountUnion(c)
		return
	}
	k := &c.Keys[0]
	e := c.Read(k)
	if !e.Exists() {
		c.W.Int(0)
		return
	}
	value, ok := hllAt(c, e)
	if !ok {
		return
	}
	n, fresh := hll.Cached(value)
	inPlace := false
	if !fresh || e.Encoding() != keyspace.EncRaw { // else nothing changes, so a compressed value stays so
		value, inPlace = ownHLL(k, e)
	}
	if !fresh {
		if n, ok = hll.Count(value); !ok {
			c.W.Error(errCorruptHLL)
			return
		}
		if inPlace {
			hll.SetCached(value, n)
			c.Changed(k)
		}
	}
	c.W.Int(int64(n))
}

// mergeHLLs raises the registers of max to those of the keys; anyDense says that one
// of them is dense. ok is false after an error was replied.
func mergeHLLs(c *core.Ctx, max *[hll.Registers]byte) (anyDense, ok bool) {
	for i := range c.Keys {
		e := c.Read(&c.Keys[i])
		if !e.Exists() {
			continue
		}
		value, ok := hllAt(c, e)
		if !ok {
			return false, false
		}
		anyDense = anyDense || hll.IsDense(value)
		if !hll.Merge(max, value) {
			c.W.Error(errCorruptHLL)
			return false, false
		}
	}
	return anyDense, true
}

func pfcountUnion(c *core.Ctx) {
	var max [hll.Registers]byte
	if _, ok := mergeHLLs(c, &max); ok {
		c.W.Int(int64(hll.CountRegisters(&max)))
	}
}

func pfmerge(c *core.Ctx) {
	var max [hll.Registers]byte
	anyDense, ok := mergeHLLs(c, &max)
	if !ok {
		return
	}
	k := &c.Keys[0]
	var buf []byte
	if e := core.TryWrite(c, k); e.Exists() {
		buf = append(c.Scratch(), e.Value()...)
	} else {
		buf = hll.AppendNew(c.Scratch())
	}
	if anyDense {
		if buf, ok = hll.ToDense(buf); !ok {
			c.W.Error(errCorruptHLL)
			return
		}
	}
	limit := int(c.Env.Settings.HLLSparseMaxBytes.Load())
	if buf, ok = hll.RaiseAll(buf, &max, limit); !ok {
		c.W.Error(errCorruptHLL)
		return
	}
	hll.Stale(buf)
	if !putHLL(c, k, buf) {
		return
	}
	c.KeepScratch(buf)
	c.Changed(k)
	c.Notify(core.NotifyString, "pfadd", k)
	c.W.OK()
}

func pfdebug(c *core.Ctx) {
	k := &c.Keys[0]
	e := core.TryWrite(c, k)
	if !e.Exists() {
		c.W.Error("ERR The specified key does not exist")
		return
	}
	value, ok := changeHLL(c, k, e)
	if !ok {
		return
	}
	switch what := c.Args[1]; {
	case core.EqualFold(what, "getreg"):
		if !makeDense(c, k, value) {
			return
		}
		value = k.Part.Find(k.Hash, k.Bytes).Value()
		registers, _ := hll.AppendRegisters(nil, value)
		c.W.Array(len(registers))
		for _, v := range registers {
			c.W.Int(int64(v))
		}
	case core.EqualFold(what, "decode"):
		if hll.IsDense(value) {
			c.W.Error("ERR HLL encoding is not sparse")
			return
		}
		c.W.Bulk(hll.AppendDecoded(nil, value))
	case core.EqualFold(what, "encoding"):
		if hll.IsDense(value) {
			c.W.SimpleString("dense")
		} else {
			c.W.SimpleString("sparse")
		}
	case core.EqualFold(what, "todense"):
		was := hll.IsDense(value)
		switch {
		case was:
			c.W.Int(0)
		case makeDense(c, k, value):
			c.W.Int(1)
		}
	default:
		c.W.Error("ERR Unknown PFDEBUG subcommand '" + string(core.CString(what)) + "'")
	}
}

// makeDense stores a HyperLogLog with dense registers; ok is false after an error
// was replied.
func makeDense(c *core.Ctx, k *core.Key, value []byte) (ok bool) {
	if hll.IsDense(value) {
		return true
	}
	b, ok := hll.ToDense(value)
	if !ok {
		c.W.Error(errCorruptHLL)
		return false
	}
	if !putHLL(c, k, b) {
		return false
	}
	c.Dirty(1) // replicas are told, but not those who watch the key: it counts as before
	return true
}

// pfselftest fills a dense HyperLogLog with random registers and reads them back,
// and counts growing numbers of elements, whose estimate may be wrong by at most
// four times the expected error, or a few for small ones.
func pfselftest(c *core.Ctx) {
	r := rand.New(rand.NewPCG(c.Rand.Uint64(), c.Rand.Uint64()))
	b, _ := hll.ToDense(hll.AppendNew(nil))
	var want [hll.Registers]byte
	for range 3 * hll.Registers {
		i, v := r.IntN(hll.Registers), byte(r.IntN(64))
		b, _, _ = hll.Raise(b, i, v, 0)
		want[i] = max(want[i], v)
	}
	got, _ := hll.AppendRegisters(nil, b)
	if string(got) != string(want[:]) {
		c.W.Error("TESTFAILED Register values were not preserved")
		return
	}
	sparse, dense := hll.AppendNew(nil), []byte(nil)
	dense, _ = hll.ToDense(sparse)
	check := 1
	for n := 1; n <= 100_000; n++ {
		var elem [8]byte
		for i, v := 0, r.Uint64(); i < 8; i, v = i+1, v>>8 {
			elem[i] = byte(v)
		}
		i, rank := hll.Place(elem[:])
		sparse, _, _ = hll.Raise(sparse, i, rank, 3000)
		dense, _, _ = hll.Raise(dense, i, rank, 0)
		if n != check {
			continue
		}
		check *= 10
		a, _ := hll.Count(sparse)
		b, _ := hll.Count(dense)
		if a != b {
			c.W.Error("TESTFAILED Sparse and dense registers count differently")
			return
		}
		if off := int(b) - n; max(off, -off) > 2+n*4*104/(100*128) {
			c.W.Error("TESTFAILED Too high error")
			return
		}
	}
	c.W.OK()
}
