package archive

import (
	"testing"

	"github.com/stretchr/testify/require"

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
