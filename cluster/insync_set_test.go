package cluster

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

var exampleSet = syncRecord{
	wanted: true, pending: true, term: 7, counter: 300,
	members: listOf([]incarnation{{id40("2"), Boot{1, 2}}}), former: listOf([]incarnation{{id40("3"), Boot{4, 5}}}),
}

// The encoding is part of the bus protocol and of nodes.conf.
func TestSyncRecordFormat(t *testing.T) {
	want := "0507ac02" + "01" + id40("2") + "00000000000000010000000000000002" + "01" + id40("3") + "00000000000000040000000000000005"
	require.Equal(t, want, fmt.Sprintf("%x", exampleSet.encode()))
	var s Saved
	require.NoError(t, s.parseSync(id40("1")+":"+want))
	require.Equal(t, exampleSet, s.sync[id40("1")])
	for _, bad := range []string{"", id40("1"), id40("1") + ":zz", "x:" + want, id40("1") + ":" + want[:len(want)-2], id40("1") + ":" + want + "00"} {
		require.Error(t, s.parseSync(bad), bad)
	}
}

func TestFailingDiskConfirmsNothing(t *testing.T) {
	pong := heartbeat{clear: true, saved: true}
	r := Ready{Send: []Send{{Body: pong.append(nil, kindPong)}}}
	r.DropBinding()
	got, err := parseHeartbeat(r.Send[0].Body[1:])
	require.NoError(t, err)
	require.Equal(t, heartbeat{clear: true}, got)
}

func FuzzSyncRecord(f *testing.F) {
	f.Add(exampleSet.encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		r := reader{b: data}
		s := r.syncRecord()
		if r.end() != nil || s == (syncRecord{}) {
			return
		}
		require.LessOrEqual(t, len(s.members.all()), maxInSync)
		r = reader{b: s.encode()}
		require.Equal(t, s, r.syncRecord())
	})
}
