package keys

import (
	"bytes"
	"strconv"

	"clusternode/internal/command/core"
	"clusternode/object"
	"clusternode/rdb"
)

// Not every replica can read every payload that RESTORE accepts. Redis rejects the versions of
// Valkey, Valkey rejects those of Redis after 7.2, and no version that both accept has hash field
// TTLs. Such a payload is replicated in this node's own version, followed by HPEXPIREAT.

// needsPortableRestore reports whether the payload of RESTORE, whose value is v, must not be
// replicated as it is.
func needsPortableRestore(c *core.Ctx, v rdb.Value) bool {
	switch {
	case !c.Propagates():
		return false
	case object.HasFieldTTLs(v.Type, v.Enc, v.Bytes):
		return true
	case c.C.Received != nil:
		return core.ReceivedVersion(c.C.Received) > rdb.Version
	}
	return rdb.PayloadVersion(c.Args[3]) > rdb.Version
}

// propagatePortableRestore emits the effects of a RESTORE that has stored k. expireAt is in Unix
// milliseconds, or 0.
func propagatePortableRestore(c *core.Ctx, k *core.Key, expireAt int64, r *restoreArgs) {
	sp, v := k.Part.Space(), core.ValueOf(k.Part.Find(k.Hash, k.Bytes))
	o := core.DumpOptions(c)
	o.OmitFieldTTLs = true
	args := [][]byte{c.Args[0], k.Bytes, strconv.AppendInt(nil, expireAt, 10), rdb.AppendPayload(nil, sp, v, o)}
	args = append(args, c.Args[4:]...)
	if expireAt != 0 && !r.absolute {
		args = append(args, core.WordAbsttl)
	}
	c.Propagate(k.DB, args...)
	c.PropagateNothing()
	if object.HasFieldTTLs(v.Type, v.Enc, v.Bytes) {
		h := object.HashOf(sp, v.Enc, v.Bytes)
		propagateFieldTTLs(c, k, &h)
	}
}

// propagateFieldTTLs emits HPEXPIREAT for all fields of h that have a TTL. Consecutive fields
// that expire at the same time share a command.
func propagateFieldTTLs(c *core.Ctx, k *core.Key, h *object.Hash) {
	const maxFields = 1000
	var fields [][]byte
	var expireAt int64
	flush := func() {
		if len(fields) == 0 {
			return
		}
		head := [][]byte{core.WordHpexpireat, k.Bytes, strconv.AppendInt(nil, expireAt, 10), core.WordFields, strconv.AppendInt(nil, int64(len(fields)), 10)}
		c.Propagate(k.DB, append(head, fields...)...)
		fields = fields[:0]
	}
	h.Each(func(field, _ []byte, at int64) bool {
		if at == 0 {
			return true
		}
		if at != expireAt || len(fields) == maxFields {
			flush()
		}
		expireAt, fields = at, append(fields, bytes.Clone(field))
		return true
	})
	flush()
}
