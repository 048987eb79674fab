package primary

import (
	"bufio"
	"bytes"
	"io"
	"math"
	"net"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/command/core"
	"clusternode/internal/redislog"
	"clusternode/internal/script"
	"clusternode/internal/snapshot"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/vfs"
	"clusternode/keyspace"
	"clusternode/replication"
	"clusternode/replication/replstate"
)

// node is a Primary with an empty keyspace and a real snapshot service, and the Host of that Primary.
type node struct {
	*Primary
	t         *testing.T
	hardLimit int64
	refuses   atomic.Bool
	aofSynced atomic.Int64
	advances  atomic.Int64
	ended     chan *AckWait
}

func (n *node) Started() bool           { return true }
func (n *node) CronPaused() bool        { return true } // no pings in the stream
func (n *node) Draining() bool          { return false }
func (n *node) IDChanged(string, int64) {}
func (n *node) RefuseWrites(on bool)    { n.refuses.Store(on) }
func (n *node) RefusesWrites() bool     { return n.refuses.Load() }
func (n *node) AOFEnabled() bool        { return true }
func (n *node) AOFSynced() int64        { return n.aofSynced.Load() }
func (n *node) EndWait(w *AckWait)      { n.CancelWait(w); n.ended <- w }
func (n *node) BarrierAdvanced()        { n.advances.Add(1) }

func (n *node) InKeyspace(f func()) {
	x := n.ks.NewExecutor("test")
	defer x.Close()
	x.Enter()
	defer x.Leave()
	f()
}

// idleServer is the part of snapshot.Host that saving uses.
type idleServer struct{ snapshot.Host }

func (idleServer) Changes() int64                 { return 0 }
func (idleServer) PublishedChanges() int64        { return 0 }
func (idleServer) PersistedReplicationID() string { return "" }
func (idleServer) Functions() *script.Registry    { return new(script.Registry) }
func (idleServer) UsedMemory() int64              { return 0 }
func (idleServer) Load() snapshot.ClientLoad      { return snapshot.ClientLoad{} }
func (idleServer) EventLoops() int                { return 1 }
func (idleServer) RefuseWrites(bool)              {}

func newNode(t *testing.T, directives ...string) *node {
	cfg := config.New()
	_, err := cfg.Load(append([]string{"--dir", t.TempDir(), "--repl-diskless-sync-delay", "0"}, directives...), strings.NewReader(""))
	require.NoError(t, err)
	ks, err := keyspace.New(keyspace.Options{Databases: 1})
	require.NoError(t, err)
	log, repl := redislog.New(redislog.Options{Out: io.Discard}), new(replstate.State)
	repl.Init()
	tasks, stopping := new(sync.WaitGroup), make(chan struct{})
	snaps := snapshot.New(snapshot.Options{Keyspace: ks, Config: cfg, Log: log, FS: vfs.OS, Repl: repl, Settings: new(core.Settings),
		Debug: new(core.DebugState), Host: idleServer{}, Tasks: tasks, Stopping: stopping, Started: time.Now()})
	n := &node{t: t, ended: make(chan *AckWait, 8)}
	n.Primary = New(Options{Keyspace: ks, Config: cfg, Log: log, FS: vfs.OS, Repl: repl, Snapshots: snaps, Host: n,
		BarrierAwaited: new(atomic.Bool), Tasks: tasks, Stopping: stopping, Started: time.Now()})
	n.CountGoodReplicas()
	t.Cleanup(func() {
		close(stopping)
		snaps.Stop()
		tasks.Wait()
		ks.Close()
	})
	return n
}

// write appends bytes to the stream and returns its offset.
func (n *node) write(text string) int64 {
	defer n.repl.Stream.Wake()
	return n.repl.Stream.AppendRaw([]byte(text))
}

// link is a replica's connection: the Peer at the primary's end, and a reader at the other.
type link struct {
	n        *node
	r        *Replica
	nc       net.Conn
	in       *bufio.Reader
	bell     chan struct{}
	gone     atomic.Bool
	exceeded atomic.Bool
}

func (l *link) Conn() net.Conn                           { return l.nc }
func (l *link) Changed() <-chan struct{}                 { return l.bell }
func (l *link) Gone() bool                               { return l.gone.Load() }
func (l *link) OutputLimit() (hard, soft, softFor int64) { return l.n.hardLimit, 0, 0 }
func (l *link) OutputLimitExceeded()                     { l.exceeded.Store(true) }

func (l *link) hangUp() {
	if !l.gone.Swap(true) {
		l.bell <- struct{}{}
	}
}

// psync connects a replica that sends PSYNC id offset.
func (n *node) psync(id string, offset int64) *link { return n.psyncAs("", id, offset) }

// psyncAs is psync for a cluster node with a member name.
func (n *node) psyncAs(member, id string, offset int64) *link {
	t := n.t
	ln, err := net.Listen("unix", filepath.Join(t.TempDir(), "s"))
	require.NoError(t, err)
	defer ln.Close()
	far, err := net.Dial("unix", ln.Addr().String())
	require.NoError(t, err)
	require.NoError(t, far.SetDeadline(time.Now().Add(time.Minute)))
	l := &link{n: n, in: bufio.NewReader(far), bell: make(chan struct{}, 1)}
	l.nc, err = ln.Accept()
	require.NoError(t, err)
	want, _, problem := replication.ParsePSYNC([][]byte{[]byte(id), strconv.AppendInt(nil, offset, 10)})
	require.Empty(t, problem)
	l.r = n.NewReplica(&replication.Replconf{Port: 7001, EOF: true, PSYNC2: true, Member: member}, "127.0.0.1:1", false, l.hangUp)
	n.ks.Gate(func() { n.Sync(l.r, &want) })
	var writer sync.WaitGroup
	writer.Go(func() { l.r.Feed(l); l.nc.Close() })
	t.Cleanup(func() { l.hangUp(); far.Close(); writer.Wait() })
	return l
}

// line reads a line that is not a keepalive.
func (l *link) line() string {
	for {
		text, err := l.in.ReadString('\n')
		require.NoError(l.n.t, err)
		if text != "\n" {
			return strings.TrimSuffix(text, "\r\n")
		}
	}
}

func (l *link) read(n int) []byte {
	b := make([]byte, n)
	_, err := io.ReadFull(l.in, b)
	require.NoError(l.n.t, err)
	return b
}

// fullSync connects a replica and reads its snapshot, but does not acknowledge it.
func (n *node) fullSync() *link {
	l := n.psync("?", -1)
	head := l.line()
	require.Equal(n.t, "+FULLRESYNC "+n.repl.Identity().ID+" "+strconv.FormatInt(n.repl.Stream.Offset(), 10), head)
	var rdb []byte
	head = l.line()
	if mark, diskless := strings.CutPrefix(head, "$EOF:"); diskless {
		for !bytes.HasSuffix(rdb, []byte(mark)) {
			rdb = append(rdb, l.read(1)...)
		}
	} else {
		size, err := strconv.Atoi(head[1:])
		require.NoError(n.t, err)
		rdb = l.read(size)
	}
	require.Equal(n.t, "REDIS", string(rdb[:5]))
	poll.Until(n.t, func() bool { return l.r.Status().Online }, "it is online")
	return l
}

// attach connects a replica that receives the stream.
func (n *node) attach() *link {
	before := len(n.Senders())
	l := n.fullSync()
	n.Acknowledged(l.r, 0, 0)
	poll.Until(n.t, func() bool { return len(n.Senders()) > before }, "it receives the stream")
	return l
}

func TestFullThenPartialResync(t *testing.T) {
	for _, diskless := range []string{"yes", "no"} {
		n := newNode(t, "--repl-diskless-sync", diskless)
		l := n.attach()
		id, offset := n.repl.Identity().ID, n.write("first\r\n")
		require.Equal(t, "first", l.line())
		n.DisconnectReplicas("test")
		poll.Until(n.t, func() bool { return n.ReplicaCount() == 0 }, "it is gone")
		require.Empty(t, n.Senders())

		n.write("missed\r\n")
		n.ks.Gate(func() { n.ShiftID("test") })
		l = n.psync(id, offset+1)
		require.Equal(t, "+CONTINUE "+n.repl.Identity().ID, l.line())
		require.Equal(t, "missed", l.line())
		require.Contains(t, n.psync(id, offset+100).line(), "+FULLRESYNC ")

		stats := n.Stats()
		require.Equal(t, []int64{2, 1, 1}, []int64{stats.SyncFull, stats.SyncPartialOK, stats.SyncPartialErr})
	}
}

func TestWaitsEndWithAcknowledgments(t *testing.T) {
	n := newNode(t, "--min-replicas-to-write", "1", "--min-replicas-max-lag", "3600")
	require.True(t, n.RefusesWrites())
	l := n.attach()
	require.False(t, n.RefusesWrites())

	offset := n.write("write\r\n")
	wait := &AckWait{Waiter: replication.Waiter{Offset: offset, Want: 1}}
	waitAOF := &AckWait{Waiter: wait.Waiter, AOF: true, Local: true}
	require.True(t, n.AddWait(wait, "WAIT") && n.AddWait(waitAOF, "WAITAOF"))
	require.True(t, n.AskAcks(offset+1))
	require.False(t, n.AskAcks(offset+1), "one GETACK serves both")

	n.Acknowledged(l.r, offset-1, 0)
	require.Empty(t, n.ended)
	require.False(t, n.AllAcked(offset))
	n.Acknowledged(l.r, offset, offset)
	require.Len(t, n.ended, 1, "the local AOF is behind")
	require.Equal(t, "WAIT", (<-n.ended).Owner)
	require.True(t, n.AllAcked(offset))
	n.aofSynced.Store(offset)
	n.AOFAdvanced()
	require.Len(t, n.ended, 1)
	require.Equal(t, "WAITAOF", (<-n.ended).Owner)
	require.Empty(t, n.Waits())
}

func TestSenderAtTheBarrier(t *testing.T) {
	n := newNode(t)
	l := n.attach()
	s := n.Senders()[0]
	n.awaited.Store(true)
	offset := n.repl.Stream.AppendRaw([]byte("inline\r\n")) // the writer is not woken
	poll.Until(n.t, func() bool { s.TrySend(); return s.ClearedOffset() == offset }, "a worker has written it")
	require.Equal(t, "inline", l.line())
	poll.Until(n.t, func() bool { return n.advances.Load() > 0 }, "the barrier is told")

	large := strings.Repeat("x", 4<<20)
	offset = n.write(large)
	poll.Until(n.t, func() bool { return s.ClearedOffset() == math.MaxInt64 }, "replies do not wait for a full socket")
	require.True(t, large == string(l.read(len(large))))
	poll.Until(n.t, func() bool { return s.ClearedOffset() == offset }, "they wait again")
}

// A replica that cannot be served within its limits gets more at its next try.
func TestReplicaGrace(t *testing.T) {
	testrun.Tier2(t)
	n := newNode(t, "--repl-backlog-size", "16kb")
	n.hardLimit = 300 << 10
	slow := n.fullSync()                     // and says nothing: what changes is kept for it
	slow.r.state.Store(int32(replicaServed)) // as if it still got its snapshot
	n.write(strings.Repeat("x", 400_000))
	_, err := slow.in.ReadByte()
	require.Equal(t, io.EOF, err)
	require.True(t, slow.exceeded.Load())
	require.Equal(t, 1, n.replicas.graceOf(slow.r.name))
	require.Zero(t, n.ReplicaCount())

	l := n.attach()
	n.write("next\r\n")
	require.Equal(t, "next", l.line())
	poll.Until(n.t, func() bool { return n.replicas.graceOf(slow.r.name) == 0 }, "it has caught up")
}

// In a cluster, a replica that comes online at offset 0 gets a PING. Sync holds the gate and must not wait for it.
func TestPartialResyncAtOffsetZeroInCluster(t *testing.T) {
	n := newNode(t, "--cluster-enabled", "yes")
	n.ks.Gate(n.BeginBacklog)
	id := n.repl.Identity().ID
	l := n.psync(id, 1)
	require.Equal(t, "+CONTINUE "+id, l.line())
	require.Equal(t, ping, l.read(len(ping)))
}

// A replica leaves the list only when its sender ends, which may be long after CLIENT KILL has replied.
func TestKilledReplicaIsNotReported(t *testing.T) {
	n := newNode(t)
	r := n.NewReplica(&replication.Replconf{Port: 7001}, "127.0.0.1:1", false, func() {})
	n.addReplica(r)
	require.Equal(t, []*Replica{r}, n.Replicas())
	n.CutOff(r.ClientID)
	require.Empty(t, n.Replicas())
}
