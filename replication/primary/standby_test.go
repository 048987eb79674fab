package primary

import (
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/replication"
)

// attachMember connects a cluster node by a partial resynchronization.
func (n *node) attachMember(id string) *link {
	n.ks.Gate(n.BeginBacklog)
	l := n.psyncAs(id+".1.2", n.repl.Identity().ID, n.repl.Stream.Offset()+1)
	require.Contains(n.t, l.line(), "+CONTINUE")
	n.write("attached\r\n")
	require.Equal(n.t, "attached", l.line())
	return l
}

func (n *node) setStandby(standby string) {
	n.SetStandbys(func(id string) bool { return id == standby })
}

func TestStandbyDoesNotCount(t *testing.T) {
	n := newNode(t, "--min-replicas-to-write", "1", "--min-replicas-max-lag", "3600")
	n.setStandby("far")
	l := n.attachMember("far")
	offset := n.write("write\r\n")
	require.Equal(t, "write", l.line())
	n.Acknowledged(l.r, offset, offset)

	wait := &AckWait{Waiter: replication.Waiter{Offset: offset, Want: 1}}
	waitAOF := &AckWait{Waiter: wait.Waiter, AOF: true}
	require.True(t, n.AddWait(wait, "WAIT"))
	require.False(t, n.Satisfied(waitAOF))
	require.True(t, n.RefusesWrites())
	require.Empty(t, n.Senders())
	require.Zero(t, n.LocalReplicaCount())
	require.True(t, n.AllAcked(offset+1))
	require.Equal(t, map[string]int64{"far": offset}, n.StandbyOffsets())

	n.setStandby("another")
	require.Same(t, wait, <-n.ended)
	require.True(t, n.Satisfied(waitAOF))
	require.False(t, n.RefusesWrites())
	require.Len(t, n.Senders(), 1)
	require.Empty(t, n.StandbyOffsets())

	n.setStandby("far")
	require.False(t, n.Satisfied(waitAOF))
	require.True(t, n.RefusesWrites())
	require.Empty(t, n.Senders())
}

func TestNothingWaitsForASilentStandby(t *testing.T) {
	n := newNode(t)
	n.setStandby("far")
	l := n.attachMember("far")
	const size = 8 << 20
	n.write(strings.Repeat("x", size)) // it reads nothing
	behind, _ := n.ReplicasBehind()
	require.Equal(t, 1, behind, "a shutdown gives a responding standby its stream")
	require.Greater(t, n.StandbyBytes(), int64(size/2))

	l.r.ackedAt.Add(-int64(standbySilence))
	behind, _ = n.ReplicasBehind()
	require.Zero(t, behind)
	require.Empty(t, n.StandbyOffsets())

	n.setStandby("another")
	behind, _ = n.ReplicasBehind()
	require.Equal(t, 1, behind)
	require.Zero(t, n.StandbyBytes())
}

func TestSpoolRunsAheadOfItsReaders(t *testing.T) {
	testrun.Tier2(t)
	p := newSpool(t.TempDir(), new(atomic.Int64))
	p.keep = 256 << 10
	reader, want := p.reader(), []byte(strings.Repeat("0123456", spoolAhead/4))
	var written atomic.Bool
	go func() {
		_, err := p.Write(want)
		p.finish(err)
		written.Store(true)
	}()
	p.runAhead()
	poll.Until(t, written.Load, "the snapshot to end")
	got, err := reader.all(func() {})
	require.NoError(t, err)
	require.True(t, string(want) == string(got))
}

func TestOnlyStandbysReadOnceTheLocalReplicaHasLeft(t *testing.T) {
	p := newSpool(t.TempDir(), new(atomic.Int64))
	local, far := p.reader(), p.reader()
	local.standby, far.standby = new(atomic.Bool), new(atomic.Bool)
	far.standby.Store(true)
	require.False(t, p.onlyStandbysRead())
	local.leave()
	require.True(t, p.onlyStandbysRead())
}
