package cluster

import "slices"

// After a power failure, a member that does not return may have had the only copy of acknowledged writes. That is not
// so if another member can prove that its AOF has them all. The server checks the proof (Data.Proof), and the node's
// record announces it. docs/internals/durability.md explains why that is safe.

// announceProof sets the record's proof, and reports whether it has changed. A proof describes the files that the
// node has loaded, so it ends when the node has served or replicated.
func (r *Record) announceProof(d *Data, running bool) (changed bool) {
	proof := d.Proof
	if running || d.Loading || d.Offset == 0 || d.Edited || d.Diverged {
		proof = ""
	}
	changed = proof != r.proof
	r.proof = proof
	return changed
}

// proven reports whether a restarted node has every write that was acknowledged while it was in its primary's set.
// n may be the primary. Otherwise its current incarnation must have reported its data.
func (n *node) proven(primary *node) bool {
	// An old copy of the primary's directory has an outdated set, and one of a replica's has an outdated proof.
	for _, r := range []*Record{&primary.rec, &n.rec} {
		if !r.verified() || r.directory.rollback != rollbackNone {
			return false
		}
	}
	set := &primary.rec.sync
	for _, i := range slices.Concat(set.members.all(), set.former.all()) {
		if i.id == n.id { // if both lists have the node, its later incarnation counts
			return n.rec.proof.Covers(i.name())
		}
	}
	return false
}
