package cluster

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/internal/overview"
	"clusternode/internal/testing/commandtest"
	"clusternode/internal/timeline"
)

type recordingCluster struct {
	*commandtest.FakeCluster
	log timeline.Log
}

func (r *recordingCluster) Events(since int64) []cluster.Event { return r.log.Since(since) }

func TestClusterEvents(t *testing.T) {
	n, f := newClusterNode(t, nil)
	require.Equal(t, "-ERR This node does not record cluster events\r\n", n.Raw("cluster", "events"))
	r := &recordingCluster{FakeCluster: f}
	n.Ctx.Env.Cluster = r
	r.log.Record(5, cluster.Event{ID: "i", Rank: timeline.Acted, Event: overview.Event{Kind: overview.EventFailure, Node: "n", Text: "t", Cause: "c"}})
	const fields = "$2\r\nid\r\n$1\r\ni\r\n$4\r\ntime\r\n:5\r\n$7\r\nupdated\r\n:5\r\n$4\r\nkind\r\n$7\r\nfailure\r\n$4\r\nnode\r\n$1\r\nn\r\n" +
		"$4\r\ntext\r\n$1\r\nt\r\n$5\r\ncause\r\n$1\r\nc\r\n$4\r\nrank\r\n:2\r\n"
	require.Equal(t, "*1\r\n*16\r\n"+fields, n.Raw("cluster", "events"))
	require.Equal(t, "*0\r\n", n.Raw("cluster", "events", "SINCE", "6"))
	for _, bad := range [][]string{{"since"}, {"until", "1"}, {"since", "1", "2"}} {
		require.Equal(t, "-ERR syntax error\r\n", n.Raw(append([]string{"cluster", "events"}, bad...)...))
	}
	for _, bad := range []string{"-1", "soon"} {
		require.Equal(t, "-ERR SINCE must be a Unix time in milliseconds\r\n", n.Raw("cluster", "events", "since", bad))
	}
	n.Ctx.C.Proto, n.W.Proto = 3, 3
	require.Equal(t, "*1\r\n%8\r\n"+fields, n.Raw("cluster", "events", "since", "5"))
}
