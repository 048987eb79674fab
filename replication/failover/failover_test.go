package failover

import (
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	servercmd "clusternode/internal/command/server"
	"clusternode/internal/redislog"
	"clusternode/internal/testing/poll"
	"clusternode/keyspace"
	"clusternode/replication"
	"clusternode/replication/replstate"
)

// node is a primary at offset 100 with one replica, replica:7000.
type node struct {
	*Failover
	ks       *keyspace.Keyspace
	repl     replstate.State
	acked    atomic.Int64
	gone     atomic.Bool
	paused   atomic.Bool
	building atomic.Bool // the replica lacks search indexes
}

func (n *node) Targets() []Target {
	return []Target{{Host: "replica", Port: 7000, Online: !n.gone.Load(), Acked: n.acked.Load(), LacksIndexes: n.building.Load()}}
}
func (n *node) PauseWrites()       { n.paused.Store(true) }
func (n *node) ResumeWrites()      { n.paused.Store(false) }
func (n *node) Demote(string, int) { n.repl.Replica.Store(true) }
func (n *node) Promote()           { n.repl.Replica.Store(false) }

func (n *node) gate(f func()) bool { n.ks.Gate(f); return true }

func newNode(t *testing.T) *node {
	ks, err := keyspace.New(keyspace.Options{Databases: 1})
	require.NoError(t, err)
	n := &node{ks: ks}
	n.repl.Init()
	n.repl.Stream.Reset(100)
	var tasks sync.WaitGroup
	stopping := make(chan struct{})
	n.Failover = New(Options{Keyspace: ks, Log: redislog.New(redislog.Options{Out: io.Discard}), Repl: &n.repl, Tasks: &tasks, Stopping: stopping, Host: n})
	t.Cleanup(func() { close(stopping); tasks.Wait(); ks.Close() })
	return n
}

func (n *node) begin(t *testing.T, call servercmd.FailoverCall) {
	require.Empty(t, n.Refusal(&call))
	n.ks.Gate(func() { n.Begin(&call) })
}

func (n *node) await(t *testing.T, want State) {
	poll.Until(t, func() (ok bool) {
		n.ks.Gate(func() { ok = n.State() == want })
		return ok
	})
}

func TestWaitsForTheTarget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		require.Contains(t, n.Refusal(&servercmd.FailoverCall{Host: "other", Port: 7000}), "is not a replica")
		n.acked.Store(99)
		n.begin(t, servercmd.FailoverCall{})
		n.ks.Gate(n.step)
		require.Equal(t, WaitingForSync, n.State())
		require.True(t, n.paused.Load())
		require.Contains(t, n.Refusal(&servercmd.FailoverCall{}), "already in progress")

		n.acked.Store(100)
		n.await(t, InProgress)
		require.True(t, n.HandsOver("replica", 7000))
		agreed := replication.Answer{Kind: replication.AnswerContinue}
		n.Answered("other", 7000, agreed, nil, n.gate)
		n.Answered("replica", 7000, replication.Answer{}, io.EOF, n.gate)
		require.True(t, n.paused.Load(), "neither another node nor a lost connection ends the failover")

		n.Answered("replica", 7000, agreed, nil, n.gate)
		require.Equal(t, None, n.State())
		require.False(t, n.paused.Load())
		require.True(t, n.repl.Replica.Load())
	})
}

func TestTimeoutAborts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		n.begin(t, servercmd.FailoverCall{Timeout: 5000})
		time.Sleep(4 * time.Second)
		require.True(t, n.paused.Load(), "the timeout has not passed")
		n.await(t, None)
		require.False(t, n.paused.Load())
		require.False(t, n.repl.Replica.Load())
	})
}

func TestRejectedForcedFailoverRestoresThePrimary(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		n.begin(t, servercmd.FailoverCall{Host: "replica", Port: 7000, Timeout: 1, Force: true})
		n.await(t, InProgress)
		require.True(t, n.repl.Replica.Load())
		n.Answered("replica", 7000, replication.Answer{Kind: replication.AnswerLater}, nil, n.gate)
		require.Equal(t, None, n.State())
		require.False(t, n.paused.Load())
		require.False(t, n.repl.Replica.Load())
	})
}

func TestWritesContinueWhileTheTargetBuildsIndexes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		n.begin(t, servercmd.FailoverCall{})
		require.True(t, n.paused.Load())
		n.building.Store(true) // its first acknowledgement
		n.acked.Store(100)
		time.Sleep(time.Minute)
		require.Equal(t, WaitingForSync, n.State())
		require.False(t, n.paused.Load())
		n.building.Store(false)
		n.await(t, InProgress)
		require.True(t, n.paused.Load())

		n = newNode(t)
		n.building.Store(true)
		n.begin(t, servercmd.FailoverCall{})
		n.gone.Store(true)
		n.await(t, None)
		require.False(t, n.paused.Load())

		n.gone.Store(false)
		n.begin(t, servercmd.FailoverCall{Host: "replica", Port: 7000, Timeout: 60_000, Force: true})
		require.True(t, n.paused.Load())
	})
}
