package stream

import (
	"slices"
	"strconv"

	"clusternode/internal/command/core"
	"clusternode/object"
)

// streamsOfRedis88 reports whether the client gets the behavior of Redis 8.8 where that differs from 7.2. It is false
// for the replication stream and the AOF, so a write that depends on it must replicate its result.
func streamsOfRedis88(c *core.Ctx) bool { return c.C.Has(core.ClientTenant) }

// capEntriesRead returns the ENTRIESREAD that XGROUP CREATE or SETID stores. Redis 8.8 caps it at the entries added.
func capEntriesRead(c *core.Ctx, s *object.Stream, read int64) int64 {
	if !streamsOfRedis88(c) || read == object.UnknownRead || uint64(read) <= s.Added() {
		return read
	}
	return int64(s.Added())
}

// rewriteEntriesRead replicates a successful XGROUP CREATE or SETID with the ENTRIESREAD that it has stored.
func rewriteEntriesRead(c *core.Ctx, given, stored int64) {
	if given == stored {
		return
	}
	args := slices.Clone(c.Args)
	for i := 5; i+1 < len(args); i++ {
		if core.EqualFold(args[i], "entriesread") {
			args[i+1] = strconv.AppendInt(nil, stored, 10)
		}
	}
	c.Rewrite(args...)
}
