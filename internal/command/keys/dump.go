package keys

import (
	"errors"
	"math"
	"strconv"
	"sync"

	"clusternode/internal/command/core"
	"clusternode/internal/datatype"
	"clusternode/internal/sys/bufpool"
	"clusternode/internal/trait"
	"clusternode/object"
	"clusternode/rdb"
	"clusternode/resp"
)

// dumpSpecs are the commands that carry values between servers.
var dumpSpecs = []*core.Spec{
	{Name: "dump", Arity: 2, Flags: core.ReadOnly, Cats: core.CatKeyspace,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Tips: []string{"nondeterministic_output"},
		Cost: dumpCost, Handler: dump},
	{Name: "restore", Arity: -4, Flags: core.Write | core.DenyOOM, Cats: core.CatKeyspace | core.CatDangerous,
		Keys: []core.KeySpec{core.One(1, core.KeyOW|core.KeyUpdate)}, Cost: restoreCost, Handler: restore},
	{Name: "restore-asking", Arity: -4, Flags: core.Write | core.DenyOOM | core.AskingFlag, Traits: trait.NoTenants,
		Cats: core.CatKeyspace | core.CatDangerous, Keys: []core.KeySpec{core.One(1, core.KeyOW|core.KeyUpdate)},
		Cost: restoreCost, Handler: restore},
}

// dumpCost counts five nanoseconds a byte, most of it compression.
func dumpCost(c *core.Ctx) int64 {
	k := &c.Keys[0]
	e := k.Part.Find(k.Hash, k.Bytes)
	if !e.Exists() {
		return 0
	}
	return 5 * int64(core.PlainSize(k, e))
}

// restoreCost counts ten nanoseconds a byte of the payload.
func restoreCost(c *core.Ctx) int64 { return 10 * int64(len(c.Args[3])) }

// maxDumpBuffer bounds the first buffer for a payload, which compression may make far shorter than its value.
const maxDumpBuffer = 16 << 20

func dump(c *core.Ctx) {
	k := &c.Keys[0]
	e := c.Read(k)
	if !e.Exists() {
		c.W.Null()
		return
	}
	buf := c.Scratch()
	if size := core.PlainSize(k, e); size > core.MaxScratch/2 { // append would copy it many times
		buf = bufpool.Get(min(size+size/8, maxDumpBuffer))
		defer bufpool.Put(buf)
	} else {
		defer func() { c.KeepScratch(buf) }()
	}
	buf = rdb.AppendPayload(buf, k.Part.Space(), core.ValueOf(e), core.DumpOptions(c))
	if rdb.IsNoValue(buf) {
		c.W.Error("ERR DUMP failed: the value has an unknown type")
	} else {
		c.W.Bulk(buf)
	}
}

// restoreArgs are the options of RESTORE.
type restoreArgs struct {
	replace, absolute bool
	idle, freq        int64 // seconds, counter; -1: not given
}

// parseRestore reads the options; problem is the error's text, "" if there is
// none.
func parseRestore(args [][]byte) (r restoreArgs, problem string) {
	r.idle, r.freq = -1, -1
	for i := 4; i < len(args); i++ {
		more := i+1 < len(args)
		switch {
		case core.EqualFold(args[i], "replace"):
			r.replace = true
		case core.EqualFold(args[i], "absttl"):
			r.absolute = true
		case core.EqualFold(args[i], "idletime") && more && r.freq == -1:
			i++
			if r.idle, problem = core.ParseBetween(args[i], math.MinInt64, math.MaxInt64, ""); problem != "" {
				return r, problem
			}
			if r.idle < 0 {
				return r, "ERR Invalid IDLETIME value, must be >= 0"
			}
		case core.EqualFold(args[i], "freq") && more && r.idle == -1:
			i++
			if r.freq, problem = core.ParseBetween(args[i], math.MinInt64, math.MaxInt64, ""); problem != "" {
				return r, problem
			}
			if r.freq < 0 || r.freq > 255 {
				return r, "ERR Invalid FREQ value, must be >= 0 and <= 255"
			}
		default:
			return r, resp.ErrSyntax
		}
	}
	return r, ""
}

// The errors of RESTORE.
const (
	errBusyKey    = "BUSYKEY Target key name already exists."
	errPayload    = "ERR DUMP payload version or checksum are wrong"
	errBadData    = "ERR Bad data format"
	errRestoreTTL = "ERR Invalid TTL value, must be >= 0"
)

func restore(c *core.Ctx) {
	r, problem := parseRestore(c.Args)
	if problem != "" {
		c.W.Error(problem)
		return
	}
	k := &c.Keys[0]
	var existed bool
	if r.replace { // what is replaced, expired or not, is deleted without a look at it
		existed = k.Part.Find(k.Hash, k.Bytes).Exists()
	} else {
		existed = core.LiveEntry(c, k).Exists()
	}
	if existed && !r.replace {
		c.W.Error(errBusyKey)
		return
	}
	ttl, ok := core.IntArg(c, c.Args[2])
	if !ok {
		return
	}
	if ttl < 0 {
		c.W.Error(errRestoreTTL)
		return
	}
	buf := restoreBuffers.Get().(*rdb.Buffers)
	defer restoreBuffers.Put(buf)
	v, err := restored(c, k, buf)
	if err != nil {
		restoreFailed(c, k, err)
		return
	}
	if object.IsExtendedStream(v.Type, v.Bytes) && core.RefuseStreamForOldReplica(c) || core.RefuseForRDBVersion(c, datatype.Of(v.Type, v.Bytes)) ||
		core.RefuseType(c, datatype.Of(v.Type, v.Bytes)) {
		k.Part.DiscardTrees(v.Type, v.Enc, v.Bytes)
		return
	}
	if ttl != 0 && !r.absolute {
		if ttl += c.Now; ttl < 0 { // past the end of time
			ttl = math.MaxInt64
		}
	}
	if ttl != 0 && core.TTLElapsed(c, ttl) {
		k.Part.DiscardTrees(v.Type, v.Enc, v.Bytes)
		if existed {
			core.DeleteKey(c, k)
			c.Rewrite(core.ServerDelCommand(c), k.Bytes)
		}
		c.Stats.Restored++
		c.W.OK()
		return
	}
	if !needsPortableRestore(c, v) {
		rewriteRestore(c, k, v, ttl, ttl != 0 && !r.absolute)
		putValue(c, k, v, ttl, &r)
	} else if putValue(c, k, v, ttl, &r) {
		propagatePortableRestore(c, k, ttl, &r)
	}
}

var restoreBuffers = sync.Pool{New: func() any { return new(rdb.Buffers) }}

// restored is the value that RESTORE has got. Its bytes may lie in buf.
func restored(c *core.Ctx, k *core.Key, buf *rdb.Buffers) (rdb.Value, error) {
	if r := c.C.Received; r != nil {
		return core.TakeReceived(r, k.Part)
	}
	in, err := rdb.OpenPayload(c.Args[3], c.Env.Debug.AnySum.Load())
	if err != nil {
		return rdb.Value{}, err
	}
	return in.TransientValue(k.Part.Space(), core.RDBLimits(c.Env), buf)
}

// rewriteRestore says what replicas get where that is not what came: a time to live that counts
// from now on becomes a time, and a payload that was received has to be put in.
func rewriteRestore(c *core.Ctx, k *core.Key, v rdb.Value, ttl int64, relative bool) {
	if !c.Propagates() || !relative && c.C.Received == nil {
		return
	}
	n := len(c.Args)
	if relative {
		n++
	}
	c.RewriteHead(n)
	for i, arg := range c.Args {
		switch {
		case i == 2 && relative:
			var num [20]byte
			c.RewriteArg(strconv.AppendInt(num[:0], ttl, 10))
		case i == 3 && c.C.Received != nil:
			core.PropagateReceived(c.C.Received, c, k, v)
		default:
			c.RewriteArg(arg)
		}
	}
	if relative {
		c.RewriteArg(core.WordAbsttl)
	}
}

// restoreFailed replies why a value could not be read.
func restoreFailed(c *core.Ctx, k *core.Key, err error) {
	var unsupported *rdb.UnsupportedError
	switch {
	case errors.As(err, &unsupported):
		unsupported.Key = string(k.Bytes)
		c.W.Error(errBadData + ": " + unsupported.Error())
	case errors.Is(err, object.ErrOOM):
		c.W.Error(resp.ErrOOM)
	case errors.Is(err, rdb.ErrPayload):
		c.W.Error(errPayload)
	default:
		c.W.Error(errBadData)
	}
}

// putValue stores what RESTORE has read, with the access bits that it asks for.
// It reports false after an error was replied.
func putValue(c *core.Ctx, k *core.Key, v rdb.Value, ttl int64, r *restoreArgs) bool {
	enc := v.Enc
	if v.Type == object.TypeString {
		enc = core.StringEncoding(v.Bytes)
	}
	old := core.BeforeOverwrite(c, k)
	if _, err := k.Part.Put(k.Hash, k.Bytes, v.Type, enc, v.Bytes, ttl, ttl != 0, restoredLRU(c, r)); err != nil {
		v.Free(k.Part.Space())
		c.W.Error(resp.ErrOOM)
		return false
	}
	c.Changed(k)
	c.Notify(core.NotifyNew, "new", k) // even if it was there: Redis removes it before
	c.Notify(core.NotifyGeneric, "restore", k)
	core.AfterOverwrite(c, k, old)
	c.Stats.Restored++
	c.W.OK()
	return true
}

// restoredLRU is the access stamp that RESTORE's options ask for, as far as the
// policy has a use for them.
func restoredLRU(c *core.Ctx, r *restoreArgs) uint32 {
	switch lfu := core.UsesLFU(c); {
	case lfu && r.freq >= 0:
		return uint32(c.Now/60000)<<8&0xffff00 | uint32(r.freq)
	case !lfu && r.idle >= 0:
		at := int64(c.LRUClock()) - r.idle
		if at < 0 { // before the clock began anew
			at += 1<<24 - 1
		}
		return uint32(at) & (1<<24 - 1)
	}
	return c.NewLRU()
}
