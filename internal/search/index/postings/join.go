package postings

// Hit is a candidate that a list contains.
type Hit struct {
	Index uint32 // among the candidates
	at    uint32 // in the block
}

// maxSpan is the widest range of documents for which Join uses a table.
const maxSpan = 1 << 15

// Room is the memory that Join needs.
type Room struct {
	hits   [BlockSize + 1]Hit
	places [maxSpan]uint8 // of documents in their block; stale entries are harmless, because each is checked
}

// Join finds the sorted candidates from docs[from] on in one block of the list. It also returns the index
// from which the next call continues.
func (c *Cursor) Join(docs []uint32, from int, room *Room) (hits []Hit, next int) {
	c.Seek(docs[from])
	next = Search(docs, from, c.high)
	d, n := &c.docs, uint32(0)
	// The side with far fewer documents looks for them in the other.
	if last := docs[next-1]; d[min(c.at+(next-from)/8, BlockSize)] > last {
		for at := c.at; d[at] <= last; at++ {
			if from = Search(docs, from, d[at]); docs[from] == d[at] {
				room.hits[n] = Hit{uint32(from), uint32(at)}
				n++
			}
		}
		return room.hits[:n], next
	}
	if next-from >= 12 && d[c.n-1]-d[0] < maxSpan {
		for at, doc := range d[:c.n] {
			room.places[doc%maxSpan] = uint8(at)
		}
		for i, doc := range docs[from:next] {
			at := uint32(room.places[doc%maxSpan] % BlockSize)
			room.hits[n] = Hit{uint32(from + i), at}
			n += ((d[at] ^ doc) - 1) >> 31
		}
		return room.hits[:n], next
	}
	for i, doc := range docs[from:next] {
		at := rank(d, doc)
		room.hits[n] = Hit{uint32(from + i), at}
		n += ((d[at] ^ doc) - 1) >> 31
	}
	return room.hits[:n], next
}

// FrequencyOf returns the frequency of a hit of the last Join.
func (c *Cursor) FrequencyOf(hit Hit) uint32 {
	return uint32(load(c.freqs, uint(hit.at)*c.freqWidth))&(1<<(c.freqWidth&31)-1) + 1
}

// rank counts the documents of a block that are below target. It has no branches, because the processor
// could not predict them.
func rank(d *[BlockSize + 1]uint32, target uint32) uint32 {
	at := 32 * ((d[31]-target)>>31 + (d[63]-target)>>31 + (d[95]-target)>>31)
	e := (*[32]uint32)(d[at&96:])
	step := 8 * ((e[7]-target)>>31 + (e[15]-target)>>31 + (e[23]-target)>>31)
	f := (*[8]uint32)(e[step&24:])
	pair := 2 * ((f[1]-target)>>31 + (f[3]-target)>>31 + (f[5]-target)>>31) & 6
	return at + step + pair + (f[pair]-target)>>31 + (f[pair+1]-target)>>31
}

// Search returns the first index from i on whose document is at least target. It is fastest if that is near.
func Search(docs []uint32, i int, target uint32) int {
	for step := 8; step >= 8; {
		if i+step < len(docs) && docs[i+step] < target {
			i += step
			step *= 2
		} else {
			step /= 4
		}
	}
	for i < len(docs) && docs[i] < target {
		i++
	}
	return i
}
