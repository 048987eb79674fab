package cluster

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/datasafety/recency"
)

// Some variables exist only for a moment during an election or a slot migration, so the files in testdata/release lack
// them. This is every variable of format 1.
func TestGoldenConfVariables(t *testing.T) {
	saved, err := ParseConf([]byte(strings.NewReplacer("$A", goldenA, "$B", goldenB, "$C", goldenC).Replace(
		"$A 192.0.2.1:7000@17000, myself,master - 0 0 5 connected 0-99\n" +
			"$B 192.0.2.2:7000@17000, master - 0 0 6 connected 100-16383\n" +
			"vars currentEpoch 9 lastVoteEpoch 8 node-boot 3 node-lease 13500 node-cluster $C node-votes $B:$C:8 node-past 11,12" +
			" node-wants 1 node-foreign 1 node-trial $B node-incoming 90-99 node-gift $B:7:77:1,3 node-members $A:1:m:3.4.5,$B:2:m,$C:3:f\n")))
	require.NoError(t, err)
	require.Equal(t, []uint64{9, 8, 3}, []uint64{saved.CurrentEpoch, saved.LastVote, saved.Boot})
	require.Equal(t, 13500*time.Millisecond, saved.Lease)
	require.Equal(t, goldenC, saved.Cluster)
	require.Equal(t, []SavedVote{{Place: goldenB, By: goldenC, Epoch: 8}}, saved.Votes)
	require.Equal(t, []uint32{11, 12}, saved.Past)
	require.True(t, saved.Wants)
	require.True(t, saved.Foreign)
	require.Equal(t, goldenB, saved.Trial)
	require.Equal(t, goldenSlots(90, 99, 1), saved.Incoming)
	require.Equal(t, SavedGift{To: goldenB, Epoch: 7, Token: 77, Slots: goldenSlots(1, 3, 2)}, saved.Gift)
	require.Equal(t, map[string]Membership{goldenA: {Version: 1}, goldenB: {Version: 2}, goldenC: {Version: 3, Forgotten: true}}, saved.Members)
	require.Equal(t, map[string]Version{goldenA: {Boot: Boot{Counter: 3, Nonce: 4}, Seq: 5}}, saved.Versions)
}

// These are the variables of release 0.5.0 that say which copy of the data is newer, and which keys exist elsewhere.
func TestGoldenConfDataVariables(t *testing.T) {
	saved, err := ParseConf([]byte(goldenA + " 192.0.2.1:7000@17000, myself,master - 0 0 5 connected 0-99\n" +
		"vars currentEpoch 9 lastVoteEpoch 8 node-past 11,12 node-origins 11:4:2:0:0,12:5:3:11:900:7" +
		" node-final-save " + goldenB + ":1234 node-redundant-slots 100-199 node-lock 77\n"))
	require.NoError(t, err)
	require.Equal(t, historyOrigins{
		11: {generation: recency.Generation{Epoch: 4, Boot: 2}},
		12: {generation: recency.Generation{Epoch: 5, Boot: 3, Promotion: 7}, resumed: 11, caughtUp: 900},
	}, saved.files.origins)
	require.Equal(t, finalSave{by: goldenB, offset: 1234}, saved.files.finalSave)
	require.Equal(t, goldenSlots(100, 199, 1), saved.files.redundant.slots)
	require.Equal(t, uint64(77), saved.files.lock.saved)
}
