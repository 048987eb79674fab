package stream

import (
	"math"

	"clusternode/internal/command/core"
	"clusternode/object"
	"clusternode/resp"
)

// claim is what XCLAIM and XAUTOCLAIM do with an entry.
type claim struct {
	minIdle int64
	time    int64 // of the delivery, unix ms
	retries int64 // count of deliveries, -1: one more
	force   bool
	justID  bool
	lastID  object.StreamID
	ids     [][]byte
}

// parseClaim reads the arguments of XCLAIM behind the consumer; ok is false
// after an error was replied.
func parseClaim(c *core.Ctx) (o claim, ok bool) {
	o.minIdle, ok = core.IntBetween(c, c.Args[4], math.MinInt64, math.MaxInt64,
		"ERR Invalid min-idle-time argument for XCLAIM")
	if !ok {
		return o, false
	}
	i := 5
	for ; i < len(c.Args); i++ {
		if _, isID := parseStrictID(c.Args[i], 0); !isID {
			break
		}
	}
	o.ids = c.Args[5:i]
	o.retries, o.time = -1, -1
	for ; i < len(c.Args); i++ {
		arg, more := c.Args[i], len(c.Args)-1-i
		switch {
		case core.EqualFold(arg, "force"):
			o.force = true
			continue
		case core.EqualFold(arg, "justid"):
			o.justID = true
			continue
		case more > 0 && core.EqualFold(arg, "idle"):
			if o.time, ok = claimOption(c, i+1, "IDLE"); ok {
				o.time = c.Now - o.time
			}
		case more > 0 && core.EqualFold(arg, "time"):
			o.time, ok = claimOption(c, i+1, "TIME")
		case more > 0 && core.EqualFold(arg, "retrycount"):
			o.retries, ok = claimOption(c, i+1, "RETRYCOUNT")
		case more > 0 && core.EqualFold(arg, "lastid"):
			o.lastID, ok = idArg(c, c.Args[i+1], 0)
		default:
			c.W.Error("ERR Unrecognized XCLAIM option '" + resp.Quoted(arg) + "'")
			return o, false
		}
		if !ok {
			return o, false
		}
		i++
	}
	if o.time < 0 || o.time > c.Now { // not given, or by a clock that differs from ours
		o.time = c.Now
	}
	return o, true
}

func claimOption(c *core.Ctx, i int, name string) (n int64, ok bool) {
	return core.IntBetween(c, c.Args[i], math.MinInt64, math.MaxInt64, "ERR Invalid "+name+" option argument for XCLAIM")
}

// openForClaim opens the group that XCLAIM and XAUTOCLAIM name; ok is false
// after an error was replied.
func openForClaim(c *core.Ctx) (s object.Stream, g object.StreamGroup, ok bool) {
	k := &c.Keys[0]
	s, exists, ok := openStream(c, k)
	if !ok {
		return s, g, false
	}
	if exists {
		var err error
		if g, exists, err = s.OpenGroup(c.Args[2]); err != nil {
			c.W.Error(resp.ErrOOM)
			return s, g, false
		}
	}
	if !exists {
		c.W.Error(noKeyOrGroup(k.Bytes, c.Args[2]))
	}
	return s, g, exists
}

// claimer opens the consumer that claims, who may be new; ok is false after an
// error was replied.
func claimer(c *core.Ctx, g *object.StreamGroup) (consumer object.StreamConsumer, ok bool) {
	consumer, created, err := g.OpenConsumer(c.Args[3], c.Now)
	if err != nil {
		c.W.Error(resp.ErrOOM)
		return consumer, false
	}
	if created {
		propagateConsumer(c, &c.Keys[0], g, c.Args[3])
		groupEvent(c, "xgroup-createconsumer")
	}
	consumer.SetSeen(c.Now)
	return consumer, true
}

func xclaim(c *core.Ctx) {
	c.Read(&c.Keys[0]) // which counts as a hit or miss, whatever the arguments are
	s, g, ok := openForClaim(c)
	if !ok {
		return
	}
	o, ok := parseClaim(c)
	if !ok {
		return
	}
	c.PropagateNothing() // but what becomes of each entry
	consumer, ok := claimer(c, &g)
	if !ok {
		return
	}
	raised := g.LastID().Less(o.lastID)
	if raised {
		g.SetLast(o.lastID)
	}
	mark := len(c.W.Buf)
	list := core.NewBulkList(c.W)
	var err error
	for _, arg := range o.ids {
		id, _ := parseStrictID(arg, 0)
		p, found := g.FindPending(id)
		switch {
		case !s.Has(id): // nor shall it be pending
			if found {
				propagateDropped(c, &c.Keys[0], &g, &p)
				raised = raised && p.Nacked() // XACK does not carry the last ID
				_, err = g.Acknowledge(id)
				c.ChangedMetadata(&c.Keys[0], 1)
			}
		case found:
			_, err = claimOne(c, &list, &s, &g, &consumer, &o, p)
		case o.force:
			p = object.StreamPending{ID: id, Time: math.MinInt64, Count: 1}
			_, err = claimOne(c, &list, &s, &g, &consumer, &o, p)
		}
		if err != nil {
			break
		}
	}
	if list.Len > 0 {
		wakeClaimers(c, &c.Keys[0], &g)
	}
	if raised && list.Len == 0 { // no claim has told it
		propagateGroup(c, &c.Keys[0], &g)
		c.ChangedMetadata(&c.Keys[0], 1)
	}
	if err != nil {
		c.W.Buf = c.W.Buf[:mark]
		c.W.Error(resp.ErrOOM)
		return
	}
	list.Close(nil)
}

// claimOne gives an entry to a consumer and replies it, unless it was delivered
// too short ago.
func claimOne(c *core.Ctx, list *core.BulkList, s *object.Stream, g *object.StreamGroup, consumer *object.StreamConsumer, o *claim, p object.StreamPending) (claimed bool, err error) {
	if o.minIdle > 0 && !p.Nacked() && p.Time > c.Now-o.minIdle {
		return false, nil
	}
	p.Time = o.time
	switch {
	case o.retries >= 0:
		p.Count = uint64(o.retries)
	case !o.justID:
		p.Count = oneMoreDelivery(p.Count)
	}
	if err := g.Assign(consumer, p); err != nil {
		return false, err
	}
	propagateClaim(c, &c.Keys[0], g, c.Args[3], &p)
	if o.justID {
		bulkID(c, p.ID)
	} else {
		replyOne(c, s, p.ID)
	}
	list.Len++
	consumer.SetActive(c.Now)
	c.ChangedMetadata(&c.Keys[0], 1)
	return true, nil
}

// parseAutoClaim reads the arguments of XAUTOCLAIM behind the consumer; ok is
// false after an error was replied.
func parseAutoClaim(c *core.Ctx) (o claim, from object.StreamID, count int64, ok bool) {
	o.minIdle, ok = core.IntBetween(c, c.Args[4], math.MinInt64, math.MaxInt64, "ERR Invalid min-idle-time argument for XAUTOCLAIM")
	if !ok {
		return o, from, 0, false
	}
	if from, ok = startArg(c, c.Args[5]); !ok {
		return o, from, 0, false
	}
	o.time, o.retries, count = c.Now, -1, 100
	for i := 6; i < len(c.Args); i++ {
		switch {
		case i+1 < len(c.Args) && core.EqualFold(c.Args[i], "count"):
			i++
			if count, ok = core.IntBetween(c, c.Args[i], 1, math.MaxInt64/16, "ERR COUNT must be > 0"); !ok {
				return o, from, 0, false
			}
		case core.EqualFold(c.Args[i], "justid"):
			o.justID = true
		default:
			c.W.Error(resp.ErrSyntax)
			return o, from, 0, false
		}
	}
	return o, from, count, true
}

// looksPerClaim is how many entries XAUTOCLAIM looks at for each that it may
// claim.
const looksPerClaim = 10

// xautoclaim goes through what is pending and claims what is idle for long
// enough. Entries that were deleted stop to be pending, and count.
func xautoclaim(c *core.Ctx) {
	c.Read(&c.Keys[0])
	o, next, count, ok := parseAutoClaim(c)
	if !ok {
		return
	}
	s, g, ok := openForClaim(c)
	if !ok {
		return
	}
	consumer, ok := claimer(c, &g)
	if !ok {
		return
	}
	c.PropagateNothing()
	mark := len(c.W.Buf)
	list := core.NewBulkList(c.W)
	var deleted []object.StreamID
	more := true // whether there may be pending entries from next on
	for looks := count * looksPerClaim; more && looks > 0 && count > 0; looks-- {
		p, found := g.NextPending(next)
		if !found {
			more = false
			break
		}
		var err error
		claimed := true
		if s.Has(p.ID) {
			claimed, err = claimOne(c, &list, &s, &g, &consumer, &o, p)
		} else {
			propagateDropped(c, &c.Keys[0], &g, &p)
			_, err = g.Acknowledge(p.ID)
			deleted = append(deleted, p.ID)
			c.ChangedMetadata(&c.Keys[0], 1)
		}
		if err != nil {
			c.W.Buf = c.W.Buf[:mark]
			c.W.Error(resp.ErrOOM)
			return
		}
		if claimed {
			count--
		}
		next, more = p.ID.Next()
	}
	var cursor object.StreamID
	if more {
		if p, found := g.NextPending(next); found {
			cursor = p.ID
		}
	}
	list.Close(claimHead(cursor))
	c.W.Array(len(deleted))
	for _, id := range deleted {
		bulkID(c, id)
	}
}

// claimHead is the beginning of XAUTOCLAIM's reply: an array of three, the
// first of which is an ID.
func claimHead(id object.StreamID) []byte {
	w := resp.Writer{}
	w.Array(3)
	w.Bulk(id.Append(nil))
	return w.Buf
}
