package command

// This file lets the commands of other packages write hashes.

// WriteHash sets pairs of fields and values, and makes the command replicate as HSET. With replace, the other
// fields and the TTL are removed. It reports false after it has replied with an error.
func (c *Ctx) WriteHash(k *Key, pairs [][]byte, replace bool) (done bool) {
	c.RewriteHead(2 + len(pairs))
	c.RewriteArg([]byte("HSET"))
	c.RewriteArg(k.Bytes)
	for _, arg := range pairs {
		c.RewriteArg(arg)
	}
	if !replace {
		_, done = c.setFields(k, "hset", pairs, 0, false)
		return done
	}
	// The old hash stays if there is no memory for the new one.
	if _, done = c.newHash(k, pairs, 0, c.hashLimits()); done {
		c.Propagate(k.DB, []byte("DEL"), k.Bytes)
		c.Notify(NotifyHash, "hset", k)
	}
	return done
}

// CostOfHashes is the Cost of a command that reads all fields of its keys.
func CostOfHashes(c *Ctx) (nanos int64) {
	for i := range c.Keys {
		nanos += int64(hashLen(&c.Keys[i])) * nanosPerMember
	}
	return nanos
}
