package zset

import (
	"math"
	"strconv"

	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/resp"
)

// These words appear in effects, spelled as Redis replicates them.
var (
	wordZpopmin = []byte("ZPOPMIN")
	wordZpopmax = []byte("ZPOPMAX")
)

func costOfZpop(c *core.Ctx) int64 {
	if len(c.Args) < 3 {
		return 0
	}
	n, _ := resp.ParseInt(c.Args[2])
	return min(max(n, 0), int64(zsetLen(&c.Keys[0]))) * NanosPerScored
}

// costOfZmpop is for ZMPOP, or with one more argument before the keys for BZMPOP.
func costOfZmpop(more int) func(c *core.Ctx) int64 {
	return func(c *core.Ctx) int64 {
		_, count, _ := zmpopArgs(c.Args[more:])
		longest := 0
		for i := 0; i < len(c.Keys) && count > 1; i++ {
			longest = max(longest, zsetLen(&c.Keys[i]))
		}
		return core.CostOfKeys(c) + min(count, int64(longest))*NanosPerScored
	}
}

// zpop is ZPOPMIN, and ZPOPMAX if last is set.
func zpop(c *core.Ctx, last bool) {
	count, counted, ok := int64(1), len(c.Args) > 2, true
	if len(c.Args) > 3 {
		c.W.Error(resp.ErrSyntax)
		return
	}
	if counted {
		if count, ok = core.IntBetween(c, c.Args[2], 0, math.MaxInt64, "ERR value is out of range, must be positive"); !ok {
			return
		}
	}
	k := &c.Keys[0]
	z, exists, ok := openZSet(c, k)
	if !ok {
		return
	}
	if !exists || count == 0 {
		c.W.Array(0)
		return
	}
	popScored(c, k, &z, last, int(min(count, int64(z.Len()))), counted && c.W.Proto > 2)
}

// popScored replies and removes the first or last n members, as pairs if nested
// is set.
func popScored(c *core.Ctx, k *core.Key, z *object.ZSet, last bool, n int, nested bool) {
	mark := len(c.W.Buf)
	if nested {
		c.W.Array(n)
	} else {
		c.W.Array(2 * n)
	}
	from := 0
	if last {
		from = z.Len() - 1
	}
	var buf object.ScoreBuf
	it := z.At(from)
	for range n {
		if nested {
			c.W.Array(2)
		}
		c.W.Bulk(it.Member())
		c.W.FormattedDouble(it.ScoreText(&buf))
		if last {
			it.Prev()
		} else {
			it.Next()
		}
	}
	event := "zpopmin"
	if last {
		from, event = z.Len()-n, "zpopmax"
	}
	before := z.Len()
	if before == n {
		c.Dirty(n - 1)
		core.CollectionChanged(c, k, core.NotifyZSet, event, true)
		return
	}
	if err := z.RemoveRange(from, n); err != nil {
		removedScored(c, k, event, z, before-z.Len())
		c.W.Error(resp.ErrOOM)
		core.DropReply(c, mark)
		return
	}
	removedScored(c, k, event, z, n)
}

// popScoredWord is the command that takes members from an end of a sorted set.
func popScoredWord(last bool) []byte {
	if last {
		return wordZpopmax
	}
	return wordZpopmin
}

// zmpopArgs reads everything but the keys; problem is the error to reply.
func zmpopArgs(args [][]byte) (last bool, count int64, problem string) {
	keys, problem := core.ParseBetween(args[1], 1, math.MaxInt64, "ERR numkeys should be greater than 0")
	if problem != "" {
		return false, 0, problem
	}
	if keys > int64(len(args)-3) {
		return false, 0, resp.ErrSyntax
	}
	rest := args[2+keys:]
	last = core.EqualFold(rest[0], "max")
	if !last && !core.EqualFold(rest[0], "min") {
		return false, 0, resp.ErrSyntax
	}
	count = 1
	counted := false
	for i := 1; i < len(rest); i += 2 {
		if counted || i+1 == len(rest) || !core.EqualFold(rest[i], "count") {
			return false, 0, resp.ErrSyntax
		}
		if count, problem = core.ParseBetween(rest[i+1], 1, math.MaxInt64,
			"ERR count should be greater than 0"); problem != "" {
			return false, 0, problem
		}
		counted = true
	}
	return last, count, ""
}

// zmpop is ZMPOP for args, which may be those of BZMPOP behind its timeout;
// missing replies when there is no member.
func zmpop(c *core.Ctx, args [][]byte, missing func()) {
	last, count, problem := zmpopArgs(args)
	if problem != "" {
		c.W.Error(problem)
		return
	}
	popFirstScored(c, func(k *core.Key, z *object.ZSet) {
		c.W.Array(2)
		c.W.Bulk(k.Bytes)
		n := min(count, int64(z.Len()))
		if c.Propagates() {
			var num [20]byte
			c.Rewrite(popScoredWord(last), k.Bytes, strconv.AppendInt(num[:0], n, 10))
		}
		popScored(c, k, z, last, int(n), true)
	}, missing)
}

// popFirstScored calls pop with the first of the command's keys that has a
// sorted set; missing replies when none has one.
func popFirstScored(c *core.Ctx, pop func(k *core.Key, z *object.ZSet), missing func()) {
	for i := range c.Keys {
		k := &c.Keys[i]
		z, exists, ok := openZSet(c, k)
		if !ok {
			return
		}
		if exists {
			pop(k, &z)
			return
		}
	}
	missing()
}

func costOfZrandmember(c *core.Ctx) int64 {
	if len(c.Args) < 3 {
		return 0
	}
	return core.CostOfCount(c, zsetLen(&c.Keys[0]))
}

func zrandmember(c *core.Ctx) {
	withScores := len(c.Args) == 4
	switch {
	case len(c.Args) == 2:
		z, exists, ok := Read(c, &c.Keys[0])
		switch {
		case !ok:
		case !exists:
			c.W.Null()
		default:
			it := z.At(c.Rand.IntN(z.Len()))
			c.W.Bulk(it.Member())
		}
		return
	}
	count, ok := core.IntBetween(c, c.Args[2], -math.MaxInt64, math.MaxInt64, "")
	if !ok {
		return
	}
	switch {
	case len(c.Args) > 4 || withScores && !core.EqualFold(c.Args[3], "withscores"):
		c.W.Error(resp.ErrSyntax)
		return
	case withScores && (count < -math.MaxInt64/2 || count > math.MaxInt64/2):
		c.W.Error(core.ErrRandomReply)
		return
	}
	z, exists, ok := Read(c, &c.Keys[0])
	switch {
	case !ok:
	case !exists || count == 0:
		c.W.Array(0)
	case count < 0:
		pickScored(c, &z, -count, withScores)
	default:
		pickDifferent(c, &z, int(min(count, int64(z.Len()))), withScores)
	}
}

// pickScored replies count members, each picked among all.
func pickScored(c *core.Ctx, z *object.ZSet, count int64, withScores bool) {
	if count > core.MaxRandomReply/6 {
		c.W.Error(core.ErrRandomReply)
		return
	}
	mark, dropped := len(c.W.Buf), c.W.Dropped
	core.BeginPairs(c, int(count), withScores)
	n := z.Len()
	for ; count > 0 && c.W.Dropped == dropped; count-- {
		it := z.At(c.Rand.IntN(n))
		replyAt(c, &it, withScores)
		if len(c.W.Buf)-mark > core.MaxRandomReply {
			c.W.Error(core.ErrRandomReply)
			core.DropReply(c, mark)
			return
		}
	}
}

// pickDifferent replies count different members, in their order; all subsets of
// that size are equally likely.
func pickDifferent(c *core.Ctx, z *object.ZSet, count int, withScores bool) {
	n := z.Len()
	core.BeginPairs(c, count, withScores)
	if z.Encoding() == object.EncSkiplist && count < n/8 {
		for _, i := range core.PickIndexes(c.Rand, n, count) {
			it := z.At(int(i))
			replyAt(c, &it, withScores)
		}
		return
	}
	i := 0
	it := z.At(0)
	for ; count > 0 && it.Valid(); it.Next() {
		if c.Rand.IntN(n-i) < count {
			replyAt(c, &it, withScores)
			count--
		}
		i++
	}
}

func costOfZscan(c *core.Ctx) int64 {
	return core.CostOfValueScan(c.Args, "noscores", zsetLen(&c.Keys[0]))
}

// zscan prints the scores of a big sorted set with 17 digits, as Redis does.
func zscan(c *core.Ctx) {
	var scan core.ValueScan
	e, ok := scan.Begin(c, keyspace.TypeZSet, "noscores")
	if !ok {
		return
	}
	z := Of(&c.Keys[0], e)
	if z.Encoding() != object.EncSkiplist {
		scanPacked(&z, &scan)
		scan.End(c, 0)
		return
	}
	scan.End(c, z.Scan(scan.Cursor, scan.Count, func(m []byte, score float64) {
		if !scan.Matches(m) {
			return
		}
		scan.List.Add(m)
		if !scan.Bare {
			scan.List.Add(append17(core.NumberBuffer(c), score))
		}
	}))
}

func scanPacked(z *object.ZSet, scan *core.ValueScan) {
	var buf object.ScoreBuf
	it := z.At(0)
	for ; it.Valid(); it.Next() {
		m := it.Member()
		if !scan.Matches(m) {
			continue
		}
		scan.List.Add(m)
		if !scan.Bare {
			scan.List.Add(it.ScoreText(&buf))
		}
	}
}

// append17 appends a double as C's %.17g does.
func append17(b []byte, f float64) []byte {
	if math.IsInf(f, 0) || f == math.Trunc(f) && math.Abs(f) < 1e17 {
		return resp.AppendDouble(b, f)
	}
	return strconv.AppendFloat(b, f, 'g', 17, 64)
}
