package segment

import (
	"hash/maphash"

	"clusternode/internal/search/schema"
)

// seed is random, so that clients cannot choose keys or words that collide.
var seed = maphash.MakeSeed()

func hashBytes(b []byte) uint32 { return uint32(maphash.Bytes(seed, b)) }

func hashRef(field int, ref uint32) uint32 {
	return uint32(maphash.Comparable(seed, uint64(field)<<32|uint64(ref)))
}

// appendHashes appends the hashes by which a document is found.
func (s *Segment) appendHashes(dst []uint32, def *schema.Definition, doc uint32) []uint32 {
	for field := range def.Fields {
		if def.Fields[field].Type == schema.Vector {
			value := s.Value(field, doc)
			for i := range value.Refs() {
				dst = append(dst, hashRef(field, value.Ref(i)))
			}
		}
	}
	return append(dst, hashBytes(s.Key(doc)))
}

// find returns the newest document with this hash that accept confirms. Older ones with the same key or
// vector have been deleted, and exist only in a buffer.
func (s *Segment) find(hash uint32, accept func(doc uint32) bool) (uint32, bool) {
	if s.Sealed() {
		return s.table.find(hash, accept)
	}
	b := s.buffer
	b.mu.RLock()
	defer b.mu.RUnlock()
	for id := b.byHash.first(hash); id != none; id = b.byHash.next(id) {
		if doc := b.owners[id]; int(doc) < s.Docs && accept(doc) {
			return doc, true
		}
	}
	return 0, false
}

// table is the hash table of a sealed segment, with linear probing. A cell is 0, or has a document plus
// one in its low bits and a part of the hash above them.
type table []uint32

const docBits = 20

// allocateTable makes room for the keys and vectors of a sealed segment.
func (s *Segment) allocateTable(def *schema.Definition) (err error) {
	entries := s.Docs
	for field := range s.values {
		if def.Fields[field].Type == schema.Vector {
			entries += Value(s.values[field].data).Refs()
		}
	}
	s.table, err = allocate[uint32](s.storage, entries+entries/3+1, &s.Sizes.TableBytes)
	return err
}

func (t table) home(hash uint32) int { return int(uint64(hash) * uint64(len(t)) >> 32) }

func (t table) after(cell int) int {
	if cell+1 == len(t) {
		return 0
	}
	return cell + 1
}

func (t table) add(hash, doc uint32) {
	cell := t.home(hash)
	for t[cell] != 0 {
		cell = t.after(cell)
	}
	t[cell] = hash<<docBits | (doc + 1)
}

func (t table) find(hash uint32, accept func(doc uint32) bool) (uint32, bool) {
	for cell := t.home(hash); t[cell] != 0; cell = t.after(cell) {
		if rest := t[cell] ^ hash<<docBits; rest < 1<<docBits && accept(rest-1) {
			return rest - 1, true
		}
	}
	return 0, false
}

// none ends a chain.
const none = -1

// chains is a growing hash table of a buffer. It numbers its entries from 0, and finds those with a
// given hash, from the newest to the oldest.
type chains struct {
	heads []int32
	links []link
}

type link struct {
	hash uint32
	next int32
}

func (c *chains) add(hash uint32) {
	c.links = push(c.links, link{hash: hash})
	from := len(c.links) - 1
	if len(c.heads) < 2*cap(c.links) {
		c.heads = make([]int32, 2*cap(c.links))
		for i := range c.heads {
			c.heads[i] = none
		}
		from = 0
	}
	for id := from; id < len(c.links); id++ {
		head := &c.heads[int(c.links[id].hash)&(len(c.heads)-1)]
		c.links[id].next = *head
		*head = int32(id)
	}
}

func (c *chains) first(hash uint32) int32 {
	if c.heads == nil {
		return none
	}
	return c.skipTo(c.heads[int(hash)&(len(c.heads)-1)], hash)
}

func (c *chains) next(id int32) int32 { return c.skipTo(c.links[id].next, c.links[id].hash) }

func (c *chains) skipTo(id int32, hash uint32) int32 {
	for id != none && c.links[id].hash != hash {
		id = c.links[id].next
	}
	return id
}

func (c *chains) heapBytes() int64 { return heapBytes(c.heads) + heapBytes(c.links) }
