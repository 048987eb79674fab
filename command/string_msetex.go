package command

import (
	"math"
	"strconv"

	"clusternode/keyspace"
	"clusternode/resp"
)

// msetex is replicated as one SET for each key, which any replica can apply.
func msetex(c *Ctx) {
	n, ok := c.intBetween(c.Args[1], 1, math.MaxInt32, "ERR invalid numkeys value")
	if !ok {
		return
	}
	if 2*n > int64(len(c.Args)-2) {
		c.W.Error("ERR wrong number of key-value pairs")
		return
	}
	o, ok := c.parseSetOptions(c.Args[2+2*n:], inMsetex)
	if !ok {
		c.W.Error(resp.ErrSyntax)
		return
	}
	at, ok := c.expireTime(o)
	if !ok {
		return
	}
	PrefetchKeys(c.Keys)
	for i := 0; i < len(c.Keys) && o.flags&(optNX|optXX) != 0; i++ {
		if c.Write(&c.Keys[i]).Exists() == (o.flags&optNX != 0) {
			c.W.Int(0)
			return
		}
	}
	c.PropagateNothing()
	for i := range c.Keys {
		k, value := &c.Keys[i], c.Args[3+2*i]
		var e keyspace.Entry
		if o.flags&optKeepTTL != 0 {
			e = c.live(k)
		}
		if !c.store(k, e, value, o, at) {
			return
		}
		c.propagateSet(k, value, o.flags, at)
	}
	c.W.Int(1)
}

// propagateSet emits an unconditional SET with the TTL option in flags, in place of
// the command itself.
func (c *Ctx) propagateSet(k *Key, value []byte, flags setFlags, at int64) {
	c.PropagateNothing()
	switch {
	case !c.Propagates():
	case flags&optExpiry != 0:
		var num [20]byte
		c.Propagate(k.DB, wordSet, k.Bytes, value, wordPxat, strconv.AppendInt(num[:0], at, 10))
	case flags&optKeepTTL != 0:
		c.Propagate(k.DB, wordSet, k.Bytes, value, wordKeepttl)
	default:
		c.Propagate(k.DB, wordSet, k.Bytes, value)
	}
}
