package keys

import (
	"bytes"
	"slices"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/tenant"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/resp"
)

// What the key specs of SORT say about the keys that only its data name, in the
// words that clients may compare.
const (
	sortPatternNotes = "For the optional BY/GET keyword. It is marked 'unknown' because the key names derive from the content of the key we sort"
	sortStoreNotes   = "For the optional STORE keyword. It is marked 'unknown' because the keyword can appear anywhere in the argument array"
)

var sortPatternKeys = core.KeySpec{Flags: core.KeyRO | core.KeyAccess, Notes: sortPatternNotes, UnknownBegin: true,
	UnknownFind: true}

// SortSpecs are SORT and SORT_RO.
var SortSpecs = []*core.Spec{
	{Name: "sort", Arity: -2, Flags: core.Write | core.DenyOOM | core.MovableKeys,
		Cats:     core.CatSet | core.CatSortedSet | core.CatList | core.CatDangerous,
		Keys:     []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess), sortPatternKeys, {Flags: core.KeyOW | core.KeyUpdate, Notes: sortStoreNotes, UnknownBegin: true, UnknownFind: true}},
		FindKeys: sortKeys, FindReplayedKeys: replayedSortKeys, Roams: sortRoams, Cost: costOfSort,
		Handler: func(c *core.Ctx) { sortKey(c, false) }},
	{Name: "sort_ro", Arity: -2, Flags: core.ReadOnly | core.MovableKeys,
		Cats:     core.CatSet | core.CatSortedSet | core.CatList | core.CatDangerous,
		Keys:     []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess), sortPatternKeys},
		FindKeys: sortRoKeys, Roams: sortRoams, Cost: costOfSort, Handler: func(c *core.Ctx) { sortKey(c, true) }},
}

func sortRoKeys(args [][]byte, out []core.KeyPos) ([]core.KeyPos, bool) {
	if len(args) < 2 {
		return out, false
	}
	return append(out, core.KeyPos{Arg: 1, Flags: core.KeyRO | core.KeyAccess}), true
}

func sortKeys(args [][]byte, out []core.KeyPos) ([]core.KeyPos, bool) {
	return appendSortKeys(out, args, sortTarget(args, true))
}

// replayedSortKeys follows release 0.6.0, which took a target that is spelled like an option for that option too.
func replayedSortKeys(args [][]byte, out []core.KeyPos) ([]core.KeyPos, bool) {
	return appendSortKeys(out, args, sortTarget(args, string(args[0]) == core.ForeignSort))
}

func appendSortKeys(out []core.KeyPos, args [][]byte, target int) ([]core.KeyPos, bool) {
	out, ok := sortRoKeys(args, out)
	if target > 0 {
		out = append(out, core.KeyPos{Arg: target, Flags: core.KeyOW | core.KeyUpdate})
	}
	return out, ok
}

// sortTarget returns the index of the argument of the last STORE, or 0.
func sortTarget(args [][]byte, skipsTargets bool) (target int) {
	for i := 2; i < len(args); i++ {
		switch a := args[i]; {
		case core.EqualFold(a, "limit"):
			i += 2
		case core.EqualFold(a, "get"), core.EqualFold(a, "by"):
			i++
		case core.EqualFold(a, "store") && i+1 < len(args):
			target = i + 1
			if skipsTargets {
				i++
			}
		}
	}
	return target
}

// sortRoams reports whether there may be a pattern.
func sortRoams(args [][]byte) bool {
	for i := 2; i+1 < len(args); i++ {
		if core.EqualFold(args[i], "by") && cIndex(args[i+1], '*') >= 0 ||
			core.EqualFold(args[i], "get") && !isHash(args[i+1]) {
			return true
		}
	}
	return false
}

func cIndex(b []byte, c byte) int { return bytes.IndexByte(core.CString(b), c) }

// isHash reports whether a pattern of GET stands for the element itself.
func isHash(pattern []byte) bool { return string(core.CString(pattern)) == "#" }

func namesField(pattern []byte) bool { return bytes.Contains(pattern, []byte("->")) }

// What SORT costs, for Spec.Cost: an element that is compared with others, and
// a key that is looked up for it.
const (
	nanosPerSorted = 300
	nanosPerLookup = 500
)

func costOfSort(c *core.Ctx) int64 {
	k := &c.Keys[0]
	e := core.CostlyEntry(k)
	if !e.Exists() {
		return 0
	}
	v := sortable(k, e)
	n := v.len()
	lookups := int64(0)
	for _, arg := range c.Args[2:] {
		if cIndex(arg, '*') >= 0 {
			lookups++
		}
	}
	if lookups > 0 && n > 0 && c.C.Has(core.ClientTenant) { // the other keys can have any size
		return int64(time.Second)
	}
	return int64(n)*(nanosPerSorted+lookups*nanosPerLookup) + core.CompressedBytes(k, e)
}

// sortOptions are the arguments of SORT behind its key.
type sortOptions struct {
	desc, alpha  bool
	start, count int64
	by           []byte // nil: by the elements themselves
	keepOrder    bool   // BY without '*'
	gets         [][]byte
	store        bool
	local        bool // another node may get another result from the same data
}

// sortArgs reads the options; ok is false after an error was replied.
func sortArgs(c *core.Ctx, readOnly bool) (o sortOptions, ok bool) {
	o.count = -1
	args := c.Args
	for i := 2; i < len(args); i++ {
		left := len(args) - i - 1
		switch a := args[i]; {
		case core.EqualFold(a, "asc"):
			o.desc = false
		case core.EqualFold(a, "desc"):
			o.desc = true
		case core.EqualFold(a, "alpha"):
			o.alpha = true
		case core.EqualFold(a, "limit") && left >= 2:
			if o.start, ok = core.IntArg(c, args[i+1]); !ok {
				return o, false
			}
			if o.count, ok = core.IntArg(c, args[i+2]); !ok {
				return o, false
			}
			i += 2
		case core.EqualFold(a, "store") && left >= 1 && !readOnly:
			o.store = true
			i++
		case core.EqualFold(a, "by") && left >= 1:
			i++
			o.by, o.keepOrder = args[i], o.keepOrder || cIndex(args[i], '*') < 0
			if cIndex(args[i], '*') >= 0 && !patternIsNear(c, args[i]) {
				c.W.Error("ERR BY option of SORT denied in Cluster mode.")
				return o, false
			}
			if cIndex(args[i], '*') >= 0 && !core.AccessOf(c.Env).ReadsAllKeys(c) {
				c.W.Error("ERR BY option of SORT denied due to insufficient ACL permissions.")
				return o, false
			}
		case core.EqualFold(a, "get") && left >= 1:
			i++
			o.gets = append(o.gets, args[i])
			if !isHash(args[i]) && !patternIsNear(c, args[i]) {
				c.W.Error("ERR GET option of SORT denied in Cluster mode.")
				return o, false
			}
			if !core.AccessOf(c.Env).ReadsAllKeys(c) {
				c.W.Error("ERR GET option of SORT denied due to insufficient ACL permissions.")
				return o, false
			}
		default:
			c.W.Error(resp.ErrSyntax)
			return o, false
		}
	}
	return o, true
}

// patternIsNear reports whether all keys that a pattern makes are in the slot of
// the key, as far as that matters.
func patternIsNear(c *core.Ctx, pattern []byte) bool {
	if c.Env.Cluster == nil {
		return true
	}
	s, ok := core.SlotOfPattern(c, pattern)
	return ok && s == c.Keys[0].Slot
}

// window is the part [start, end) of n elements that LIMIT asks for.
func (o *sortOptions) window(n int) (start, end int) {
	start = int(min(max(o.start, 0), int64(n)))
	count := int(min(o.count, int64(n)))
	if count < 0 {
		return start, n
	}
	return start, min(start+count, n)
}

func sortKey(c *core.Ctx, readOnly bool) {
	o, ok := sortArgs(c, readOnly)
	if !ok {
		return
	}
	k := &c.Keys[0]
	e := c.Read(k)
	s := sorter{c: c, o: &o, w: sortWorkspaces.Get()}
	defer sortWorkspaces.Put(s.w)
	if e.Exists() {
		switch e.Type() {
		case keyspace.TypeSet:
			// What is stored or returned to a script has an order that does not depend on the set's.
			if o.keepOrder && (o.store || c.C.Has(core.ClientInScript)) {
				o.keepOrder, o.alpha, o.by = false, true, nil
			}
		case keyspace.TypeZSet:
			e = unpackZSet(k)
		case keyspace.TypeList:
			var charge tenant.Charge
			defer charge.Release()
			if !reserveDecompressed(c, k, e, &charge) {
				c.W.Error(tenant.ErrMemory.Error())
				return
			}
		default:
			c.W.Error(resp.ErrWrongType)
			return
		}
		// Equal weights keep the order in which a node happens to hold the members. A replica
		// also sees hash fields that have expired here.
		o.local = o.alpha && !o.keepOrder && o.by != nil && e.Type() != keyspace.TypeList || namesField(o.by) || slices.ContainsFunc(o.gets, namesField)
		s.load(sortable(k, e))
	}
	if !o.keepOrder && !s.sort() {
		c.W.Error("ERR One or more scores can't be converted into double")
		return
	}
	if o.store {
		s.store(&c.Keys[1])
	} else {
		s.reply()
	}
}

// reserveDecompressed charges a tenant for the copy of a compressed list, which its stored size does not bound.
func reserveDecompressed(c *core.Ctx, k *core.Key, e keyspace.Entry, charge *tenant.Charge) bool {
	size := core.CompressedBytes(k, e)
	return size < tenant.SmallWork || !c.C.Has(core.ClientTenant) ||
		charge.Reserve(c.Env.Tenants.Find(c.C.Tenant()), size)
}

// unpackZSet makes a sorted set a big one: that is what it is in Redis once it
// was sorted. If there is no memory for that it stays what it is.
func unpackZSet(k *core.Key) keyspace.Entry {
	cell, _ := k.Part.Open(k.Hash, k.Bytes)
	if !cell.Entry().Compressed() {
		z := object.OpenZSet(&cell)
		_ = z.Unpack()
	}
	return cell.Entry()
}

// reply replies the elements, or what GET finds for them.
func (s *sorter) reply() {
	w := s.c.W
	w.Array(len(s.items) * max(len(s.o.gets), 1))
	for i := range s.items {
		elem := s.items[i].elem
		if len(s.o.gets) == 0 {
			w.Bulk(elem)
		}
		for _, pattern := range s.o.gets {
			if v, ok := s.lookup(pattern, elem); ok {
				w.Bulk(v)
			} else {
				w.Null()
			}
		}
	}
}

// store makes a list of what reply would reply, with empty elements for nulls,
// or removes the key if there is nothing.
func (s *sorter) store(k *core.Key) {
	c := s.c
	n := len(s.items) * max(len(s.o.gets), 1)
	replaysOtherwise := sortTarget(c.Args, false) != sortTarget(c.Args, true)
	if n == 0 {
		if core.DeleteKey(c, k) && replaysOtherwise {
			c.Rewrite(core.ServerDelCommand(c), k.Bytes)
		}
		c.W.Int(0)
		return
	}
	b := object.NewListBuilder(k.Part.Space(), core.ListLimits(c), nil)
	err := s.build(b)
	if err == nil {
		enc, v := b.Value()
		err = core.PutResult(c, k, keyspace.TypeList, enc, v)
	}
	if err != nil {
		b.Discard()
		if err == tenant.ErrMemory {
			c.W.Error(err.Error())
		} else {
			c.W.Error(resp.ErrOOM)
		}
		return
	}
	c.Changed(k)
	c.Notify(core.NotifyList, "sortstore", k)
	c.Dirty(n - 1)
	c.W.Int(int64(n))
	if s.o.local || replaysOtherwise {
		propagateList(c, k)
	}
}

// propagateList replicates a stored list as DEL and RPUSH in place of the command.
func propagateList(c *core.Ctx, k *core.Key) {
	if !c.Propagates() {
		return
	}
	c.PropagateNothing()
	c.Propagate(k.DB, core.ServerDelCommand(c), k.Bytes)
	l := sortable(k, k.Part.Find(k.Hash, k.Bytes)).list
	const perCommand = 1024
	for it, i := l.Iter(0, false), 0; it.Next(); i++ {
		if i%perCommand == 0 {
			c.PropagateHead(k.DB, 2+min(l.Len()-i, perCommand))
			c.PropagateArg([]byte("RPUSH"))
			c.PropagateArg(k.Bytes)
		}
		c.PropagateArg(it.Element())
	}
}

func (s *sorter) build(b *object.ListBuilder) error {
	if err := b.Unpack(); err != nil {
		return err
	}
	unchecked := 0 // GET can repeat a large value for each element
	for i := range s.items {
		elem := s.items[i].elem
		if len(s.o.gets) == 0 {
			if err := b.Push(elem); err != nil {
				return err
			}
		}
		for _, pattern := range s.o.gets {
			v, _ := s.lookup(pattern, elem)
			unchecked += len(v) + 1
			if unchecked >= tenant.SmallWork {
				unchecked = 0
				if !s.c.Env.Tenants.Find(s.c.C.Tenant()).MayStore(tenant.SmallWork, int64(len(v))) {
					return tenant.ErrMemory
				}
			}
			s.value = append(s.value[:0], v...) // it may lie in the list's arena
			if err := b.Push(s.value); err != nil {
				return err
			}
		}
	}
	return nil
}
