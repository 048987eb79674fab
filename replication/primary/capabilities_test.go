package primary

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/snapshot"
	"clusternode/replication"
)

// A replica of Redis 7 may share a running BGSAVE only if the stream since its start has no command that the replica would skip.
func TestJoinAfterExtendedStreamCommand(t *testing.T) {
	n := newNode(t)
	n.ks.Gate(n.BeginBacklog)
	joins := func(offset int64, about replication.Replconf) (joined bool) {
		r := n.NewReplica(&about, "127.0.0.1:1", false, func() {})
		n.ks.Gate(func() { joined = newFileSync(r).request().Join(snapshot.Start{Offset: offset}) })
		return joined
	}
	before := n.write("SET")
	require.True(t, joins(before, replication.Replconf{}))
	n.NoteExtendedStreamCommand()
	after := n.write("XNACK")
	require.False(t, joins(before, replication.Replconf{}))
	require.True(t, joins(before, replication.Replconf{RDBOnly: true}))
	require.True(t, joins(after, replication.Replconf{}))
}
