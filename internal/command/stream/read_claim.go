package stream

import (
	"math"

	"clusternode/internal/command/core"
	"clusternode/object"
	"clusternode/resp"
)

// XREADGROUP CLAIM delivers idle pending entries in front of new ones. Each
// entry of the reply also has its idle time and its earlier deliveries.

// parseMinIdle reads the argument of CLAIM; problem is the error to reply, or "".
func parseMinIdle(arg []byte, grouped bool) (ms int64, problem string) {
	ms, ok := resp.ParseInt(arg)
	switch {
	case !grouped:
		return 0, "ERR The CLAIM option is only supported by XREADGROUP. You called XREAD instead."
	case !ok:
		return 0, "ERR min-idle-time is not an integer or out of range"
	case ms < 0:
		return 0, "ERR min-idle-time must be a positive integer"
	}
	return ms, ""
}

// idleEntries returns the pending entries that o may claim, longest idle first.
// If another one will be idle for long enough later, it lowers o.retry to then.
// Entries that were deleted stay pending, as in Redis.
func idleEntries(c *core.Ctx, s *object.Stream, g *object.StreamGroup, o *readOptions) (idle []object.StreamPending, err error) {
	if err := g.IndexPending(); err != nil {
		return nil, err
	}
	g.EachQueued(func(p object.StreamPending) bool {
		switch {
		case !s.Has(p.ID):
			return true
		case o.minIdle > 0 && p.Time > c.Now-o.minIdle:
			if at := p.Time + o.minIdle; at > c.Now && (o.retry == 0 || at < o.retry) { // unless it overflows
				o.retry = at
			}
			return false
		}
		idle = append(idle, p)
		return int64(len(idle)) != o.count
	})
	return idle, nil
}

// reclaim gives idle entries to a consumer and replies them.
func reclaim(c *core.Ctx, list *core.BulkList, k *core.Key, s *object.Stream, g *object.StreamGroup, consumer *object.StreamConsumer, idle []object.StreamPending) error {
	for _, was := range idle {
		p := object.StreamPending{ID: was.ID, Time: c.Now, Count: oneMoreDelivery(was.Count)}
		if err := g.Assign(consumer, p); err != nil {
			return err
		}
		consumer.SetActive(c.Now)
		propagateClaim(c, k, g, consumer.Name(), &p)
		it := s.Iter(p.ID, p.ID, false)
		it.Next()
		replyClaimed(c, &it, max(c.Now-was.Time, 0), was.Count)
		list.Len++
	}
	return nil
}

func replyClaimed(c *core.Ctx, it *object.StreamIter, idle int64, deliveries uint64) {
	c.W.Array(4)
	replyEntryParts(c, it)
	c.W.Int(idle)
	c.W.Int(int64(deliveries))
}

// oneMoreDelivery increments a delivery count, but keeps the mark of XNACK FATAL.
func oneMoreDelivery(count uint64) uint64 {
	if count == math.MaxInt64 {
		return count
	}
	return count + 1
}

// wakeClaimers retries the clients that are blocked in XREADGROUP CLAIM after
// pending entries have changed: they can claim them, or need a new timer.
func wakeClaimers(c *core.Ctx, k *core.Key, g *object.StreamGroup) {
	if g.Indexed() && k.Part.AwaitsRemoval(k.Bytes) {
		core.MarkReady(c, k)
	}
}
