package commit

import (
	"hash/fnv"
	"slices"
)

const (
	nameHashBytes = 8
	// MaxProofBytes bounds a Proof. A node that restarts eight times without rejoining its set has no proof left.
	MaxProofBytes = 8 * nameHashBytes
)

// Proof lists incarnations of one node, and says that its data has every write that they acknowledged. It consists of
// the hashes of their names, the oldest first. That encoding is part of the AOF directory and of the cluster bus.
type Proof string

// ParseProof reports whether b is an encoded Proof.
func ParseProof(b []byte) (Proof, bool) {
	if len(b) > MaxProofBytes || len(b)%nameHashBytes != 0 {
		return "", false
	}
	return Proof(b), true
}

// With adds the incarnation with this name. If the list is full, the oldest one is dropped.
func (p Proof) With(name string) Proof {
	if p.Covers(name) {
		return p
	}
	p += Proof(nameHash(name))
	return p[max(0, len(p)-MaxProofBytes):]
}

// Covers reports whether the incarnation with this name is in the list.
func (p Proof) Covers(name string) bool {
	wanted := nameHash(name)
	for hash := range slices.Chunk([]byte(p), nameHashBytes) {
		if slices.Equal(hash, wanted) {
			return true
		}
	}
	return false
}

func nameHash(name string) []byte {
	h := fnv.New64a()
	h.Write([]byte(name))
	return h.Sum(nil)
}
