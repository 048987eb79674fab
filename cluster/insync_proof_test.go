package cluster

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/commit"
)

func TestProven(t *testing.T) {
	before, now := Boot{Counter: 4, Nonce: 1}, Boot{Counter: 5, Nonce: 2}
	restarted := func(id string) *node {
		n := newNode(id)
		n.rec.Version.Boot, n.rec.directory.saves = now, firstCount(now.Counter)
		return n
	}
	var p, r *node
	var data Data
	var running bool
	for name, change := range map[string]func(){
		"":                        func() {},
		"no proof":                func() { data.Proof = "" },
		"another incarnation":     func() { data.Proof = commit.Proof("").With(r.incarnation().name()) },
		"loading":                 func() { data.Loading = true },
		"no data":                 func() { data.Offset = 0 },
		"edited":                  func() { data.Edited = true },
		"diverged":                func() { data.Diverged = true },
		"it has replicated since": func() { running = true },
		"no member":               func() { p.rec.sync.members = "" },
		"a later incarnation has joined": func() {
			set := &p.rec.sync
			set.members, set.former = listOf([]incarnation{r.incarnation()}), set.members
		},
		"rolled back":                func() { r.rec.directory.rollback = rollbackRecovering },
		"the primary is rolled back": func() { p.rec.directory.rollback = rollbackAccepted },
		"unverified":                 func() { r.rec.directory.saves-- },
		"the primary is unverified":  func() { p.rec.directory.saves-- },
	} {
		p, r, running = restarted(goldenA), restarted(goldenB), false
		member := incarnation{r.id, before}
		p.rec.sync.members = listOf([]incarnation{{p.id, before}, member})
		data = Data{Offset: 100, Proof: commit.Proof("").With(member.name())}
		change()
		r.rec.announceProof(&data, running)
		require.Equal(t, name == "", r.proven(p), name)
		require.False(t, p.proven(p), name)
	}
}
