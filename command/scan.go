package command

import (
	"bytes"
	"errors"
	"math"
	"strconv"
	"time"

	"clusternode/internal/encoding/glob"
	"clusternode/internal/sys/osproc"
	"clusternode/internal/trait"
	"clusternode/keyspace"
	"clusternode/resp"
	"clusternode/slots"
)

var scanSpecs = []*Spec{
	{Name: "keys", Arity: 2, Flags: ReadOnly, Traits: trait.Scoped | trait.EveryShard | trait.WholeDB, Cats: CatKeyspace | CatDangerous, Tips: []string{"request_policy:all_shards", "nondeterministic_output_order"}, Lock: LockScan, Tries: true, Cost: keysCost, Handler: keys},
	{Name: "scan", Arity: -2, Flags: ReadOnly, Traits: trait.Scoped | trait.WholeDB, Cats: CatKeyspace, Tips: []string{"nondeterministic_output", "request_policy:special", "response_policy:special"}, Lock: LockScan, Tries: true, Cost: scanCost, Handler: scan},
	{Name: "randomkey", Arity: 1, Flags: ReadOnly, Traits: trait.Scoped | trait.EveryShard | trait.WholeDB, Cats: CatKeyspace, Tips: []string{"request_policy:all_shards", "response_policy:special", "nondeterministic_output"}, Lock: LockScan, Tries: true, Handler: randomKey},
}

// scanStep is how many keys are visited under one hold of a slot's lock.
const scanStep = 256

// keysCost estimates KEYS by the number of keys that it visits.
func keysCost(c *Ctx) int64 {
	if s, ok := c.patternSlot(c.Args[1]); ok {
		return int64(c.KS.CountShownIn(c.C.DB, s)) * 200
	}
	return int64(c.KS.DBSize(c.C.DB)) * 200
}

// loopScanWork limits what a scan does on an event loop, in bytes of keys that it copies or
// compares in the worst case. Spec.Cost knows only the number of keys.
const loopScanWork = 2 << 20

// scanBudget is the work that a scan may still do.
type scanBudget struct{ left, perByte int64 }

func (c *Ctx) scanBudget(pattern []byte) scanBudget {
	if !c.OnLoop() {
		return scanBudget{}
	}
	return scanBudget{left: loopScanWork, perByte: int64(1 + len(pattern))}
}

// spend reports whether the scan can afford a key, and gives up if not.
func (b *scanBudget) spend(c *Ctx, key []byte) bool {
	if b.left -= int64(len(key)) * b.perByte; b.left < 0 {
		c.GiveUp()
	}
	return !c.GaveUp
}

func scanCost(c *Ctx) int64 {
	if len(c.Args) == 2 {
		return 0
	}
	o, err := parseScan(c.Args)
	if err != nil {
		return 0
	}
	if o.count <= scanStep {
		return int64(o.count) * 200
	}
	return min(int64(o.count), int64(c.KS.DBSize(c.C.DB))) * 200
}

// bulkList writes an array of bulk strings whose length is known only when all
// of them are written.
type bulkList struct {
	w  *resp.Writer
	at int
	n  int
}

func newBulkList(w *resp.Writer) bulkList { return bulkList{w: w, at: len(w.Buf)} }

func (l *bulkList) add(b []byte) {
	l.w.Bulk(b)
	l.n++
}

// close puts head and the array's header before the elements.
func (l *bulkList) close(head []byte) { l.closeAs('*', head) }

// closeAs is close for an aggregate that has the given type in RESP3.
func (l *bulkList) closeAs(kind byte, head []byte) {
	if l.w.Proto < 3 {
		kind = '*'
	}
	head = append(head, kind)
	head = strconv.AppendInt(head, int64(l.n), 10)
	head = append(head, '\r', '\n')
	l.w.Insert(l.at, head)
}

// keys visits the whole database, or the one slot that the pattern can match.
func keys(c *Ctx) {
	pattern := c.Args[1]
	all := string(pattern) == "*"
	list := newBulkList(c.W)
	budget := c.scanBudget(pattern)
	yields, seen := c.C.Has(ClientTenant) && keysCost(c) > int64(time.Millisecond), 0
	var yieldAt time.Time
	visit := func(_ slots.Slot, e keyspace.Entry) {
		if seen++; yields && seen%keysPerYield == 0 { // an event loop may wait for this CPU
			if start := time.Now(); start.After(yieldAt) {
				osproc.Yield()
				yieldAt = start.Add(time.Since(start) * 5 / 4) // on a saturated machine, it keeps a fifth of the time
			}
		}
		if key := e.Key(); budget.spend(c, key) && (all || glob.Match(pattern, key)) && !c.expired(e) {
			list.add(key)
		}
	}
	if s, ok := c.patternSlot(pattern); !ok {
		c.scanSome(0, math.MaxInt, visit)
	} else if c.KS.CountShownIn(c.C.DB, s) > 0 { // a slot that is being imported is hidden
		c.scanSlot(s, func(e keyspace.Entry) { visit(s, e) })
	}
	list.close(nil)
}

// keysPerYield keys take about ten microseconds.
const keysPerYield = 256

// scanSome visits about count keys from a cursor on and returns where to go on,
// 0 at the end. However many they are, no lock is held for long. On an event loop
// it gives up at a busy slot.
func (c *Ctx) scanSome(cursor uint64, count int, visit func(slots.Slot, keyspace.Entry)) uint64 {
	if c.OnLoop() { // Spec.Cost has found it short
		next, busy := c.KS.TryScanDB(nil, c.C.DB, cursor, count, visit)
		if busy {
			c.GiveUp()
		}
		return next
	}
	for seen := 0; seen < count; {
		cursor = c.KS.ScanDB(c.Locker, c.C.DB, cursor, min(count-seen, scanStep), func(s slots.Slot, e keyspace.Entry) {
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
func (c *Ctx) scanSlot(s slots.Slot, visit func(keyspace.Entry)) {
	for cursor, done := uint64(0), false; !done; {
		if !c.lockSlot(s) {
			c.GiveUp()
			return
		}
		// The world may have been stopped before the lock was had, and the
		// database replaced.
		cursor, done = c.KS.Part(c.C.DB, s).Scan(cursor, scanStep, visit)
		c.unlockSlot(s)
	}
}

// lockSlot locks a slot for a LockScan command. On an event loop it reports false if the slot is busy.
func (c *Ctx) lockSlot(s slots.Slot) bool {
	if c.OnLoop() {
		return c.KS.TryLockBriefly(s)
	}
	c.Locker.Lock(s)
	return true
}

func (c *Ctx) unlockSlot(s slots.Slot) {
	if c.OnLoop() {
		c.KS.Unlock(s)
	} else {
		c.Locker.Unlock(s)
	}
}

// patternSlot returns the slot of all keys that a pattern can match, if there
// is one: the pattern has a hash tag without wildcards in or before it, or is
// a plain key.
func patternSlot(pattern []byte) (slots.Slot, bool) {
	open := bytes.IndexByte(pattern, '{')
	if open >= 0 {
		length := bytes.IndexByte(pattern[open:], '}')
		if length > 1 && glob.Literal(pattern[:open+length]) {
			return slots.Of(pattern[:open+length+1]), true
		}
	}
	if glob.Literal(pattern) {
		return slots.Of(pattern), true
	}
	return 0, false
}

// scanOptions are the arguments of SCAN.
type scanOptions struct {
	cursor  uint64
	count   int
	pattern []byte // nil: all
	typ     []byte // nil: all
}

func parseScan(args [][]byte) (o scanOptions, err error) {
	o.count = 10
	var ok bool
	if o.cursor, ok = parseCursor(args[1]); !ok {
		return o, errors.New("ERR invalid cursor")
	}
	for i := 2; i < len(args); i += 2 {
		switch {
		case i+1 == len(args):
			return o, errors.New(resp.ErrSyntax)
		case equalFold(args[i], "count"):
			n, ok := resp.ParseInt(args[i+1])
			if !ok {
				return o, errors.New(resp.ErrNotInteger)
			}
			if n < 1 {
				return o, errors.New(resp.ErrSyntax)
			}
			o.count = int(n)
		case equalFold(args[i], "match"):
			o.pattern = args[i+1]
		case equalFold(args[i], "type"):
			o.typ = args[i+1]
		default:
			return o, errors.New(resp.ErrSyntax)
		}
	}
	if string(o.pattern) == "*" {
		o.pattern = nil
	}
	return o, nil
}

// parseCursor reads a cursor as strtoul does: it ends at a NUL byte, a sign is
// fine, blanks before it are not, and an empty text is 0.
func parseCursor(b []byte) (uint64, bool) {
	if n, ok := resp.ParseInt(b); ok {
		return uint64(n), true
	}
	if i := bytes.IndexByte(b, 0); i >= 0 {
		b = b[:i]
	}
	digits, negative := b, false
	if len(b) > 0 && (b[0] == '+' || b[0] == '-') {
		negative = b[0] == '-'
		digits = b[1:]
		if len(digits) == 0 {
			return 0, false
		}
	}
	if len(digits) == 0 {
		return 0, true
	}
	if digits[0] == '+' || digits[0] == '-' {
		return 0, false
	}
	n, err := strconv.ParseUint(string(digits), 10, 64)
	if negative {
		n = -n
	}
	return n, err == nil
}

func scan(c *Ctx) {
	o, err := parseScan(c.Args)
	if err != nil {
		c.W.Error(err.Error())
		return
	}
	if c.C.Has(ClientProxied) && !c.Env.Pinning.Pins(c.C.DB) {
		scanSharded(c, o)
		return
	}
	list := newBulkList(c.W)
	var gone [][]byte
	budget := c.scanBudget(o.pattern)
	visit := func(s slots.Slot, e keyspace.Entry) {
		key := e.Key()
		switch {
		case !budget.spend(c, key):
		case o.pattern != nil && !glob.Match(o.pattern, key):
		case c.expired(e): // Redis 7.2 deletes it whatever its type
			gone = append(gone, c.noteExpired(s, key))
		case o.typ != nil && !equalFold(o.typ, typeName(e)):
		default:
			list.add(key)
		}
	}
	var next uint64
	if c.C.Has(ClientProxied) {
		next = c.scanPinned(o.cursor, o.count, visit)
	} else {
		next = c.scanSome(o.cursor, o.count, visit)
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
	list.close(append(head, '\r', '\n'))
	for _, key := range gone {
		c.removeScanned(key)
	}
}

// noteExpired copies an expired key for removeScanned; its slot is locked. An event loop gives
// up if a client waits for the removal, because serving that client may need to sleep.
func (c *Ctx) noteExpired(s slots.Slot, key []byte) []byte {
	if c.OnLoop() && c.KS.Part(c.C.DB, s).AwaitsRemoval(key) {
		c.GiveUp()
	}
	return append([]byte{}, key...)
}

// removeScanned removes a key that a scan has found expired. An event loop leaves it to active
// expiration if its slot has become busy, or a client has begun to wait for it.
func (c *Ctx) removeScanned(key []byte) {
	c.withKey(key, func(k *Key) {
		if !c.OnLoop() || !k.Part.AwaitsRemoval(key) {
			c.live(k)
		}
	})
}

// withKey runs f with a key that the dispatcher does not know of, its slot
// locked. For LockScan commands. On an event loop it does nothing if the slot is busy.
func (c *Ctx) withKey(key []byte, f func(*Key)) {
	k := Key{Bytes: key, Slot: c.Env.Pinning.Of(c.C.DB, key), Hash: c.KS.Hash(key), DB: c.C.DB}
	if !c.lockSlot(k.Slot) {
		return
	}
	k.Part = c.KS.Part(k.DB, k.Slot) // not before: see scanSlot
	f(&k)
	c.unlockSlot(k.Slot)
}

// randomTries bounds the search for a key that has not expired by chance; if it
// fails, the first such key will do.
const randomTries = 100

func randomKey(c *Ctx) {
	budget := c.scanBudget(nil)
	for range randomTries {
		var gone []byte
		found, busy := c.KS.TryRandomKey(c.Locker, c.C.DB, c.Rand, func(_ slots.Slot, e keyspace.Entry) {
			if c.expired(e) {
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
		c.withKey(gone, func(k *Key) { c.live(k) })
	}
	replied := false
	for cursor, more := uint64(0), true; more && !replied; more = cursor != 0 {
		cursor = c.scanSome(cursor, scanStep, func(_ slots.Slot, e keyspace.Entry) {
			if !replied && !c.expired(e) {
				c.W.Bulk(e.Key())
				replied = true
			}
		})
	}
	if !replied {
		c.W.Null()
	}
}
