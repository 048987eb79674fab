package core

import (
	"math"

	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/resp"
)

// FieldExpired reports whether the TTL of a hash field has elapsed for this client. An expireAt of 0 means no TTL.
func FieldExpired(c *Ctx, expireAt int64) bool {
	return expireAt != 0 && expireAt < c.Now && !c.seesExpired()
}

// HashField looks up a hash field, and treats an expired field as missing.
func HashField(c *Ctx, h *object.Hash, field []byte, buf *object.NumBuf) (value []byte, expireAt int64, ok bool) {
	value, expireAt, ok = h.Get(field, buf)
	return value, expireAt, ok && !FieldExpired(c, expireAt)
}

// ListLimits returns the configured limits up to which a list is stored as a listpack.
func ListLimits(c *Ctx) object.ListLimits {
	return object.ListLimits{
		Fill:  int(c.Env.Settings.ListMaxListpackSize.Load()),
		Plain: int(c.Env.Debug.PlainFrom.Load()),
		Depth: int(c.Env.Settings.ListCompressDepth.Load()),
	}
}

// sharedInts is the number of small integers that Redis shares between keys, unless LRU or LFU eviction is on. It
// reports the largest possible reference count for them.
const sharedInts = 10000

// RefCount returns the reference count that Redis would report for a value.
func RefCount(c *Ctx, e keyspace.Entry) int64 {
	if c.ownInts() {
		return 1
	}
	if e.Type() == keyspace.TypeString && e.Encoding() == keyspace.EncInt {
		if n, ok := resp.ParseInt(e.Value()); ok && n >= 0 && n < sharedInts {
			return math.MaxInt32
		}
	}
	return 1
}

// SetLen is the number of members of a key's set for a Spec.Cost, 0 if it has none.
func SetLen(k *Key) int {
	if e := CostlyEntry(k); e.Exists() && e.Type() == keyspace.TypeSet {
		s := SetOf(k, e)
		return s.Len()
	}
	return 0
}

// SetOf is the set in an entry, for reading.
func SetOf(k *Key, e keyspace.Entry) object.Set {
	return object.SetOf(k.Part.Space(), e.Encoding(), e.Value())
}
