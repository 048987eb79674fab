package core

import (
	"bytes"
	"errors"
	"strconv"

	"clusternode/internal/encoding/glob"
	"clusternode/object"
	"clusternode/resp"
	"clusternode/slots"
)

// HSCAN, SSCAN, ZSCAN and the SCAN of a pinned database iterate in the order of a 32-bit hash, whose seed differs in
// each process. A proxy client does not notice when another process takes over. Its cursors therefore have a tag that
// identifies the seed, followed by the high bits of the next hash. A cursor with another tag restarts the iteration.
// Tagged cursors are below 10^14, so Lua prints them exactly.

const (
	HashBits     = 32
	positionBits = HashBits - object.ScanGroupBits
	orderTags    = 1 << 22
	minOrderTag  = 1 << 16 // keeps tagged cursors above all hashes

	// LegacySlotShift is the place of the slot in a SCAN cursor of release 0.3.0.
	LegacySlotShift = 39
)

// orderTag is the part of a cursor that identifies the order of the iteration.
type orderTag uint64

// OrderTagOf returns the tag of the cursors that this process gives the client.
func OrderTagOf(c *Ctx) orderTag {
	tag := (minOrderTag + c.KS.Hash([]byte("cursor"))%orderTags) << positionBits
	if tag>>LegacySlotShift == uint64(slots.OfDatabase(c.C.DB)) { // see TaggedScanCursor
		tag ^= 1 << LegacySlotShift
	}
	return orderTag(tag)
}

// Hash returns the hash at which a cursor continues.
func (t orderTag) Hash(cursor uint64) uint64 {
	if position := cursor ^ uint64(t); position < 1<<positionBits {
		return position << object.ScanGroupBits
	}
	return 0
}

// Cursor returns the cursor that continues with the group of a hash. Both are 0 at the end.
func (t orderTag) Cursor(hash uint64) uint64 {
	if hash == 0 {
		return 0
	}
	return uint64(t) | hash>>object.ScanGroupBits
}

// ScanStep is how many keys are visited under one hold of a slot's lock.
const ScanStep = 256

// LockSlot locks a slot for a LockScan command. On an event loop it reports false if the slot is busy.
func LockSlot(c *Ctx, s slots.Slot) bool {
	if c.OnLoop() {
		return c.KS.TryLockBriefly(s)
	}
	c.Locker.Lock(s)
	return true
}

// UnlockSlot releases a slot that LockSlot has locked.
func UnlockSlot(c *Ctx, s slots.Slot) {
	if c.OnLoop() {
		c.KS.Unlock(s)
	} else {
		c.Locker.Unlock(s)
	}
}

// PatternSlot returns the slot of all keys that a pattern can match, if there
// is one: the pattern has a hash tag without wildcards in or before it, or is
// a plain key.
func PatternSlot(pattern []byte) (slots.Slot, bool) {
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

// ScanOptions are the arguments of SCAN.
type ScanOptions struct {
	Cursor  uint64
	Count   int
	Pattern []byte // nil: all
	Type    []byte // nil: all
}

// ParseScan parses the cursor and the options of SCAN.
func ParseScan(args [][]byte) (o ScanOptions, err error) {
	o.Count = 10
	var ok bool
	if o.Cursor, ok = ParseCursor(args[1]); !ok {
		return o, errors.New("ERR invalid cursor")
	}
	for i := 2; i < len(args); i += 2 {
		switch {
		case i+1 == len(args):
			return o, errors.New(resp.ErrSyntax)
		case EqualFold(args[i], "count"):
			n, ok := resp.ParseInt(args[i+1])
			if !ok {
				return o, errors.New(resp.ErrNotInteger)
			}
			if n < 1 {
				return o, errors.New(resp.ErrSyntax)
			}
			o.Count = int(n)
		case EqualFold(args[i], "match"):
			o.Pattern = args[i+1]
		case EqualFold(args[i], "type"):
			o.Type = args[i+1]
		default:
			return o, errors.New(resp.ErrSyntax)
		}
	}
	if string(o.Pattern) == "*" {
		o.Pattern = nil
	}
	return o, nil
}

// ParseCursor reads a cursor as strtoul does: it ends at a NUL byte, a sign is
// fine, blanks before it are not, and an empty text is 0.
func ParseCursor(b []byte) (uint64, bool) {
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

// WithKey runs f with a key that the dispatcher does not know of, its slot
// locked. For LockScan commands. On an event loop it does nothing if the slot is busy.
func WithKey(c *Ctx, key []byte, f func(*Key)) {
	k := Key{Bytes: key, Slot: c.Env.Pinning.Of(c.C.DB, key), Hash: c.KS.Hash(key), DB: c.C.DB}
	if !LockSlot(c, k.Slot) {
		return
	}
	k.Part = c.KS.Part(k.DB, k.Slot) // not before: see scanSlot
	f(&k)
	UnlockSlot(c, k.Slot)
}

// IsPast is IsExpired for a key's deadline.
func IsPast(c *Ctx, deadline int64) bool { return deadline < c.Now && !c.seesExpired() }
