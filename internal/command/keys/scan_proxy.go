package keys

import (
	"hash/crc32"
	"strconv"

	"clusternode/internal/command/core"
	"clusternode/internal/encoding/glob"
	"clusternode/keyspace"
	"clusternode/slots"
)

// A proxy client's SCAN of a sharded database visits the slots in ascending order. Its cursor must stay valid when a slot
// gets another owner, whose hash tables have another order. So a small slot is returned whole, and a large one in pieces:
// ranges of a checksum of the key, which is the same on all nodes. Each piece takes one pass over the slot.
//
// In a key-by-key migration, keys move only from the source to the target. Each piece is therefore read on the source
// first, and then on the target.

const (
	pieceBits    = 12
	positions    = 1 << pieceBits
	sourceBits   = 13
	minPieceKeys = 512
	maxPieces    = 32   // bounds the passes over a slot
	maxLoopKeys  = 4096 // a pass over more keys leaves the event loop
)

// proxyCursor has 53 bits, because some clients parse a cursor as a double.
type proxyCursor struct {
	slot     slots.Slot
	from     uint64 // the position in the slot
	onTarget bool   // the piece has been read on the source of a migration
	last     uint64 // with onTarget: the piece's last position
	source   uint64 // with onTarget: see sourceTag
}

// number is never 0, which would end the iteration.
func (p proxyCursor) number() uint64 {
	n := ((uint64(p.slot)<<pieceBits|p.from)<<pieceBits|p.last)<<sourceBits | p.source
	if p.onTarget {
		return n<<2 | 3
	}
	return n<<2 | 1
}

func parseProxyCursor(text []byte) (proxyCursor, bool) {
	n, ok := core.ParseCursor(text)
	take := func(bits int) (field uint64) {
		field, n = n&(1<<bits-1), n>>bits
		return field
	}
	p := proxyCursor{onTarget: take(2) == 3, source: take(sourceBits), last: take(pieceBits), from: take(pieceBits)}
	if !ok || n >= slots.Count {
		return proxyCursor{}, false
	}
	p.slot = slots.Slot(n)
	return p, true
}

// continuesFrom reports whether the cursor's piece has been read on that node, and is due on the target of its migration.
func (p proxyCursor) continuesFrom(t *slots.Table, node slots.NodeIndex) bool {
	return p.onTarget && node != slots.NoNode && p.source == sourceTag(t, node)
}

// sourceTag tells a migration from a later one of the same slot.
func sourceTag(t *slots.Table, node slots.NodeIndex) uint64 {
	return uint64(crc32.ChecksumIEEE([]byte(t.Node(node).ID))) % (1 << sourceBits)
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func positionOf(key []byte) uint64 { return uint64(crc32.Checksum(key, castagnoli)) % positions }

// ProxyScanSlot returns the slot whose owner continues a proxy client's SCAN in a sharded database. It reports false
// for an invalid cursor.
func ProxyScanSlot(cursor []byte) (slots.Slot, bool) {
	p, ok := parseProxyCursor(cursor)
	return p.slot, ok
}

// ProxyScanLeaves reports whether such a cursor belongs to the target if this node is migrating its slot.
func ProxyScanLeaves(cursor []byte, t *slots.Table) bool {
	p, _ := parseProxyCursor(cursor)
	return p.continuesFrom(t, t.Myself())
}

// proxyScan is one call.
type proxyScan struct {
	*core.Ctx
	core.ScanOptions
	list   core.BulkList
	budget scanBudget
	seen   int
}

func scanSharded(c *core.Ctx, o core.ScanOptions) {
	at, ok := parseProxyCursor(c.Args[1])
	if !ok {
		c.W.Error("ERR invalid cursor")
		return
	}
	s := proxyScan{Ctx: c, ScanOptions: o, list: core.NewBulkList(c.W), budget: newScanBudget(c, o.Pattern)}
	t := c.Env.Cluster.View().Table
	next := s.run(t, at)
	if c.Env.Cluster.View().Table != t { // keys may have left before they were read
		next = at.number()
	}
	if !c.GaveUp {
		s.list.Close(core.AppendBulk([]byte("*2\r\n"), strconv.AppendUint(nil, next, 10)))
	}
}

// run reads pieces until it has seen enough keys or needs another node, and returns the next cursor.
func (s *proxyScan) run(t *slots.Table, at proxyCursor) uint64 {
	lastSlot := slots.Slot(slots.Count - 1)
	if only, ok := core.PatternSlot(s.Pattern); ok && s.Pattern != nil {
		if lastSlot = only; at.slot < only {
			at = proxyCursor{slot: only}
		}
	}
	for at.slot <= lastSlot {
		owns := t.Owner(at.slot) == t.Myself()
		switch {
		case s.seen >= s.Count || s.GaveUp:
			return at.number()
		case !owns && at.continuesFrom(t, t.Importing(at.slot)):
			s.read(at.slot, at.from, at.last)
		case !owns:
			return proxyCursor{slot: at.slot, from: at.from}.number()
		default:
			at.last = s.pieceEnd(at)
			if s.read(at.slot, at.from, at.last); t.Migrating(at.slot) != slots.NoNode {
				at.onTarget, at.source = true, sourceTag(t, t.Myself())
				return at.number()
			}
		}
		if at = (proxyCursor{slot: at.slot, from: at.last + 1}); at.from == positions {
			at = proxyCursor{slot: at.slot + 1}
		}
	}
	return 0
}

// pieceEnd returns the last position of the piece that begins at the cursor.
func (s *proxyScan) pieceEnd(at proxyCursor) uint64 {
	pieces := min(max(int(s.KS.CountKeysIn(s.C.DB, at.slot))/max(s.Count, minPieceKeys), 1), maxPieces)
	return min(at.from+uint64((positions+pieces-1)/pieces), positions) - 1
}

func (s *proxyScan) read(slot slots.Slot, from, last uint64) {
	switch n := s.KS.CountKeysIn(s.C.DB, slot); {
	case n == 0:
		return
	case n > maxLoopKeys && s.OnLoop():
		s.GiveUp()
		return
	}
	scanSlot(s.Ctx, slot, func(e keyspace.Entry) {
		key := e.Key()
		if at := positionOf(key); !s.budget.spend(s.Ctx, key) || at < from || at > last {
			return
		}
		s.seen++
		if (s.Type == nil || core.EqualFold(s.Type, core.TypeName(e))) && (s.Pattern == nil || glob.Match(s.Pattern, key)) && !core.IsExpired(s.Ctx, e) {
			s.list.Add(key)
		}
	})
}
