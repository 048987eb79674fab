package stream

import (
	"cmp"
	"math"
	"strconv"

	"clusternode/internal/command/core"
	"clusternode/object"
	"clusternode/resp"
)

// refPolicy says what deleting an entry means for the groups that refer to it.
type refPolicy uint8

const (
	refsDefault refPolicy = iota // no option was given; the same as keepRefs
	keepRefs                     // the entry stays pending
	deleteRefs                   // the entry is acknowledged in every group
	onlyAcked                    // the entry stays unless every group has acknowledged it
)

// parseRefPolicy returns refsDefault for an argument that is not a policy.
func parseRefPolicy(arg []byte) refPolicy {
	switch {
	case core.EqualFold(arg, "keepref"):
		return keepRefs
	case core.EqualFold(arg, "delref"):
		return deleteRefs
	case core.EqualFold(arg, "acked"):
		return onlyAcked
	}
	return refsDefault
}

// The replies of XDELEX and XACKDEL for one ID.
const (
	entryMissing    = -1
	entryDeleted    = 1
	entryReferenced = 2
)

// parseDeletion reads the arguments of XDELEX or XACKDEL from argument i on; ok
// is false after an error was replied.
func parseDeletion(c *core.Ctx, i int) (policy refPolicy, ids [][]byte, ok bool) {
	for ; i < len(c.Args); i++ {
		switch p := parseRefPolicy(c.Args[i]); {
		case p != refsDefault && policy == refsDefault:
			policy = p
		case i+1 < len(c.Args) && core.EqualFold(c.Args[i], "ids"):
			ids, ok = countedIDs(c, i+1, "ERR Number of IDs must be a positive integer", "ERR The `numids` parameter must match the number of arguments")
			if !ok {
				return policy, nil, false
			}
			i += 1 + len(ids)
		default:
			c.W.Error(resp.ErrSyntax)
			return policy, nil, false
		}
	}
	if ids == nil {
		c.W.Error("ERR IDS option is required")
	}
	return policy, ids, ids != nil
}

// countedIDs returns the arguments that the number in argument i counts; ok is
// false after one of the errors was replied.
func countedIDs(c *core.Ctx, i int, badCount, tooFew string) (ids [][]byte, ok bool) {
	n, ok := core.IntBetween(c, c.Args[i], 1, math.MaxInt64, badCount)
	if !ok {
		return nil, false
	}
	if n > int64(len(c.Args)-i-1) {
		c.W.Error(tooFew)
		return nil, false
	}
	return c.Args[i+1 : i+1+int(n)], true
}

func xdelex(c *core.Ctx) {
	s, exists, ok := openStream(c, &c.Keys[0])
	if !ok {
		return
	}
	if policy, args, ok := parseDeletion(c, 2); ok {
		deleteEntries(c, &s, exists, nil, policy, args)
	}
}

func xackdel(c *core.Ctx) {
	s, exists, ok := openGroups(c, &c.Keys[0])
	if !ok {
		return
	}
	policy, args, ok := parseDeletion(c, 3)
	if !ok {
		return
	}
	if exists {
		_, exists = s.Group(c.Args[2])
	}
	deleteEntries(c, &s, exists, c.Args[2:3], policy, args)
}

// deleteEntries runs XDELEX or, if group has a name, XACKDEL. Replicas get XACK
// and XDEL.
func deleteEntries(c *core.Ctx, s *object.Stream, exists bool, group [][]byte, policy refPolicy, args [][]byte) {
	if !exists {
		c.W.Array(len(args))
		for range args {
			c.W.Int(entryMissing)
		}
		return
	}
	ids, ok := idArgs(c, args)
	if !ok {
		return
	}
	c.PropagateNothing()
	k, length, mark := &c.Keys[0], s.Len(), len(c.W.Buf)
	c.W.Array(len(ids))
	for _, id := range ids {
		result, err := deleteEntry(c, s, group, policy, id)
		if err != nil {
			c.W.Buf = c.W.Buf[:mark]
			c.W.Error(resp.ErrOOM)
			break
		}
		c.W.Int(result)
	}
	if s.Len() < length {
		c.Signal(k)
		c.Notify(core.NotifyStream, "xdel", k)
	}
}

func deleteEntry(c *core.Ctx, s *object.Stream, group [][]byte, policy refPolicy, id object.StreamID) (result int64, err error) {
	result = entryMissing
	for _, name := range group {
		if was, err := acknowledge(c, s, name, id); !was || err != nil {
			return result, err
		}
		result = entryDeleted // even if the entry was deleted before
	}
	switch {
	case policy == onlyAcked && s.Referenced(id):
		return entryReferenced, nil
	case policy == deleteRefs:
		if err := acknowledgeEverywhere(c, s, id); err != nil {
			return result, err
		}
	}
	was, err := s.Delete(id)
	if was {
		var text [41]byte
		c.Propagate(c.Keys[0].DB, wordXdel, c.Keys[0].Bytes, id.Append(text[:0]))
		c.Dirty(1)
		result = entryDeleted
	}
	return result, err
}

// acknowledge acknowledges an entry in a group that exists, and replicates that.
func acknowledge(c *core.Ctx, s *object.Stream, group []byte, id object.StreamID) (was bool, err error) {
	g, _, err := s.OpenGroup(group)
	if err != nil {
		return false, err
	}
	if was, err = g.Acknowledge(id); was {
		propagateAck(c, &c.Keys[0], group, id)
		c.ChangedMetadata(&c.Keys[0], 1)
	}
	return was, err
}

func acknowledgeEverywhere(c *core.Ctx, s *object.Stream, id object.StreamID) error {
	var names []string // copies, because opening a group may move the others
	s.EachGroup(func(g *object.StreamGroup) bool {
		if _, pending := g.FindPending(id); pending {
			names = append(names, string(g.Name()))
		}
		return true
	})
	for _, name := range names {
		if _, err := acknowledge(c, s, []byte(name), id); err != nil {
			return err
		}
	}
	return nil
}

// trimWithPolicy trims for an XADD or XTRIM that has options of Redis 8, and
// replicates the result as an XTRIM of its own. That needs an option of Redis 8
// only if ACKED has kept an entry in front of a deleted one.
func trimWithPolicy(c *core.Ctx, s *object.Stream, o *addOptions) (n int64, err error) {
	var last object.StreamID
	var ackErr error
	if o.refs == deleteRefs || o.refs == onlyAcked {
		n, err = s.TrimEntries(o.trim, o.refs == onlyAcked, func(id object.StreamID) {
			if last = id; o.refs == deleteRefs && ackErr == nil {
				ackErr = acknowledgeEverywhere(c, s, id)
			}
		})
	} else {
		n, err = s.Trim(o.trim)
	}
	if n == 0 {
		return 0, err
	}
	propagateTrim(c, s, last)
	return n, cmp.Or(err, ackErr)
}

// propagateTrim replicates a trim. last is the highest ID that TrimEntries deleted, or 0-0 after Trim.
func propagateTrim(c *core.Ctx, s *object.Stream, last object.StreamID) {
	var text [41]byte
	k := &c.Keys[0]
	switch next, ok := last.Next(); {
	case s.Len() == 0 || !s.FirstID().Less(last):
		c.Propagate(k.DB, wordXtrim, k.Bytes, wordMaxLen, strconv.AppendUint(text[:0], s.Len(), 10))
	case ok: // Unlike MAXLEN with ACKED, this does not depend on the replica's pack boundaries.
		c.Propagate(k.DB, wordXtrim, k.Bytes, wordMinID, next.Append(text[:0]), wordAcked)
	default: // the highest possible ID
		c.Propagate(k.DB, wordXtrim, k.Bytes, wordMaxLen, core.WordZero, wordAcked)
	}
}
