package server

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"clusternode/internal/storage/archive/format"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/verify/digest"
)

// damage changes the data of a replica without a trace.
func (n dbNode) damage() {
	n.expect("DEBUG POPULATE 1", "+OK")
	n.s.repl.Replaced.Store(false)
}

// findMismatch verifies the replica r of p until it has a mismatch. Base snapshots cancel verifications.
func findMismatch(p, r dbNode) {
	poll.Until(p.t, func() bool {
		if p.s.snaps.Idle() && r.s.snaps.Idle() {
			p.c.do("REPLCONF", digest.OptionStart, fmt.Sprintf(`{"id":%d}`, rand.Uint64()))
		}
		return r.s.repl.link.Verifier().Status().Mismatch
	}, "the mismatch")
}

func TestArchiveTakesABaseAfterPromotingAMismatch(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	p := a.start()
	r := a.follow(p, "--replica-read-only", "no")
	r.damage()
	before := r.archiving().LastBase
	findMismatch(p, r)
	poll.Until(t, func() bool { return r.archiving().LastBase.After(before) }, "the primary's new base")
	p.s.Close()
	r.expect("REPLICAOF NO ONE", "+OK")
	a.requireLatest(r)
}

func TestArchiveReplacesTheBaseOfAReplicaWithAMismatch(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	p := a.start()
	r := a.follow(p, "--replica-read-only", "no")
	r.damage()
	r.expect("CONFIG SET archive-base-interval 1s", "+OK")
	poll.Until(t, func() bool { return len(a.objects(format.BaseManifest)) > 1 }, "the replica's base")
	before := p.archiving().LastBase // it looks for the bases of replicas only when its own interval has passed
	findMismatch(p, r)
	poll.Until(t, func() bool { return p.archiving().LastBase.After(before) }, "the primary's new base")
	a.requireLatest(p)
}
