package replica

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"math"
	"net"
	"os"
	"path/filepath"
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
	"clusternode/internal/testing/stallfs"
	"clusternode/internal/vfs"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/rdb"
	"clusternode/replication"
	"clusternode/replication/failover"
	"clusternode/replication/replstate"
	"clusternode/resp"
)

const (
	primaryID = "1111111111222222222233333333334444444444"
	ping      = "*1\r\n$4\r\nPING\r\n"
)

// node is a replica without a server. The test plays its primary, over pipes.
type node struct {
	snapshot.Host // loading needs only the Refuse methods, and the node retains nothing

	t            *testing.T
	link         Link
	ks           *keyspace.Keyspace
	repl         replstate.State
	dir          string
	dialed       chan net.Conn
	fs           *stallfs.FS // controls the received file
	inSync       atomic.Bool
	shuttingDown atomic.Bool
	lacksMemory  atomic.Bool // none is available
	whileUp      []position  // what LinkChanged saw when the link came up; guarded by the gate
}

// position is what must change together.
type position struct {
	keys   int
	id     string
	offset int64
}

func (n *node) Load() snapshot.ClientLoad { return snapshot.ClientLoad{} }

func (n *node) position() position {
	return position{int(n.ks.DBSize(0)), n.repl.Identity().ID, n.repl.Stream.Offset()}
}

func (n *node) LinkChanged() {
	if n.link.Up() {
		n.whileUp = append(n.whileUp, n.position())
	}
}

func (n *node) Dial(ctx context.Context, _ string) (net.Conn, error) {
	ours, theirs := net.Pipe()
	select {
	case n.dialed <- theirs:
		return ours, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (n *node) SetIdentity(id replication.Identity)      { n.repl.SetIdentity(id) }
func (n *node) NewApplier(in *Input, _ net.Conn) Applier { return &parsingApplier{in: in, ks: n.ks} }
func (n *node) DisconnectReplicas(string)                {}
func (n *node) LogHandshakeFailure(string, error)        {}
func (n *node) Port() int                                { return 7000 }
func (n *node) PrimaryID() string                        { return "" }
func (n *node) SyncedOffset() int64                      { return 0 }
func (n *node) Synchronous() bool                        { return n.inSync.Load() }
func (n *node) MemberName() string                       { return "" }
func (n *node) PauseEnds() <-chan struct{}               { return nil }
func (n *node) SetHollow(bool)                           {}
func (n *node) SetLibraries([]script.StoredLibrary)      {}
func (n *node) InvalidateTracking()                      {}
func (n *node) ServeWaiting([]core.ReadyKey)             {}
func (n *node) Expire([]ExpiringKey)                     {}
func (n *node) RefuseLoading(bool, bool)                 {}
func (n *node) RefuseWrites(bool)                        {}

// parsingApplier passes complete commands on without running them.
type parsingApplier struct {
	in     *Input
	ks     *keyspace.Keyspace
	parser resp.Parser
}

func (a *parsingApplier) Need() int { return a.parser.Need() }
func (a *parsingApplier) Close()    { a.in.ClearUnapplied() }

func (a *parsingApplier) Apply(int) (again bool, err error) {
	in, limits := a.in, resp.AuthenticatedLimits(1<<30)
	defer in.PublishUnapplied()
	for in.Parsed < len(in.Buf) {
		_, n, err := a.parser.Next(in.Buf[in.Parsed:], nil, &limits)
		if err != nil {
			return false, ErrProtocol
		}
		if n == 0 {
			break
		}
		in.Parsed += n
		in.Ran = in.Parsed
		a.ks.Gate(func() { in.PassOn(0) })
	}
	return false, nil
}

func newNode(t *testing.T, disklessLoad string, changes ...func(*Options)) *node {
	ks, err := keyspace.New(keyspace.Options{Databases: 1})
	require.NoError(t, err)
	n := &node{t: t, ks: ks, dir: t.TempDir(), dialed: make(chan net.Conn), fs: stallfs.For(".rdb")}
	cfg := config.New()
	_, err = cfg.Load([]string{"--dir", n.dir, "--retain-replaced-files", "no", "--repl-diskless-load", disklessLoad}, nil)
	require.NoError(t, err)
	n.repl.Init()
	n.repl.Replica.Store(true)
	var tasks sync.WaitGroup
	log, stopping := redislog.New(redislog.Options{Out: io.Discard}), make(chan struct{})
	snaps := snapshot.New(snapshot.Options{
		Keyspace: ks, Config: cfg, Log: log, FS: vfs.OS, Repl: &n.repl, Settings: new(core.Settings), Debug: new(core.DebugState),
		Host: n, Tasks: &tasks, Stopping: stopping, Started: time.Now(),
	})
	options := Options{
		Keyspace: ks, Config: cfg, Log: log, FS: n.fs, Repl: &n.repl, Snapshots: snaps,
		Failover: failover.New(failover.Options{}), ShuttingDown: n.shuttingDown.Load,
		Host: n, Dataset: n, Tasks: &tasks, Stopping: stopping, Started: time.Now(),
	}
	for _, change := range changes {
		change(&options)
	}
	n.link.Init(options)
	n.link.RetryEvery = time.Millisecond
	n.link.availableMemory = func() int64 {
		if n.lacksMemory.Load() {
			return 0
		}
		return math.MaxInt64
	}
	t.Cleanup(func() { close(stopping); n.link.Stop(); tasks.Wait(); ks.Close() })
	ks.Gate(func() { n.link.Follow("primary", 6379) })
	return n
}

// accept answers the next connection's handshake, and returns its PSYNC command.
func (n *node) accept() (nc net.Conn, psync string) {
	nc = <-n.dialed
	in := bufio.NewReader(nc)
	replies := make(chan string, 16) // a pipe has no buffer, and the replica pipelines its handshake
	written := make(chan struct{})
	go func() {
		defer close(written)
		for reply := range replies {
			io.WriteString(nc, reply)
		}
	}()
	defer func() { close(replies); <-written }()
	for {
		v, err := resp.ReadValue(in, resp.DefaultReplyLimits)
		require.NoError(n.t, err)
		switch v.Elems[0].Str {
		case "PSYNC":
			go io.Copy(io.Discard, in) // acknowledgments
			return nc, v.Elems[1].Str + " " + v.Elems[2].Str
		case "PING":
			replies <- "+PONG\r\n"
		default:
			replies <- "+OK\r\n"
		}
	}
}

func (n *node) await(want position) {
	poll.Until(n.t, func() (ok bool) {
		n.ks.Gate(func() { ok = n.link.Up() && n.position() == want })
		return ok
	})
}

func fullResync(id string, offset int64, file []byte) string {
	return fmt.Sprintf("+FULLRESYNC %s %d\r\n$%d\r\n%s", id, offset, len(file), file)
}

func dump(t *testing.T, keys ...string) []byte { return dumpWith(t, nil, keys...) }

func dumpWith(t *testing.T, aux []rdb.Aux, keys ...string) []byte {
	var b bytes.Buffer
	w := rdb.NewFileWriter(&b, rdb.FileOptions{Checksum: true})
	require.NoError(t, w.Header(aux))
	require.NoError(t, w.SelectDB(0, len(keys), 0))
	for _, key := range keys {
		value := rdb.Value{Type: object.Type(keyspace.TypeString), Bytes: []byte("v")}
		require.NoError(t, w.Key(rdb.Entry{Key: []byte(key), Idle: -1, Freq: -1, Value: value}))
	}
	require.NoError(t, w.Close())
	return b.Bytes()
}

// synced returns a node that has one key at offset 100, and its connection.
func synced(t *testing.T, disklessLoad string, changes ...func(*Options)) (*node, net.Conn) {
	n := newNode(t, disklessLoad, changes...)
	nc, psync := n.accept()
	require.Equal(t, "? -1", psync)
	io.WriteString(nc, fullResync(primaryID, 100, dump(t, "a")))
	n.await(position{1, primaryID, 100})
	return n, nc
}

func TestFullResyncReplacesAllOrNothing(t *testing.T) {
	for _, mode := range []string{"disabled", "on-empty-db", "swapdb"} {
		t.Run(mode, func(t *testing.T) {
			n, nc := synced(t, mode)
			nc.Close()
			otherID, file := strings.Repeat("5", 40), dump(t, "b", "c")
			whole, damaged := fullResync(otherID, 500, file), bytes.Clone(file)
			damaged[len(damaged)-1]++
			for _, bad := range []string{whole[:len(whole)-5], fullResync(otherID, 500, damaged)} {
				nc, _ = n.accept()
				io.WriteString(nc, bad)
				nc.Close()
			}
			nc, psync := n.accept()
			require.Equal(t, primaryID+" 101", psync)
			require.Equal(t, position{1, primaryID, 100}, n.position())

			io.WriteString(nc, whole)
			n.await(position{2, otherID, 500})
			require.Equal(t, []position{{1, primaryID, 100}, {2, otherID, 500}}, n.whileUp)
			if mode != "swapdb" {
				kept, err := os.ReadFile(filepath.Join(n.dir, "dump.rdb"))
				require.NoError(t, err)
				require.Equal(t, file, kept)
			}
		})
	}
}

func TestPartialResyncAsksAgainForAnIncompleteCommand(t *testing.T) {
	n, nc := synced(t, "swapdb")
	long := fmt.Sprintf("*2\r\n$4\r\nECHO\r\n$%d\r\n%s\r\n", 3*applyBuffer, strings.Repeat("x", 3*applyBuffer))
	io.WriteString(nc, long+ping[:5])
	offset := int64(100 + len(long))
	poll.Until(t, func() bool {
		v := n.link.Stats()
		return v.Offset == offset && v.ReadOffset == offset+5
	})
	nc.Close()

	nc, psync := n.accept()
	require.Equal(t, fmt.Sprint(primaryID, " ", offset+1), psync)
	io.WriteString(nc, "+CONTINUE\r\n"+ping)
	n.await(position{1, primaryID, offset + int64(len(ping))})
}

func TestProtocolErrorForcesFullResync(t *testing.T) {
	n, nc := synced(t, "swapdb")
	io.WriteString(nc, "*x\r\n")
	_, psync := n.accept()
	require.Equal(t, "? -1", psync)
}

func TestPromotionDuringFullResyncKeepsTheData(t *testing.T) {
	n, nc := synced(t, "swapdb")
	nc.Close()
	nc, _ = n.accept()
	whole := fullResync(strings.Repeat("5", 40), 500, dump(t, "b", "c"))
	io.WriteString(nc, whole[:len(whole)-5])
	done := n.link.Done()
	n.ks.Gate(func() {
		io.WriteString(nc, whole[len(whole)-5:]) // the follower now waits for the gate
		n.link.Leave()
		n.link.Forget()
	})
	<-done
	require.Equal(t, position{1, primaryID, 100}, n.position())
	require.False(t, n.link.Stats().Follows)
}
