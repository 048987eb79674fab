package keys

import (
	"strconv"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/encoding/glob"
	"clusternode/internal/sys/osproc"
	"clusternode/internal/trait"
	"clusternode/keyspace"
	"clusternode/slots"
)

var scanSpecs = []*core.Spec{
	{Name: "keys", Arity: 2, Flags: core.ReadOnly, Traits: trait.Scoped | trait.EveryShard | trait.WholeDB,
		Cats: core.CatKeyspace | core.CatDangerous,
		Tips: []string{"request_policy:all_shards", "nondeterministic_output_order"}, Lock: core.LockScan, Tries: true,
		Cost: keysCost, Handler: keys},
	{Name: "scan", Arity: -2, Flags: core.ReadOnly, Traits: trait.Scoped | trait.WholeDB, Cats: core.CatKeyspace,
		Tips: []string{"nondeterministic_output", "request_policy:special", "response_policy:special"},
		Lock: core.LockScan, Tries: true, Cost: scanCost, Handler: scan},
	{Name: "randomkey", Arity: 1, Flags: core.ReadOnly, Traits: trait.Scoped | trait.EveryShard | trait.WholeDB,
		Cats: core.CatKeyspace,
		Tips: []string{"request_policy:all_shards", "response_policy:special", "nondeterministic_output"},
		Lock: core.LockScan, Tries: true, Handler: randomKey},
}

// keysCost estimates KEYS by the number of keys that it visits.
func keysCost(c *core.Ctx) int64 {
	if s, ok := core.SlotOfPattern(c, c.Args[1]); ok {
		return int64(c.KS.CountShownIn(c.C.DB, s)) * 200
	}
	return int64(c.KS.DBSize(c.C.DB)) * 200
}

// loopScanWork limits what a scan does on an event loop, in bytes of keys that it copies or
// compares in the worst case. Spec.Cost knows only the number of keys.
const loopScanWork = 2 << 20

// scanBudget is the work that a scan may still do.
type scanBudget struct{ left, perByte int64 }

func newScanBudget(c *core.Ctx, pattern []byte) scanBudget {
	if !c.OnLoop() {
		return scanBudget{}
	}
	return scanBudget{left: loopScanWork, perByte: int64(1 + len(pattern))}
}

// spend reports whether the scan can afford a key, and gives up if not.
func (b *scanBudget) spend(c *core.Ctx, key []byte) bool {
	if b.left -= int64(len(key)) * b.perByte; b.left < 0 {
		c.GiveUp()
	}
	return !c.GaveUp
}

func scanCost(c *core.Ctx) int64 {
	if len(c.Args) == 2 {
		return 0
	}
	o, err := core.ParseScan(c.Args)
	if err != nil {
		return 0
	}
	if o.Count <= core.ScanStep {
		return int64(o.Count) * 200
	}
	return min(int64(o.Count), int64(c.KS.DBSize(c.C.DB))) * 200
}

// keys lists the whole database, or the one slot that the pattern can match.
func keys(c *core.Ctx) {
	pattern := c.Args[1]
	m := &keyMatcher{
		c: c, pattern: pattern, all: string(pattern) == "*", start: len(c.W.Buf),
		list: core.NewBulkList(c.W), budget: newScanBudget(c, pattern),
		yields: c.C.Has(core.ClientTenant) && keysCost(c) > int64(time.Millisecond),
	}
	var complete bool
	if s, ok := core.SlotOfPattern(c, pattern); ok {
		complete = c.KS.ListSlot(c.Locker, c.C.DB, s, m)
	} else {
		complete = c.KS.List(c.Locker, c.C.DB, m)
	}
	if !complete {
		c.GiveUp()
		return
	}
	m.list.Close(nil)
}

// keyMatcher writes the reply of KEYS. It implements keyspace.Lister.
type keyMatcher struct {
	c       *core.Ctx
	pattern []byte
	all     bool
	start   int // of the reply in the buffer
	list    core.BulkList
	budget  scanBudget

	yields  bool // an event loop may wait for this CPU
	seen    int
	yieldAt time.Time
}

func (m *keyMatcher) Key(key []byte, deadline int64) {
	if m.seen++; m.yields && m.seen%keysPerYield == 0 {
		if start := time.Now(); start.After(m.yieldAt) {
			osproc.Yield()
			m.yieldAt = start.Add(time.Since(start) * 5 / 4) // on a saturated machine, it keeps a fifth of the time
		}
	}
	if m.budget.spend(m.c, key) && (m.all || glob.Match(m.pattern, key)) && !core.IsPast(m.c, deadline) {
		m.list.Add(key)
	}
}

func (m *keyMatcher) Reset() {
	m.c.W.Buf = m.c.W.Buf[:m.start]
	m.list = core.NewBulkList(m.c.W)
}

// keysPerYield keys take about ten microseconds.
const keysPerYield = 256

// scanSome visits about count keys from a cursor on and returns where to go on,
// 0 at the end. However many they are, no lock is held for long. On an event loop
// it gives up at a busy slot.
func scanSome(c *core.Ctx, cursor uint64, count int, visit func(slots.Slot, keyspace.Entry)) uint64 {
	if c.OnLoop() { // Spec.Cost has found it short
		next, busy := c.KS.TryScanDB(nil, c.C.DB, cursor, count, visit)
		if busy {
			c.GiveUp()
		}
		return next
	}
	for seen := 0; seen < count; {
		cursor = c.KS.ScanDB(c.Locker, c.C.DB, cursor, min(count-seen, core.ScanStep), func(s slots.Slot, e keyspace.Entry) {
			seen++
			visit(s, e)
		})
		if cursor == 0 {
			break
		}
	}
	return cursor
}

// scanSlot visits every key of a slot in the client's database.
func scanSlot(c *core.Ctx, s slots.Slot, visit func(keyspace.Entry)) {
	for cursor, done := uint64(0), false; !done; {
		if !core.LockSlot(c, s) {
			c.GiveUp()
			return
		}
		// The world may have been stopped before the lock was had, and the
		// database replaced.
		cursor, done = c.KS.Part(c.C.DB, s).Scan(cursor, core.ScanStep, visit)
		core.UnlockSlot(c, s)
	}
}

func scan(c *core.Ctx) {
	o, err := core.ParseScan(c.Args)
	if err != nil {
		c.W.Error(err.Error())
		return
	}
	if c.C.Has(core.ClientProxied) && !c.Env.Pinning.Pins(c.C.DB) {
		scanSharded(c, o)
		return
	}
	list := core.NewBulkList(c.W)
	var gone [][]byte
	budget := newScanBudget(c, o.Pattern)
	visit := func(s slots.Slot, e keyspace.Entry) {
		key := e.Key()
		switch {
		case !budget.spend(c, key):
		case o.Pattern != nil && !glob.Match(o.Pattern, key):
		case core.IsExpired(c, e): // Redis 7.2 deletes it whatever its type
			gone = append(gone, noteExpired(c, s, key))
		case o.Type != nil && !core.EqualFold(o.Type, core.TypeName(e)):
		default:
			list.Add(key)
		}
	}
	var next uint64
	if c.C.Has(core.ClientProxied) {
		next = scanPinned(c, o.Cursor, o.Count, visit)
	} else {
		next = scanSome(c, o.Cursor, o.Count, visit)
	}
	if c.GaveUp {
		return
	}
	var tmp [64]byte
	var digits [20]byte
	d := strconv.AppendUint(digits[:0], next, 10)
	head := append(tmp[:0], "*2\r\n$"...)
	head = strconv.AppendInt(head, int64(len(d)), 10)
	head = append(head, '\r', '\n')
	head = append(head, d...)
	list.Close(append(head, '\r', '\n'))
	for _, key := range gone {
		removeScanned(c, key)
	}
}

// noteExpired copies an expired key for removeScanned; its slot is locked. An event loop gives
// up if a client waits for the removal, because serving that client may need to sleep.
func noteExpired(c *core.Ctx, s slots.Slot, key []byte) []byte {
	if c.OnLoop() && c.KS.Part(c.C.DB, s).AwaitsRemoval(key) {
		c.GiveUp()
	}
	return append([]byte{}, key...)
}

// removeScanned removes a key that a scan has found expired. An event loop leaves it to active
// expiration if its slot has become busy, or a client has begun to wait for it.
func removeScanned(c *core.Ctx, key []byte) {
	core.WithKey(c, key, func(k *core.Key) {
		if !c.OnLoop() || !k.Part.AwaitsRemoval(key) {
			core.LiveEntry(c, k)
		}
	})
}

// randomTries bounds the search for a key that has not expired by chance; if it
// fails, the first such key will do.
const randomTries = 100

func randomKey(c *core.Ctx) {
	budget := newScanBudget(c, nil)
	for range randomTries {
		var gone []byte
		found, busy := c.KS.TryRandomKey(c.Locker, c.C.DB, c.Rand, func(_ slots.Slot, e keyspace.Entry) {
			if core.IsExpired(c, e) {
				gone = append([]byte{}, e.Key()...)
				return
			}
			if budget.spend(c, e.Key()) {
				c.W.Bulk(e.Key())
			}
		})
		if busy || gone != nil && c.OnLoop() { // there may be many expired keys to remove
			c.GiveUp()
			return
		}
		if !found {
			c.W.Null()
			return
		}
		if gone == nil {
			return
		}
		core.WithKey(c, gone, func(k *core.Key) { core.LiveEntry(c, k) })
	}
	replied := false
	for cursor, more := uint64(0), true; more && !replied; more = cursor != 0 {
		cursor = scanSome(c, cursor, core.ScanStep, func(_ slots.Slot, e keyspace.Entry) {
			if !replied && !core.IsExpired(c, e) {
				c.W.Bulk(e.Key())
				replied = true
			}
		})
	}
	if !replied {
		c.W.Null()
	}
}
