package searchtest_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/searchmodel"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// sendTogether sends commands in one write. All must succeed.
func sendTogether(n *node, commands ...[]string) (replies []testserver.Value) {
	n.t.Helper()
	var request []byte
	for _, args := range commands {
		request = testserver.AppendCommand(request, args...)
	}
	require.NoError(n.t, n.conn.SendRaw(request))
	for _, args := range commands {
		reply, err := n.conn.Receive()
		require.NoError(n.t, err)
		require.False(n.t, reply.IsError(), "%q: %s", args, reply.Str)
		replies = append(replies, reply)
	}
	return replies
}

// askModel checks the reply to a query, which is pipelined behind some writes.
func askModel(n *node, m *searchmodel.Model, q searchmodel.Query, writes ...[]string) testserver.Value {
	n.t.Helper()
	sent := time.Now()
	reply := sendTogether(n, append(writes, q.Args)...)[len(writes)]
	_, err := m.Check(q, reply, sent, time.Now())
	require.NoError(n.t, err)
	return reply
}

// askModelInTransaction checks a query that follows a write in one transaction.
func askModelInTransaction(n *node, m *searchmodel.Model) {
	n.t.Helper()
	sent, q, writes := time.Now(), m.Query(), m.Write()
	n.do("MULTI")
	sendTogether(n, append(writes, q.Args)...)
	_, err := m.Check(q, n.do("EXEC").Elems[len(writes)], sent, time.Now())
	require.NoError(n.t, err)
}

func TestModelAgreesWithOneNode(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n, m := startNode(t), searchmodel.New("first", 300, 1)
	m.MaxTTL = 50 * time.Millisecond
	sendTogether(n, append(m.Fill(), searchmodel.Create())...)
	for range testrun.Count(400, 10000) {
		askModel(n, m, m.Query(), m.Write()...)
		askModelInTransaction(n, m)
	}
}
