package stream

import (
	"clusternode/internal/command/core"
	"clusternode/object"
	"clusternode/resp"
)

// infoStream looks up the key of an XINFO subcommand; ok is false after an error
// was replied.
func infoStream(c *core.Ctx) (s object.Stream, ok bool) {
	s, exists, ok := readStream(c, &c.Keys[0])
	if ok && !exists {
		c.W.Error(resp.ErrNoSuchKey)
		return s, false
	}
	return s, ok
}

// infoInt and its like reply a name and a value.
func infoInt(c *core.Ctx, name string, n int64) {
	c.W.BulkString(name)
	c.W.Int(n)
}

func infoID(c *core.Ctx, name string, id object.StreamID) {
	c.W.BulkString(name)
	bulkID(c, id)
}

func infoBulk(c *core.Ctx, name string, b []byte) {
	c.W.BulkString(name)
	c.W.Bulk(b)
}

// infoMaybe replies a number that may not be known.
func infoMaybe(c *core.Ctx, name string, n int64, known bool) {
	c.W.BulkString(name)
	if known {
		c.W.Int(n)
	} else {
		c.W.Null()
	}
}

// defaultFullCount is the COUNT of XINFO STREAM FULL if it has none.
const defaultFullCount = 10

// fullCount reads the options of XINFO STREAM; ok is false after an error was
// replied.
func fullCount(c *core.Ctx) (full bool, count int64, ok bool) {
	count = defaultFullCount
	switch n := len(c.Args) - 3; {
	case n == 0:
		return false, 0, true
	case n != 1 && n != 3, !core.EqualFold(c.Args[3], "full"), n == 3 && !core.EqualFold(c.Args[4], "count"):
		groupSyntax(c)
		return false, 0, false
	case n == 3:
		if count, ok = core.IntArg(c, c.Args[5]); !ok {
			return false, 0, false
		}
		if count < 0 {
			count = defaultFullCount
		}
	}
	return true, count, true
}

func xinfoStream(c *core.Ctx) {
	s, ok := infoStream(c)
	if !ok {
		return
	}
	full, count, ok := fullCount(c)
	if !ok {
		return
	}
	fields := 10
	if full {
		fields = 9
	}
	_, idempotent := s.IdmpLimits()
	idempotent = idempotent || streamsOfRedis88(c)
	if idempotent {
		fields += idmpInfoFields
	}
	c.W.Map(fields)
	infoInt(c, "length", int64(s.Len()))
	infoInt(c, "radix-tree-keys", int64(s.Nodes()))
	infoInt(c, "radix-tree-nodes", treeNodes(&s))
	infoID(c, "last-generated-id", s.LastID())
	infoID(c, "max-deleted-entry-id", s.MaxDeletedID())
	infoInt(c, "entries-added", int64(s.Added()))
	infoID(c, "recorded-first-entry-id", s.FirstID())
	if idempotent {
		infoIdempotency(c, &s)
	}
	if full {
		c.W.BulkString("entries")
		replyEntries(c, &s, object.StreamID{}, object.MaxStreamID, false, count)
		fullGroups(c, &s, count)
		return
	}
	infoInt(c, "groups", int64(s.Groups()))
	infoEntry(c, "first-entry", &s, false)
	infoEntry(c, "last-entry", &s, true)
}

// treeNodes is what there is of the tree: packs of entries, and the branches and
// leaves that lead to them. An empty one counts as a node.
func treeNodes(s *object.Stream) int64 { return max(1, int64(s.Nodes()+s.Blocks())) }

// infoEntry replies the first or last entry.
func infoEntry(c *core.Ctx, name string, s *object.Stream, last bool) {
	c.W.BulkString(name)
	it := s.Iter(object.StreamID{}, object.MaxStreamID, last)
	if it.Next() {
		replyEntry(c, &it)
	} else {
		c.W.Null()
	}
}

// fullGroups replies all about consumer groups, with count pending entries of
// each group and consumer, 0 being all.
func fullGroups(c *core.Ctx, s *object.Stream, count int64) {
	c.W.BulkString("groups")
	c.W.Array(s.Groups())
	s.EachGroup(func(g *object.StreamGroup) bool {
		showNacked := g.Nacked() > 0 || streamsOfRedis88(c)
		if showNacked {
			c.W.Map(8)
		} else {
			c.W.Map(7)
		}
		groupFacts(c, s, g, "")
		infoInt(c, "pel-count", int64(g.Pending()))
		if showNacked {
			infoInt(c, "nacked-count", int64(g.Nacked()))
		}
		c.W.BulkString("pending")
		list := core.NewBulkList(c.W)
		g.EachPending(object.StreamID{}, func(p object.StreamPending) bool {
			c.W.Array(4)
			bulkID(c, p.ID)
			c.W.Bulk(g.ConsumerName(p.Consumer))
			c.W.Int(p.Time)
			c.W.Int(int64(p.Count))
			list.Len++
			return int64(list.Len) != count
		})
		list.Close(nil)
		c.W.BulkString("consumers")
		c.W.Array(g.Consumers())
		g.EachConsumer(func(consumer *object.StreamConsumer) bool {
			fullConsumer(c, g, consumer, count)
			return true
		})
		return true
	})
}

// groupFacts replies what XINFO GROUPS and FULL say of a group, the first with
// the number of pending entries in between.
func groupFacts(c *core.Ctx, s *object.Stream, g *object.StreamGroup, pending string) {
	infoBulk(c, "name", g.Name())
	if pending != "" {
		infoInt(c, "consumers", int64(g.Consumers()))
		infoInt(c, pending, int64(g.Pending()))
	}
	infoID(c, "last-delivered-id", g.LastID())
	infoMaybe(c, "entries-read", g.Read(), g.Read() != object.UnknownRead)
	lag, known := g.Lag(s)
	infoMaybe(c, "lag", lag, known)
}

func fullConsumer(c *core.Ctx, g *object.StreamGroup, consumer *object.StreamConsumer, count int64) {
	c.W.Map(5)
	infoBulk(c, "name", consumer.Name())
	infoInt(c, "seen-time", consumer.Seen())
	infoInt(c, "active-time", consumer.Active())
	infoInt(c, "pel-count", int64(consumer.Pending()))
	c.W.BulkString("pending")
	list := core.NewBulkList(c.W)
	consumer.EachPending(object.StreamID{}, func(id object.StreamID) bool {
		p, _ := g.FindPending(id)
		c.W.Array(3)
		bulkID(c, id)
		c.W.Int(p.Time)
		c.W.Int(int64(p.Count))
		list.Len++
		return int64(list.Len) != count
	})
	list.Close(nil)
}

func xinfoGroups(c *core.Ctx) {
	s, ok := infoStream(c)
	if !ok {
		return
	}
	c.W.Array(s.Groups())
	s.EachGroup(func(g *object.StreamGroup) bool {
		c.W.Map(6)
		groupFacts(c, &s, g, "pending")
		return true
	})
}

func xinfoConsumers(c *core.Ctx) {
	s, ok := infoStream(c)
	if !ok {
		return
	}
	g, found := s.Group(c.Args[3])
	if !found {
		c.W.Error(noGroupFor(c.Args[3], c.Keys[0].Bytes))
		return
	}
	c.W.Array(g.Consumers())
	g.EachConsumer(func(consumer *object.StreamConsumer) bool {
		inactive := int64(-1)
		if at := consumer.Active(); at >= 0 {
			inactive = max(c.Now-at, 0)
		}
		c.W.Map(4)
		infoBulk(c, "name", consumer.Name())
		infoInt(c, "pending", int64(consumer.Pending()))
		infoInt(c, "idle", max(c.Now-consumer.Seen(), 0))
		infoInt(c, "inactive", inactive)
		return true
	})
}
