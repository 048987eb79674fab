package cluster

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/bitflip"
)

func TestFlippedBitsInRaftFile(t *testing.T) {
	_, conf, raft := soleFixedVoter()
	saved, err := ParseConf(conf)
	require.NoError(t, err)
	for _, damaged := range bitflip.EveryBit(raft) {
		err := saved.LoadRaft(damaged, true)
		require.ErrorContains(t, err, "at offset ")
		require.ErrorContains(t, err, "rejoin with a new ID")
	}
	require.NoError(t, saved.LoadRaft(raft, true))
}
