package object

import (
	"clusternode/internal/listpack"
)

// EmptyHash is the value that a hash begins with, made in buf: packed, unless it
// is to be big.
func EmptyHash(buf []byte, big bool) (Encoding, []byte) {
	if big {
		return EncHashtable, append(buf[:0], make([]byte, HashTreeSize)...)
	}
	return EncListpack, listpack.AppendEmpty(buf[:0])
}

// PackHash makes the value of a packed hash of pairs of fields and values, none of
// which is too long, in buf. Of equal fields the last value counts. It returns the
// number of fields.
func PackHash(buf []byte, pairs [][]byte) (value []byte, fields int) {
	lp := listpack.AppendEmpty(buf[:0])
	for i := 0; i < len(pairs); i += 2 {
		if at := listpack.Find(lp, pairs[i], 2); at >= 0 {
			at = listpack.Next(lp, at)
			lp = listpack.Splice(lp, at, listpack.Size(lp, at), listpack.AppendEntry(nil, pairs[i+1]), 0)
			continue
		}
		lp = append(listpack.AppendEntry(listpack.AppendEntry(lp[:len(lp)-1], pairs[i]), pairs[i+1]), 0xFF)
		fields++
		listpack.FixHeader(lp, 2)
	}
	return lp, fields
}

// PacksAll reports whether all of the pairs of fields and values may be in one
// packed hash.
func (l HashLimits) PacksAll(pairs [][]byte) bool {
	size := 0
	for i := 0; i < len(pairs); i += 2 {
		if !l.FitsPacked(pairs[i], pairs[i+1]) {
			return false
		}
		size += len(pairs[i]) + len(pairs[i+1]) + 64
	}
	return len(pairs)/2 <= l.Entries && size <= maxPackedBytes
}

// FitsPacked reports whether a field and its value may be packed.
func (l HashLimits) FitsPacked(field, value []byte) bool {
	return len(field) <= l.Value && len(value) <= l.Value
}

// Set gives a field a value and an expiry, 0 for none, and reports whether the
// field is new. After an error nothing is changed, but that the hash may be a big
// one now. Field and value do not lie in the arena.
func (h *Hash) Set(field, value []byte, expireAt int64, lim HashLimits) (created bool, err error) {
	var f HashField
	h.Find(field, &f)
	created = !f.Found
	return created, h.Put(&f, value, expireAt, lim)
}

// setPacked is Set in a listpack; at is where the field is, -1 if nowhere.
func (h *Hash) setPacked(at int, field, value []byte, expireAt int64) error {
	if expireAt != 0 && h.enc == EncListpack {
		if err := h.toTriples(); err != nil {
			return err
		}
		at = h.packedFind(field)
	}
	switch {
	case at < 0:
		return h.putPacked(-1, 0, field, value, expireAt)
	case h.enc == EncListpackEx && h.expireOf(at) != expireAt:
		return h.putPacked(at, h.after(at)-at, field, value, expireAt)
	}
	at = listpack.Next(h.v, at)
	return h.splice(at, listpack.Size(h.v, at), listpack.EntrySize(value), 0, func(b []byte) { listpack.PutEntry(b, value) })
}

// splice replaces del bytes of the listpack by ins bytes that put writes, delta
// elements more.
func (h *Hash) splice(at, del, ins, delta int, put func(b []byte)) error {
	v, err := Splice(h.h, at, del, ins)
	if err != nil {
		return err
	}
	if put != nil {
		put(v[at : at+ins])
	}
	listpack.FixHeader(v, delta)
	h.v = v
	return nil
}

// after is the position behind the field at at, or that of the end mark.
func (h *Hash) after(at int) int {
	for range h.stride() {
		at += listpack.Size(h.v, at)
	}
	return at
}

// expireOf is the expiry of the field at at, in triples.
func (h *Hash) expireOf(at int) int64 {
	at += listpack.Size(h.v, at)
	return listpack.Get(h.v, at+listpack.Size(h.v, at)).N
}

// placeOf is the position of the first field that expires later than expireAt or never, or that of the end mark. It
// searches from both ends, because the place is usually near one.
func (h *Hash) placeOf(expireAt int64) int {
	lp := h.v
	front, back := listpack.HeaderSize, len(lp)-1
	later := func(expiry int) bool { return uint64(listpack.Get(lp, expiry).N-1) >= uint64(expireAt) }
	for expireAt != 0 && front < back {
		expiry := listpack.Before(lp, back)
		if !later(expiry) {
			break
		}
		back = listpack.Before(lp, listpack.Before(lp, expiry))
		expiry = front + listpack.Size(lp, front)
		if expiry += listpack.Size(lp, expiry); later(expiry) {
			return front
		}
		front = expiry + listpack.Size(lp, expiry)
	}
	return back
}

// putPacked puts a field where its expiry belongs, or behind all others. It replaces del bytes at from, if any.
func (h *Hash) putPacked(from, del int, field, value []byte, expireAt int64) error {
	to, size, added := h.placeOf(expireAt), listpack.EntrySize(field)+listpack.EntrySize(value), 0
	if h.enc == EncListpackEx {
		size += listpack.IntEntrySize(expireAt)
	}
	if del == 0 {
		from, added = to, h.stride()
	}
	v, at, err := moveEntries(h.h, from, del, to, size)
	if err != nil {
		return err
	}
	n := listpack.PutEntry(v[at:], field)
	n += listpack.PutEntry(v[at+n:], value)
	if h.enc == EncListpackEx {
		listpack.PutInt(v[at+n:], expireAt)
	}
	listpack.FixHeader(v, added)
	h.v = v
	return nil
}

func (h *Hash) removePacked(at int) error {
	return h.splice(at, h.after(at)-at, 0, -h.stride(), nil)
}

// toTriples makes a listpack of pairs one of triples.
func (h *Hash) toTriples() error {
	n, end := h.Len(), len(h.v)-1
	v, err := h.h.Resize(len(h.v) + n*listpack.SmallIntSize)
	if err != nil {
		return err
	}
	to := len(v) - 1
	for v[to] = v[end]; end > listpack.HeaderSize; { // each pair moves up, the last one first
		from := listpack.Before(v, listpack.Before(v, end))
		to -= listpack.SmallIntSize
		listpack.PutInt(v[to:], 0)
		to -= copy(v[to-(end-from):], v[from:end])
		end = from
	}
	listpack.FixHeader(v, n)
	h.h.SetEncoding(EncListpackEx)
	h.enc, h.v = EncListpackEx, v
	return nil
}

// Reserve makes room for pairs of new fields and values in a big hash that has one leaf, so that
// not each of them replaces the leaf. If the hash has TTLs, they are expected to have one too.
func (h *Hash) Reserve(pairs [][]byte) {
	if !h.big() || len(pairs) < 4 {
		return
	}
	fields, expiries, size := h.tree(), h.expiries(), 0
	expireAt := h.FirstExpire()
	for i := 0; i < len(pairs) && size < leafMax; i += 2 {
		n := fieldCell{pairs[i], pairs[i+1], expireAt}.size()
		if n > maxInline {
			n = blobRefSize
		}
		size += fieldShape.perCell() + n
	}
	fields.reserve(size)
	expiries.reserve(len(pairs) / 2 * expiryShape.perCell())
}

// ToTree makes a packed hash a big one.
func (h *Hash) ToTree() error {
	if h.big() {
		return nil
	}
	l := NewLoader(h.sp, TypeHash)
	var err error
	it := h.At(0)
	for ; it.Valid() && err == nil; it.Next() {
		err = l.addExpiringField(it.Field(), it.Value(), it.ExpireAt())
	}
	return h.become(l, err)
}

func (h *Hash) become(l *Loader, err error) error {
	v, err := l.store(h.h, err)
	if err == nil {
		h.enc, h.v = EncHashtable, v
	}
	return err
}

// SetAll fills an empty big hash with pairs of fields and values, several times faster than Set. It reports false and
// changes nothing if there are few, a field is repeated, or memory ends.
func (h *Hash) SetAll(pairs [][]byte, expireAt int64) bool {
	if !h.big() || h.Len() > 0 || len(pairs)/2 < loadFrom {
		return false
	}
	l := NewLoader(h.sp, TypeHash)
	var err error
	for i := 0; i < len(pairs) && err == nil; i += 2 {
		err = l.addExpiringField(pairs[i], pairs[i+1], expireAt)
	}
	return h.become(l, err) == nil
}

// noteExpiry notes when a field with the hash k expires, if it does.
func (h *Hash) noteExpiry(k key, expireAt int64) error {
	if expireAt == 0 {
		return nil
	}
	t := h.expiries()
	return t.insert(key{uint64(expireAt), k.hi}, nil, nil)
}

// forgetExpiry undoes noteExpiry. If there is no memory for that, which only
// happens while a snapshot is open, the note stays and is found wrong later.
func (h *Hash) forgetExpiry(k key, expireAt int64) {
	if expireAt == 0 {
		return
	}
	t := h.expiries()
	if p, found := t.find(key{uint64(expireAt), k.hi}, nil); found {
		_ = t.removeAt(&p)
	}
}

// Delete removes a field and reports whether it was there.
func (h *Hash) Delete(field []byte) (deleted bool, err error) {
	var f HashField
	h.Find(field, &f)
	if f.Found {
		err = h.Remove(&f)
	}
	return f.Found && err == nil, err
}

// SetExpire gives a field that is there another expiry, 0 for none.
func (h *Hash) SetExpire(field []byte, expireAt int64) error {
	var f HashField
	h.Find(field, &f)
	if !f.Found {
		return nil
	}
	return h.PutExpire(&f, expireAt)
}

// RemoveExpired removes up to limit fields whose expiry is before now, unix
// milliseconds, and returns how many. If told is not nil it is called with each of
// them just before it goes.
func (h *Hash) RemoveExpired(now int64, limit int, told func(field []byte)) (removed int, err error) {
	first := h.FirstExpire()
	if first == 0 || first >= now {
		return 0, nil
	}
	if !h.big() {
		for removed < limit && h.Len() > 0 && h.FirstExpire() != 0 && h.FirstExpire() < now {
			if told != nil {
				it := h.At(0)
				told(it.Field())
			}
			if err := h.removePacked(listpack.HeaderSize); err != nil {
				return removed, err
			}
			removed++
		}
		return removed, nil
	}
	for removed < limit {
		e := h.expiries()
		p := e.first()
		if !p.valid() || int64(e.key(&p).hi) >= now {
			break
		}
		// Removal from a leaf that no snapshot needs cannot fail, so a field never loses its note.
		if err := e.ownLeaf(&p); err != nil {
			return removed, err
		}
		deleted, err := h.deleteDue(e.key(&p), told)
		if err != nil {
			return removed, err
		}
		if deleted {
			removed++
		}
		if err := e.removeAt(&p); err != nil {
			return removed, err
		}
	}
	return removed, nil
}

// deleteDue removes a field with the expiry and the hash of a note.
func (h *Hash) deleteDue(due key, told func(field []byte)) (deleted bool, err error) {
	t := h.tree()
	for p, _ := t.find(key{hi: due.lo}, nil); p.valid() && t.key(&p).hi == due.lo; t.next(&p) {
		if c := splitCell(t.cell(&p)); c.expireAt == int64(due.hi) {
			if err := t.ownLeaf(&p); err != nil { // before told replicates the removal
				return false, err
			}
			if told != nil {
				told(splitCell(t.cell(&p)).field)
			}
			return true, t.removeAt(&p)
		}
	}
	return false, nil
}

// HashBuilder makes the value of a hash before there is an entry for it. Until it
// is in one, a builder that is not needed any more is discarded: it may have
// blocks.
type HashBuilder struct {
	host buffer
	Hash Hash
}

// NewHashBuilder begins a hash in the space of its future key, in buf unless that
// gets too short; big says that it begins as a tree.
func NewHashBuilder(sp *Space, buf []byte, big bool) *HashBuilder {
	b := new(HashBuilder)
	b.Reset(sp, buf, big)
	return b
}

// Reset is NewHashBuilder for a builder that is new, or whose hash has been stored or discarded.
func (b *HashBuilder) Reset(sp *Space, buf []byte, big bool) {
	enc, v := EmptyHash(buf, big)
	b.host = buffer{sp, enc, v}
	b.Hash = OpenHash(&b.host)
}

// Value is the encoding and the value for the entry, which owns them then.
func (b *HashBuilder) Value() (Encoding, []byte) { return b.host.enc, b.host.v }

// Discard frees what was made.
func (b *HashBuilder) Discard() { Detach(b.host.sp, TypeHash, b.host.enc, b.host.v).Free(maxInt) }
