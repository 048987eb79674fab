package keyspace

import (
	"encoding/binary"
	"unsafe"

	"clusternode/arena"
	"clusternode/internal/datatype"
	"clusternode/internal/storage/compression"
	"clusternode/internal/sys/bufpool"
	"clusternode/object"
)

// A compressed entry has the real type, encoding, TTL and key in their usual places. Its value length is always
// extended, and that field has these parts, with sizes in bits, starting at the lowest bit:
//
//	stored length 21 | plain length 21 | dictionary 16 | reads 3 | table 1 | decoded 1 | compressed 1
//
// A value of a registered type keeps its first byte, which names the type, in front of the compressed bytes. For
// hash tables, see compressed_table.go.
//
// Nobody has to know about it. Entry.Value decodes the value, and Own, Open and Grow make it plain before a change.
// A Reader is the fast way to read. It returns a decoded entry, which is a plain copy outside the table.
//
// Compressing and expanding replace the entry's block like any write, so an open snapshot gets the old one. They
// tell no watcher or observer, and keep the access bits.
const (
	lengthBits      = 21
	lengthMask      = 1<<lengthBits - 1
	plainShift      = lengthBits
	dictionaryShift = plainShift + lengthBits
	readsShift      = dictionaryShift + 16
	readsMask       = 1<<3 - 1
	tableBit        = 1 << 61
	decodedBit      = 1 << 62
	compressedBit   = 1 << 63
)

// lengthField returns the extended value length, which the entry must have.
func (e Entry) lengthField() *uint64 {
	h := e.header()
	at := headerSize + int(h>>3&8)
	if h>>keyShift&keyExt == keyExt {
		at += extraSize
	}
	return e.word(at)
}

// Compressed reports whether the value is stored compressed, which makes Value slow.
func (e Entry) Compressed() bool {
	return e.header()>>valueShift == valueExt && *e.lengthField()&compressedBit != 0
}

// indirect reports whether the entry is compressed or decoded, so that it cannot be changed in place.
func (e Entry) indirect() bool {
	return e.header()>>valueShift == valueExt && *e.lengthField() >= decodedBit
}

// stored returns the bytes behind the key, whether they are compressed or not.
func (e Entry) stored() []byte {
	_, _, at, n := e.layout()
	return unsafe.Slice((*byte)(unsafe.Add(e.p, at)), n)
}

// Len returns the length of Value, without decoding it.
func (e Entry) Len() int {
	if e.Compressed() {
		return int(*e.lengthField() >> plainShift & lengthMask)
	}
	return len(e.stored())
}

// Registered returns the registered type of the value, or nil. It does not decode the value.
func (e Entry) Registered() *datatype.Type {
	if e.Type() != object.TypeRegistered {
		return nil
	}
	return datatype.Of(object.TypeRegistered, e.stored())
}

// PlainSize is Size as it would be without compression.
func (e Entry) PlainSize() int { return e.Size() + e.saving() }

// saving returns by how many bytes compression has made the entry's block smaller.
func (e Entry) saving() int {
	if !e.Compressed() {
		return 0
	}
	value, trees := e.Len(), 0
	if e.PackedTable() {
		value, trees = object.HashTreeSize, e.treeSize()
	}
	return arena.BlockSize(entrySize(len(e.Key()), value, e.HasExpire())) + trees - arena.BlockSize(e.blockLen())
}

func (e Entry) dictionary() compression.Index {
	return compression.Index(*e.lengthField() >> dictionaryShift)
}

// typeBytes returns how many bytes at the start of a value are never compressed.
func (e Entry) typeBytes() int {
	if e.Type() == object.TypeRegistered {
		return 1
	}
	return 0
}

// decode writes the value of a compressed entry to plain, which has its length.
func (e Entry) decode(plain []byte) {
	stored := e.stored()
	if e.PackedTable() {
		stored = stored[treeSizeBytes:]
	}
	n := copy(plain[:e.typeBytes()], stored)
	e.dictionary().Decompress(plain[n:], stored[n:])
}

// extendedValue is Value for an entry with an extended length.
func (e Entry) extendedValue() []byte {
	if !e.Compressed() {
		return e.stored()
	}
	plain := make([]byte, e.Len())
	e.decode(plain)
	return plain
}

// compressible is compression.KindOf for an entry, which may be compressed already.
func (p *Part) compressible(e Entry) (kind compression.Kind, size int) {
	kind, size = compression.KindOf(p.space, e.Type(), e.Encoding(), e.stored())
	if e.Compressed() {
		size = e.Len()
	}
	return kind, size
}

// indirectSize returns the size of a copy of e with an extended value length and n bytes behind the key.
func (e Entry) indirectSize(n int) int { return entrySize(len(e.Key()), n, e.HasExpire()) + extraSize }

// writeIndirectHead copies e without its value to a block of indirectSize bytes, and sets the length field.
func (e Entry) writeIndirectHead(block unsafe.Pointer, field uint64) Entry {
	to, key := Entry{block}, e.Key()
	to.setHeader(e.header() | valueExt<<valueShift)
	at := entrySize(len(key), 0, e.HasExpire()) - len(key)
	copy(unsafe.Slice((*byte)(block), at)[headerSize:], unsafe.Slice((*byte)(e.p), at)[headerSize:])
	*to.word(at) = field
	copy(to.Key(), key)
	return to
}

// setParity makes a copied entry one that a snapshot does not need.
func (p *Part) setParity(e Entry) { e.setHeader(e.header()&^parityBit | p.parity()) }

// compress replaces a compressible entry by a compressed one, if that is much smaller or force is set.
func (p *Part) compress(e Entry, at place, force bool) (done bool) {
	kind, size := p.compressible(e)
	in, out := bufpool.Get(size), bufpool.Get(size+treeSizeBytes)
	defer bufpool.Put(in)
	defer bufpool.Put(out)
	value, field := e.stored(), uint64(compressedBit)
	switch {
	case e.Compressed():
		value = in[:e.Len()]
		e.decode(value)
		if e.PackedTable() {
			out, field = append(out, e.stored()[:treeSizeBytes]...), field|tableBit
		}
	case e.hasTrees():
		value = compression.PackTable(in, p.space, value)
		out, field = binary.LittleEndian.AppendUint32(out, uint32(size)), field|tableBit
	}
	head := value[:e.typeBytes()]
	packed, dictionary, ok := p.db.compressionGroup().Compress(kind, append(out, head...), value[len(head):], force)
	if !ok {
		return false
	}
	field |= uint64(dictionary)<<dictionaryShift | uint64(len(value))<<plainShift | uint64(len(packed))
	gains := int64(arena.BlockSize(e.indirectSize(len(packed)))) < p.bytesOf(e)
	if done = (gains || force) && p.storeCompressed(e, at, field, packed); !done {
		dictionary.Release()
	}
	return done
}

// storeCompressed replaces an entry by one with the given length field and stored bytes, unless memory is lacking.
func (p *Part) storeCompressed(e Entry, at place, field uint64, stored []byte) (done bool) {
	r, block, err := p.arena.AllocDirty(e.indirectSize(len(stored)), arena.Entry)
	if err != nil {
		return false
	}
	n := e.writeIndirectHead(block, field)
	copy(n.stored(), stored)
	p.setParity(n)
	if e.hasTrees() {
		n.SetEncoding(EncListpack)
		p.countTrees(true, false)
		defer p.discard(e.detach(p.space))
	}
	p.db.countCompressed(n, 1)
	if e.Compressed() {
		p.db.forgetCompressed(e)
	}
	p.move(at, r)
	return true
}

// expand replaces a compressed entry by a plain one. If there is no memory for that, it returns e and ErrOOM.
func (p *Part) expand(hash uint64, e Entry, at place) (Entry, error) {
	return p.expandFor(false, hash, e, at)
}

// expandFor is expand for a caller that may only read the value.
func (p *Part) expandFor(read bool, hash uint64, e Entry, at place) (Entry, error) {
	key := e.Key()
	r, block, err := p.arena.AllocDirty(entrySize(len(key), e.Len(), e.HasExpire()), arena.Entry)
	if err != nil {
		return e, ErrOOM
	}
	var expireAt int64
	if e.HasExpire() {
		expireAt = e.ExpireAt()
	}
	plain := Entry{block}
	plain.writeHead(p, key, e.Type(), e.Encoding(), e.Len(), expireAt, e.HasExpire(), e.LRU())
	e.decode(plain.stored())
	table := e.PackedTable()
	p.db.forgetCompressed(e)
	p.move(at, r)
	if table {
		plain = p.unpackTable(plain, at)
	}
	c := &p.db.ks.compression
	c.decoded.Add(1)
	if c.noting.Load() {
		c.note(p, hash, plain, read)
	}
	return plain, nil
}

// mustBePlain guards an entry that will be changed in place. A change to a compressed one would be lost.
func mustBePlain(e Entry) Entry {
	if e.Compressed() {
		panic("keyspace: out of memory while decompressing a value in order to change it")
	}
	return e
}

// findPlain is for a caller that has a compressed or decoded entry. It returns the key's entry in the table, which is
// plain unless there is no memory for that.
func (p *Part) findPlain(hash uint64, key []byte) Entry {
	e, at := p.view(hash).find(p.arena, hash, key)
	if e.Compressed() {
		e, _ = p.expand(hash, e, at)
	}
	return e
}

// countCompressed adds a compressed entry to the totals, or subtracts it if n is -1.
func (d *database) countCompressed(e Entry, n int64) {
	totals, stored := &d.compressed.Load().Totals, int64(arena.BlockSize(e.blockLen()))
	totals.Keys.Add(n)
	totals.Stored.Add(n * stored)
	totals.Plain.Add(n * (stored + int64(e.saving())))
}

// forgetCompressed is called for every compressed entry that leaves its table or is overwritten.
func (d *database) forgetCompressed(e Entry) {
	d.countCompressed(e, -1)
	e.dictionary().Release()
}

// compressionGroup returns the database's dictionaries and totals, which it creates on first use.
func (d *database) compressionGroup() *compression.Group {
	if g := d.compressed.Load(); g != nil {
		return g
	}
	c := &d.ks.compression
	c.used.Store(true)
	d.compressed.CompareAndSwap(nil, c.library.NewGroup(func() { c.trained(d) }))
	return d.compressed.Load()
}

// forgetDictionaries is called when a database is emptied in place.
func (d *database) forgetDictionaries() {
	if g := d.compressed.Load(); g != nil {
		g.Reset()
	}
}

// saving returns by how many bytes compression has made the live values of a database smaller.
func (d *database) saving() int64 {
	g := d.compressed.Load()
	if g == nil {
		return 0
	}
	return max(g.Totals.Plain.Load()-g.Totals.Stored.Load()-g.Totals.Cleared.Load(), 0)
}
