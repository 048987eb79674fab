package strings

import (
	"math"
	"strconv"

	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/resp"
)

// msetex is replicated as one SET for each key, which any replica can apply.
func msetex(c *core.Ctx) {
	n, ok := core.IntBetween(c, c.Args[1], 1, math.MaxInt32, "ERR invalid numkeys value")
	if !ok {
		return
	}
	if 2*n > int64(len(c.Args)-2) {
		c.W.Error("ERR wrong number of key-value pairs")
		return
	}
	o, ok := parseSetOptions(c, c.Args[2+2*n:], core.InMsetex)
	if !ok {
		c.W.Error(resp.ErrSyntax)
		return
	}
	at, ok := expireTime(c, o)
	if !ok {
		return
	}
	core.PrefetchKeys(c.Keys)
	for i := 0; i < len(c.Keys) && o.flags&(core.OptNX|core.OptXX) != 0; i++ {
		if core.Touched(c, &c.Keys[i]).Exists() == (o.flags&core.OptNX != 0) {
			c.W.Int(0)
			return
		}
	}
	c.PropagateNothing()
	for i := range c.Keys {
		k, value := &c.Keys[i], c.Args[3+2*i]
		var e keyspace.Entry
		if o.flags&core.OptKeepTTL != 0 {
			e = core.LiveEntry(c, k)
		}
		if !store(c, k, e, value, o, at) {
			return
		}
		propagateSet(c, k, value, o.flags, at)
	}
	c.W.Int(1)
}

// propagateSet emits an unconditional SET with the TTL option in flags, in place of
// the command itself.
func propagateSet(c *core.Ctx, k *core.Key, value []byte, flags core.SetFlags, at int64) {
	c.PropagateNothing()
	switch {
	case !c.Propagates():
	case flags&core.OptExpiry != 0:
		var num [20]byte
		c.Propagate(k.DB, core.WordSet, k.Bytes, value, core.WordPxat, strconv.AppendInt(num[:0], at, 10))
	case flags&core.OptKeepTTL != 0:
		c.Propagate(k.DB, core.WordSet, k.Bytes, value, core.WordKeepttl)
	default:
		c.Propagate(k.DB, core.WordSet, k.Bytes, value)
	}
}
