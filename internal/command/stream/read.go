package stream

import (
	"math"

	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/resp"
)

const (
	errGroupOption = "ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead."
	errNoAckOption = "ERR The NOACK option is only supported by XREADGROUP. You called XREAD instead."
	errNoGroup     = "ERR Missing GROUP option for XREADGROUP"
	errDollarGroup = "ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, or use the > ID to get new messages. The $ ID would just return an empty result set."
	errLastGroup   = "ERR The + ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, or use the > ID to get new messages. The + ID would just return an empty result set."
	errNewAlone    = "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option."
)

// streamsKeys finds the keys behind STREAMS, which may also be the name of a
// group or a key.
func streamsKeys(args [][]byte, out []core.KeyPos) ([]core.KeyPos, bool) {
	for i := 1; i < len(args); i++ {
		switch {
		case core.EqualFold(args[i], "block"), core.EqualFold(args[i], "count"), core.EqualFold(args[i], "claim"):
			i++
		case core.EqualFold(args[i], "group"):
			i += 2
		case core.EqualFold(args[i], "noack"):
		case core.EqualFold(args[i], "streams"):
			n := len(args) - i - 1
			if n == 0 || n%2 != 0 {
				return out, false
			}
			for j := range n / 2 {
				out = append(out, core.KeyPos{Arg: i + 1 + j, Flags: core.KeyRO | core.KeyAccess})
			}
			return out, true
		default:
			return out, false
		}
	}
	return out, false
}

// readOptions are the arguments of XREAD and XREADGROUP.
type readOptions struct {
	group, consumer []byte // nil: XREAD
	count           int64  // 0: all
	block           bool
	until           int64 // with block: unix ms, 0 for ever
	noAck           bool
	claim           bool
	minIdle         int64 // with claim, ms
	retry           int64 // with claim: when the next pending entry is idle enough, unix ms; 0: never
	streams         int   // first argument behind STREAMS
}

// parseRead reads them; problem is the error to reply, "" if there is none.
func parseRead(c *core.Ctx, grouped bool) (o readOptions, problem string) {
	for i := 1; i < len(c.Args); i++ {
		arg, more := c.Args[i], len(c.Args)-i-1
		switch {
		case more > 0 && core.EqualFold(arg, "block"):
			i++
			o.block = true
			o.until, problem = core.TimeoutMillis(c.Args[i], c.Now)
		case more > 0 && core.EqualFold(arg, "count"):
			i++
			o.count, problem = core.ParseBetween(c.Args[i], math.MinInt64, math.MaxInt64, "")
			o.count = max(o.count, 0)
		case more > 0 && core.EqualFold(arg, "claim"):
			i++
			o.claim = true
			o.minIdle, problem = parseMinIdle(c.Args[i], grouped)
		case more > 0 && core.EqualFold(arg, "streams"):
			o.streams = i + 1
			if more%2 != 0 {
				return o, unbalanced(c, grouped)
			}
			if grouped && o.group == nil {
				return o, errNoGroup
			}
			return o, ""
		case more > 1 && core.EqualFold(arg, "group"):
			if !grouped {
				return o, errGroupOption
			}
			o.group, o.consumer = c.Args[i+1], c.Args[i+2]
			i += 2
		case core.EqualFold(arg, "noack"):
			if !grouped {
				return o, errNoAckOption
			}
			o.noAck = true
		default:
			return o, resp.ErrSyntax
		}
		if problem != "" {
			return o, problem
		}
	}
	return o, resp.ErrSyntax
}

func unbalanced(c *core.Ctx, grouped bool) string {
	choices := "an ID or '$'"
	if grouped {
		choices = "an ID or '>'"
	} else if streamsOfRedis88(c) {
		choices = "an ID, '+', or '$'"
	}
	return "ERR Unbalanced '" + c.Spec.FullName() + "' list of streams: for each stream key " + choices + " must be specified."
}

// waitForEntries makes the client wait for entries behind those IDs. "$" is what
// it was when the command came, so the arguments say that from now on. A group
// may go with its stream while somebody waits for it.
func waitForEntries(c *core.Ctx, o *readOptions, from []object.StreamID) {
	ids := c.Args[o.streams+len(c.Keys):]
	for i := range ids {
		if string(ids[i]) == "$" {
			ids[i] = from[i].Append(nil)
		}
	}
	c.Block(core.Wait{Keys: c.Keys, Until: o.until, Type: keyspace.TypeStream, Gone: o.group != nil, Retry: o.retry})
}

func xread(c *core.Ctx)      { runXread(c, false) }
func xreadgroup(c *core.Ctx) { runXread(c, true) }

func runXread(c *core.Ctx, grouped bool) {
	o, problem := parseRead(c, grouped)
	if problem == "" && len(c.Keys) != (len(c.Args)-o.streams)/2 {
		problem = resp.ErrSyntax
	}
	if problem != "" {
		c.W.Error(problem)
		return
	}
	if grouped {
		c.PropagateNothing() // but what becomes of each entry
	}
	from := make([]object.StreamID, len(c.Keys))
	for i := range c.Keys {
		var ok bool
		if from[i], ok = readFrom(c, i, &o); !ok {
			return
		}
	}
	mark := len(c.W.Buf)
	list := core.NewBulkList(c.W)
	for i := range c.Keys {
		var ok bool
		if o.group == nil {
			ok = readNew(c, &list, &c.Keys[i], from[i], o.count)
		} else {
			ok = readForGroup(c, &list, &c.Keys[i], from[i], &o)
		}
		if !ok {
			core.DropReply(c, mark)
			return
		}
	}
	switch {
	case list.Len > 0:
		list.CloseAs('%', nil)
	case o.block && c.CanWait():
		waitForEntries(c, &o, from)
	default:
		c.W.NullArray()
	}
}

// readFrom is the ID behind which key number i is read, the highest for ">". It
// checks that the group exists; ok is false after an error was replied.
func readFrom(c *core.Ctx, i int, o *readOptions) (id object.StreamID, ok bool) {
	k, arg := &c.Keys[i], c.Args[o.streams+len(c.Keys)+i]
	s, exists, ok := readStream(c, k)
	if !ok {
		return id, false
	}
	if o.group != nil {
		found := false
		if exists {
			_, found = s.Group(o.group)
		}
		if !found {
			c.W.Error("NOGROUP No such key '" + resp.Quoted(k.Bytes) + "' or consumer group '" + resp.Quoted(o.group) + "' in XREADGROUP with GROUP option")
			return id, false
		}
	}
	switch {
	case string(arg) == "$":
		if o.group != nil {
			c.W.Error(errDollarGroup)
			return id, false
		}
		if exists {
			id = s.LastID()
		}
		return id, true
	case string(arg) == "+": // the last entry; a client that blocks gets the last one at that time
		if o.group != nil {
			c.W.Error(errLastGroup)
			return id, false
		}
		if exists {
			if last, any := s.LastEntry(); any {
				id, _ = last.Prev()
			}
		}
		return id, true
	case string(arg) == ">":
		if o.group == nil {
			c.W.Error(errNewAlone)
			return id, false
		}
		return object.MaxStreamID, true
	}
	return idArg(c, arg, 0)
}

// startStream begins the reply of one stream.
func startStream(c *core.Ctx, list *core.BulkList, k *core.Key) {
	list.Len++
	if c.W.Proto < 3 {
		c.W.Array(2)
	}
	c.W.Bulk(k.Bytes)
}

// readNew replies the entries of a stream behind an ID, if there are any.
func readNew(c *core.Ctx, list *core.BulkList, k *core.Key, from object.StreamID, count int64) (ok bool) {
	s, exists, ok := readStream(c, k)
	if !ok || !exists {
		return ok
	}
	if last, any := s.LastEntry(); !any || !from.Less(last) {
		return true
	}
	from, _ = from.Next()
	startStream(c, list, k)
	replyEntries(c, &s, from, object.MaxStreamID, false, count)
	return true
}

// readForGroup replies what a consumer gets of a stream: new entries, or, for
// any other ID than ">", those that it has not acknowledged. ok is false after
// an error was replied.
func readForGroup(c *core.Ctx, list *core.BulkList, k *core.Key, from object.StreamID, o *readOptions) (ok bool) {
	s, exists, ok := openGroups(c, k)
	if !ok || !exists {
		return ok
	}
	g, _, err := s.OpenGroup(o.group)
	if err != nil {
		c.W.Error(resp.ErrOOM)
		return false
	}
	consumer, created, err := g.OpenConsumer(o.consumer, c.Now)
	if err != nil {
		c.W.Error(resp.ErrOOM)
		return false
	}
	if created {
		propagateConsumer(c, k, &g, o.consumer)
		c.ChangedMetadata(k, 1)
		c.Notify(core.NotifyStream, "xgroup-createconsumer", k)
	}
	consumer.SetSeen(c.Now)
	if from != object.MaxStreamID {
		from, _ = from.Next()
		startStream(c, list, k)
		c.ChangedMetadata(k, 1)
		return replyHistory(c, k, &s, &g, &consumer, from, o.count)
	}
	var idle []object.StreamPending
	if o.claim {
		if idle, err = idleEntries(c, &s, &g, o); err != nil {
			c.W.Error(resp.ErrOOM)
			return false
		}
	}
	last, any := s.LastEntry()
	unread := any && g.LastID().Less(last)
	if !unread && len(idle) == 0 {
		return true
	}
	startStream(c, list, k)
	c.ChangedMetadata(k, 1)
	entries := core.NewBulkList(c.W)
	if reclaim(c, &entries, k, &s, &g, &consumer, idle) != nil {
		c.W.Error(resp.ErrOOM)
		return false
	}
	if unread && (o.count == 0 || int64(entries.Len) < o.count) {
		from, _ = g.LastID().Next()
		ok = deliver(c, &entries, k, &s, &g, &consumer, from, o)
		propagateGroup(c, k, &g)
		wakeClaimers(c, k, &g)
	}
	if ok {
		entries.Close(nil)
	}
	return ok
}

// deliver replies entries that the group has not seen and makes them pending.
// ok is false after an error was replied.
func deliver(c *core.Ctx, list *core.BulkList, k *core.Key, s *object.Stream, g *object.StreamGroup, consumer *object.StreamConsumer, from object.StreamID, o *readOptions) (ok bool) {
	it := s.Iter(from, object.MaxStreamID, false)
	for it.Next() {
		p := object.StreamPending{ID: it.ID, Time: c.Now, Count: 1}
		if !o.noAck {
			if err := g.Assign(consumer, p); err != nil {
				c.W.Error(resp.ErrOOM)
				return false
			}
			consumer.SetActive(c.Now)
		}
		g.Advance(s, it.ID)
		if !o.noAck {
			propagateClaim(c, k, g, o.consumer, &p)
		}
		if o.claim {
			replyClaimed(c, &it, 0, 0)
		} else {
			replyEntry(c, &it)
		}
		if list.Len++; int64(list.Len) == o.count {
			break
		}
	}
	return true
}

// replyHistory replies what a consumer has pending from an ID on, and counts
// that as another delivery. ok is false after an error was replied.
func replyHistory(c *core.Ctx, k *core.Key, s *object.Stream, g *object.StreamGroup, consumer *object.StreamConsumer, from object.StreamID, count int64) (ok bool) {
	list := core.NewBulkList(c.W)
	var err error
	consumer.EachPending(from, func(id object.StreamID) bool {
		if !replyOne(c, s, id) { // it was deleted meanwhile
			c.W.Array(2)
			bulkID(c, id)
			c.W.NullArray()
		} else if err = redeliver(c, k, g, consumer, id); err != nil {
			return false
		}
		list.Len++
		return int64(list.Len) != count
	})
	if err != nil {
		c.W.Error(resp.ErrOOM)
		return false
	}
	list.Close(nil)
	return true
}

// redeliver counts another delivery of an entry to the consumer that has it.
func redeliver(c *core.Ctx, k *core.Key, g *object.StreamGroup, consumer *object.StreamConsumer,
	id object.StreamID) error {
	p, _ := g.FindPending(id)
	p.ID, p.Time = id, c.Now
	p.Count = oneMoreDelivery(p.Count)
	if err := g.Assign(consumer, p); err != nil {
		return err
	}
	propagateClaim(c, k, g, consumer.Name(), &p)
	return nil
}
