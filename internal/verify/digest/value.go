package digest

import (
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/rdb"
)

// OfValue summarizes a decoded value, without the hash fields that have expired at now, in Unix milliseconds.
func OfValue(space *object.Space, v rdb.Value, now int64) Summary {
	h := hasher{now: now}
	h.read(&keyspace.Record{Space: space, Type: v.Type, Enc: v.Enc, Value: v.Bytes})
	return h.Summary
}
