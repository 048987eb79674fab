package cluster

import (
	"slices"

	"clusternode/internal/commit"
)

// When all members have restarted, one that does not return may have had the only copy of acknowledged writes. That is
// not so if another member can prove that its files have them all. The server checks the proofs (Data.Proof and
// Data.ConclusiveProof), and the node's record announces them. docs/internals/durability.md explains why that is safe.

// announceProof sets the record's proofs, and reports whether they have changed. A proof describes the files that the
// node has loaded, so it ends when the node has served or replicated.
func (r *Record) announceProof(d *Data, running bool) (changed bool) {
	proof, conclusive := d.Proof, d.ConclusiveProof
	if running || d.Loading || d.Offset == 0 || d.Edited || d.Diverged {
		proof, conclusive = "", ""
	}
	changed = proof != r.proof || conclusive != r.conclusiveProof
	r.proof, r.conclusiveProof = proof, conclusive
	return changed
}

// proven reports whether a restarted node has every write that was acknowledged while it was in its primary's set.
// n may be the primary. Otherwise its current incarnation must have reported its data.
func (n *node) proven(primary *node) bool {
	return n.proves(n.rec.proof, primary) || n.provenConclusively(primary)
}

// provenConclusively is proven for a proof that needs no second one.
func (n *node) provenConclusively(primary *node) bool {
	return n.proves(n.rec.conclusiveProof, primary)
}

func (n *node) proves(proof commit.Proof, primary *node) bool {
	// An old copy of the primary's directory has an outdated set, and one of a replica's has an outdated proof.
	// A primary that has not returned is known from the files of other nodes.
	if !n.rec.verified() || !primary.rec.verified() && !primary.rec.Recalled {
		return false
	}
	if n.rec.directory.rollback != rollbackNone || primary.rec.directory.rollback != rollbackNone {
		return false
	}
	set := &primary.rec.sync
	for _, i := range slices.Concat(set.members.all(), set.former.all()) {
		if i.id == n.id { // if both lists have the node, its later incarnation counts
			return proof.Covers(i.name())
		}
	}
	return false
}
