package archive

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/archive/format"
	"clusternode/internal/snapshot"
	"clusternode/replication/replstate"
)

func TestAReplicaWithOtherDataTakesNoBase(t *testing.T) {
	a := &archiver{Service: &Service{repl: new(replstate.State)}}
	require.True(t, a.canSnapshot(&Node{Mismatch: true}), "a promoted replica serves its data")
	a.repl.Replica.Store(true)
	require.True(t, a.canSnapshot(&Node{}))
	require.False(t, a.canSnapshot(&Node{Diverged: true}))
	require.False(t, a.canSnapshot(&Node{Mismatch: true}))
}

// drainingHost is a primary that makes no marks.
type drainingHost struct{ Host }

func (drainingHost) Node() Node { return Node{Draining: true} }

// A search of the store, or an upload, can end after RenewBase although it began before.
func TestOnlyALaterSnapshotRenewsTheBase(t *testing.T) {
	b := &branch{primary: true, layout: new(format.Layout), chain: new(chain)}
	a := &archiver{Service: &Service{repl: new(replstate.State), host: drainingHost{}}, branch: b}
	a.running.Store(a)
	base := baseInfo{Offset: 1, Size: 1, Keys: "digest"}

	a.RenewBase()
	a.setBase(b, base)
	require.Empty(t, b.chain.base.Keys, "a base is still due")

	require.True(t, (&baseWriter{a: a}).begin(b, snapshot.Start{}))
	a.setBase(b, base)
	require.Equal(t, base, b.chain.base)
}
