package hash

import "clusternode/internal/command/core"

// This file lets the commands of other packages write hashes.

func init() { core.HashWriter = Write }

// Write sets pairs of fields and values, and makes the command replicate as HSET. With replace, the other
// fields and the TTL are removed. It reports false after it has replied with an error.
func Write(c *core.Ctx, k *core.Key, pairs [][]byte, replace bool) (done bool) {
	c.RewriteHead(2 + len(pairs))
	c.RewriteArg([]byte("HSET"))
	c.RewriteArg(k.Bytes)
	for _, arg := range pairs {
		c.RewriteArg(arg)
	}
	if !replace {
		_, done = setFields(c, k, "hset", pairs, 0, false)
		return done
	}
	// The old hash stays if there is no memory for the new one.
	if _, done = newHash(c, k, pairs, 0, hashLimits(c)); done {
		c.Propagate(k.DB, []byte("DEL"), k.Bytes)
		c.Notify(core.NotifyHash, "hset", k)
	}
	return done
}

// CostOfHashes is the Cost of a command that reads all fields of its keys.
func CostOfHashes(c *core.Ctx) (nanos int64) {
	for i := range c.Keys {
		nanos += int64(hashLen(&c.Keys[i])) * core.NanosPerMember
	}
	return nanos
}
