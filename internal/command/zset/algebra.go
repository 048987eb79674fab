package zset

import (
	"math"
	"slices"

	"clusternode/internal/command/core"
	"clusternode/internal/encoding/keysort"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/resp"
)

// The operations of the Z*STORE family; zstore stores the result.
const (
	zunion = iota
	zinter
	zdiff
	zintercard
	zstore = 8
)

// zsource is a sorted set, or a set whose members all have score 1.
type zsource struct {
	z      object.ZSet
	lookup object.ZSetLookup
	s      object.Set
	isSet  bool
	none   bool
	weight float64
	counts bool // AGGREGATE COUNT: every score is 1
}

func (s *zsource) len() int {
	switch {
	case s.none:
		return 0
	case s.isSet:
		return s.s.Len()
	}
	return s.z.Len()
}

// each calls f with all members, until it returns false. Unless byHash is set, the hashes are 0 and a sorted set is
// visited by score, which leaves less to sort.
func (s *zsource) each(byHash bool, f func(hash uint32, member []byte, score float64) bool) {
	switch {
	case s.none:
	case s.isSet:
		s.s.Each(func(m []byte) bool { return f(0, m, 1) })
	case byHash:
		s.z.EachByHash(f)
	default:
		s.z.Each(func(m []byte, score float64) bool { return f(0, m, score) })
	}
}

// prepareLookups prepares the other sources for lookups in the order of the first one, and reports whether that must be
// the order of hashes.
func prepareLookups(src []zsource) (byHash bool) {
	for i := 1; i < len(src) && !src[0].none; i++ {
		if s := &src[i]; !s.none && !s.isSet {
			s.lookup = s.z.Lookup(&src[0].z)
			byHash = byHash || s.lookup.Walks()
		}
	}
	return byHash
}

func (s *zsource) score(hash uint32, member []byte) (float64, bool) {
	switch {
	case s.none:
		return 0, false
	case s.isSet:
		return 1, s.s.Has(member)
	}
	return s.lookup.Score(hash, member)
}

// product is a score times the weight.
func (s *zsource) product(score float64) float64 {
	if s.counts {
		return s.weight
	}
	return score * s.weight
}

// weighted is a score times the weight; what is not a number counts as 0.
func (s *zsource) weighted(score float64) float64 {
	if f := s.product(score); !math.IsNaN(f) {
		return f
	}
	return 0
}

var sourceWorkspaces core.WorkspacePool[zsource]

// readSources looks keys up into zeroed sources, and wants sorted sets or sets; ok is false after an
// error was replied.
func readSources(c *core.Ctx, keys []core.Key, src []zsource) (ok bool) {
	expired := c.Stats.Expired
	for i := range keys {
		src[i].weight = 1
		e := c.Read(&keys[i])
		if e.Exists() && e.Type() != keyspace.TypeZSet && e.Type() != keyspace.TypeSet {
			c.W.Error(resp.ErrWrongType)
			return false
		}
		src[i].take(&keys[i], e)
	}
	if c.Stats.Expired != expired { // keys were removed, so that the first ones may have moved
		for i := range keys {
			src[i].take(&keys[i], keys[i].Part.Find(keys[i].Hash, keys[i].Bytes))
		}
	}
	return true
}

func (s *zsource) take(k *core.Key, e keyspace.Entry) {
	s.none = !e.Exists()
	switch {
	case s.none:
	case e.Type() == keyspace.TypeSet:
		s.s, s.isSet = core.SetOf(k, e), true
	default:
		s.z = Of(k, e)
	}
}

// zalgebraOptions are the options that follow the keys.
type zalgebraOptions struct {
	aggregate  func(a, b float64) float64
	count      bool
	withScores bool
	limit      int64
}

func sumScores(a, b float64) float64 {
	if f := a + b; !math.IsNaN(f) { // +inf and -inf
		return f
	}
	return 0
}

// minScore and maxScore keep the first of equal scores, and of any score and one
// that is not a number.
func minScore(a, b float64) float64 {
	if b < a {
		return b
	}
	return a
}

func maxScore(a, b float64) float64 {
	if b > a {
		return b
	}
	return a
}

// parseZalgebraOptions reads the options, among them the weights of the sources.
func parseZalgebraOptions(c *core.Ctx, op int, src []zsource, args [][]byte) (o zalgebraOptions, ok bool) {
	o.aggregate = sumScores
	merges := op&^zstore == zunion || op&^zstore == zinter
	for i := 0; i < len(args); i++ {
		switch left := len(args) - i; {
		case merges && left >= len(src)+1 && core.EqualFold(args[i], "weights"):
			for j := range src {
				i++
				if src[j].weight, ok = ParseDouble(args[i]); !ok {
					c.W.Error("ERR weight value is not a float")
					return o, false
				}
			}
		case merges && left >= 2 && core.EqualFold(args[i], "aggregate"):
			i++
			o.count = core.EqualFold(args[i], "count")
			switch {
			case o.count, core.EqualFold(args[i], "sum"):
				o.aggregate = sumScores
			case core.EqualFold(args[i], "min"):
				o.aggregate = minScore
			case core.EqualFold(args[i], "max"):
				o.aggregate = maxScore
			default:
				c.W.Error(resp.ErrSyntax)
				return o, false
			}
		case op&zstore == 0 && op != zintercard && core.EqualFold(args[i], "withscores"):
			o.withScores = true
		case op == zintercard && left >= 2 && core.EqualFold(args[i], "limit"):
			i++
			if o.limit, ok = core.IntBetween(c, args[i], 0, math.MaxInt64, "ERR LIMIT can't be negative"); !ok {
				return o, false
			}
		default:
			c.W.Error(resp.ErrSyntax)
			return o, false
		}
	}
	return o, true
}

// zalgebra is ZUNION, ZINTER, ZDIFF, ZINTERCARD and the forms that store; at is
// the argument with the number of sources.
func zalgebra(c *core.Ctx, op, at int) {
	n, ok := core.IntArg(c, c.Args[at])
	switch {
	case !ok:
		return
	case n < 1:
		c.W.Error("ERR at least 1 input key is needed for '" + c.Spec.FullName() + "' command")
		return
	case n > int64(len(c.Args)-at-1):
		c.W.Error(resp.ErrSyntax)
		return
	}
	sources, keys := sourceWorkspaces.Get(), c.Keys[at-1:]
	defer sourceWorkspaces.Put(sources)
	sources.Items = slices.Grow(sources.Items, len(keys))[:len(keys)]
	src := sources.Items
	if !readSources(c, keys, src) {
		return
	}
	o, ok := parseZalgebraOptions(c, op, src, c.Args[at+1+int(n):])
	if !ok {
		return
	}
	for i := range src {
		src[i].counts = o.count
	}
	if op&^zstore != zdiff {
		keysort.Slice(src, func(s *zsource) uint64 { return uint64(s.len()) }, nil)
	}
	if op == zintercard {
		c.W.Int(countCommon(src, o.limit))
		return
	}
	w := scoredWorkspaces.Get()
	defer scoredWorkspaces.Put(w)
	replaysOtherwise := o.count
	switch op &^ zstore {
	case zunion:
		unite(w, src, o.aggregate)
	case zinter:
		replaysOtherwise = intersect(w, src, o.aggregate, core.FromPrimary(c)) || replaysOtherwise
	case zdiff:
		subtract(w, src)
	}
	list := w.Items
	SortScored(list)
	if op&zstore != 0 {
		before := c.Stats.Dirty
		StoreScored(c, &c.Keys[0], [...]string{"zunionstore", "zinterstore", "zdiffstore"}[op&^zstore], list)
		if replaysOtherwise && c.Stats.Dirty > before {
			PropagateScored(c, &c.Keys[0], list)
		}
		return
	}
	core.BeginPairs(c, len(list), o.withScores)
	for i := range list {
		if o.withScores {
			replyScored(c, list[i].bytes(), resp.AppendDouble(core.NumberBuffer(c), list[i].Score))
		} else {
			c.W.Bulk(list[i].bytes())
		}
	}
}

// unite merges sources that are ordered by size.
func unite(w *core.Workspace[Scored], src []zsource, aggregate func(a, b float64) float64) {
	w.Items = slices.Grow(w.Items, src[len(src)-1].len())
	indexed := 0
	if len(src) > 1 {
		indexed = src[len(src)-2].len()
	}
	at := make(map[string]int, indexed)
	for i := range src {
		s := &src[i]
		s.each(false, func(_ uint32, m []byte, score float64) bool {
			score = s.weighted(score)
			if j, ok := at[string(m)]; ok {
				w.Items[j].Score = aggregate(w.Items[j].Score, score)
				return true
			}
			member := addScored(w, m, score)
			if i < len(src)-1 { // nothing will look for the members of the last and largest source
				at[member] = len(w.Items) - 1
			}
			return true
		})
	}
}

// eachCommon calls f with the members of the first source that all others have,
// and their scores in those, until it returns false.
func eachCommon(src []zsource, f func(m []byte, scores []float64) bool) {
	scores := make([]float64, len(src))
	src[0].each(prepareLookups(src), func(hash uint32, m []byte, score float64) bool {
		scores[0] = score
		for i := 1; i < len(src); i++ {
			var ok bool
			if scores[i], ok = src[i].score(hash, m); !ok {
				return true
			}
		}
		return f(m, scores)
	})
}

// intersect counts an infinite score with the weight 0 as 0. Redis 8.8 and release 0.6.0 have done so only in the first
// source, and so does a replayed command. hadNaN reports whether that makes a difference.
func intersect(
	w *core.Workspace[Scored], src []zsource, aggregate func(a, b float64) float64, replayed bool,
) (hadNaN bool) {
	eachCommon(src, func(m []byte, scores []float64) bool {
		score := src[0].weighted(scores[0])
		for i := 1; i < len(src); i++ {
			term := src[i].product(scores[i])
			if math.IsNaN(term) && !replayed {
				term, hadNaN = 0, true
			}
			score = aggregate(score, term)
		}
		addScored(w, m, score)
		return true
	})
	return hadNaN
}

func countCommon(src []zsource, limit int64) (n int64) {
	eachCommon(src, func([]byte, []float64) bool {
		n++
		return n != limit
	})
	return n
}

func subtract(w *core.Workspace[Scored], src []zsource) {
	src[0].each(prepareLookups(src), func(hash uint32, m []byte, score float64) bool {
		for i := 1; i < len(src); i++ {
			if _, ok := src[i].score(hash, m); ok {
				return true
			}
		}
		addScored(w, m, score)
		return true
	})
}
