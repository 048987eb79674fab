package cluster

import "encoding/binary"

// digest is a hash over all versions that the node knows.
func (c *core) digest() uint64 { return c.knowledge().digest }

// recordKnowledge is knowledge without the document.
func (c *core) recordKnowledge() knowledge {
	if !c.dirty.digest {
		return c.hashes
	}
	c.dirty.digest = false
	c.hashes = knowledge{}
	var b []byte
	for id, e := range c.members {
		b = appendMember(b[:0], id, e)
		if n := c.nodes[id]; n != nil && !e.Forgotten {
			b = appendVersion(b, n.rec.Version)
			if n.owner() {
				rank := binary.BigEndian.AppendUint64([]byte(id), n.epoch())
				rank = binary.BigEndian.AppendUint64(rank, n.rec.TrialOver)
				if term, counter := c.toldSet(n); counter != 0 { // so the winner of an election knows every confirmed in-sync set
					rank = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(rank, term), counter)
				}
				if promotion := n.rec.region.Claims; promotion != 0 {
					rank = binary.BigEndian.AppendUint64(rank, uint64(promotion))
				}
				c.hashes.voters += uint32(hash64(rank))
			}
		}
		c.hashes.digest += hash64(b)
	}
	return c.hashes
}

func (c *core) knowledge() knowledge {
	k := c.recordKnowledge()
	return knowledge{k.voters + uint32(c.doc.stamp()), k.digest + c.documentHash()}
}

// documentHash is the document's part of the digest, and its stamp is its part of the hash of the voters.
func (c *core) documentHash() uint64 {
	if !c.doc.active() {
		return 0
	}
	return c.doc.stamp() + c.doc.version
}

// sameVoters reports whether another node agrees on who the voters are; lease.go says why that matters. Equal records
// are enough, because slot tables can differ permanently: CLUSTER DELSLOTS changes only one node's table.
func (c *core) sameVoters(its knowledge) bool { return c.knowledge().matches(its) }

// hash64 is FNV-1a with a final mix, so that sums of hashes spread.
func hash64(b []byte) uint64 {
	h := uint64(14695981039346656037)
	for len(b) >= 8 {
		h = (h ^ binary.LittleEndian.Uint64(b)) * 1099511628211
		h ^= h >> 29
		b = b[8:]
	}
	for _, c := range b {
		h = (h ^ uint64(c)) * 1099511628211
	}
	h ^= h >> 32
	h *= 0xd6e8feb86659fd93
	return h ^ h>>32
}
