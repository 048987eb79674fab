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

// capEntriesRead returns the ENTRIESREAD that XGROUP CREATE or SETID stores. A client's is capped at the entries added,
// so that the lag is never negative.
func capEntriesRead(c *core.Ctx, s *object.Stream, read int64) int64 {
	if core.FromPrimary(c) || read == object.UnknownRead || uint64(read) <= s.Added() {
		return read
	}
	return int64(s.Added())
}

// capGroups applies that cap to all groups after XSETID, and replicates the new counters.
func capGroups(c *core.Ctx, s *object.Stream) error {
	var ahead [][]byte
	s.EachGroup(func(g *object.StreamGroup) bool {
		if capEntriesRead(c, s, g.Read()) != g.Read() {
			ahead = append(ahead, slices.Clone(g.Name()))
		}
		return true
	})
	for _, name := range ahead {
		g, _, err := s.OpenGroup(name)
		if err != nil {
			return err
		}
		g.SetRead(capEntriesRead(c, s, g.Read()))
		propagateGroup(c, &c.Keys[0], &g)
	}
	return nil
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
