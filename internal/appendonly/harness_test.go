package appendonly

import (
	"bytes"
	"io"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/aof"
	"clusternode/config"
	"clusternode/internal/command/core"
	"clusternode/internal/observe/latency"
	"clusternode/internal/redislog"
	"clusternode/internal/script"
	"clusternode/internal/snapshot"
	"clusternode/internal/vfs"
	"clusternode/keyspace"
	"clusternode/replication/replstate"
)

// node is an AOF with a real stream and real snapshots of an empty keyspace. It is the AOF's Host and Dataset.
type node struct {
	AOF
	t       *testing.T
	state   replstate.State
	ks      *keyspace.Keyspace
	refuses atomic.Bool
	close   func()
	options Options

	promised atomic.Int64 // see Options.Promised

	rdbs     int    // base files loaded
	commands []byte // replayed
	edited   bool   // see Load.Edited
}

// newNode makes a node with its files in dir. directives are pairs of name and value.
func newNode(t *testing.T, fs vfs.FS, dir string, directives ...string) *node {
	args := []string{"--dir", dir, "--appendonly", "yes"}
	for i := 0; i < len(directives); i += 2 {
		args = append(args, "--"+directives[i], directives[i+1])
	}
	cfg := config.New()
	_, err := cfg.Load(args, strings.NewReader(""))
	require.NoError(t, err)
	n := &node{t: t}
	n.state.Init()
	n.ks, err = keyspace.New(keyspace.Options{Databases: 1})
	require.NoError(t, err)
	log, tasks, stopping, env := redislog.New(redislog.Options{Out: io.Discard}), new(sync.WaitGroup), make(chan struct{}), new(core.Env)
	snaps := snapshot.New(snapshot.Options{
		Keyspace: n.ks, Config: cfg, Log: log, FS: fs, Repl: &n.state, Settings: &env.Settings, Debug: &env.Debug,
		Host: snapshotHost{n: n}, Tasks: tasks, Stopping: stopping, Started: time.Now(),
	})
	n.options = Options{
		Config: cfg, Log: log, FS: fs, Repl: &n.state, Snapshots: snaps, Latency: new(latency.Tracker), Host: aofHost{n}, Archive: new(testArchive),
		Awaited: new(atomic.Bool), FlushSleep: &env.Debug.AOFFlushSleep, Tasks: tasks, Stopping: stopping,
		ProofPath: filepath.Join(dir, "nodes.conf.proof"), Promised: n.promised.Load,
	}
	n.Init(n.options)
	n.close = sync.OnceFunc(func() {
		close(stopping)
		snaps.Stop()
		tasks.Wait()
		n.Close()
		n.ks.Close()
	})
	t.Cleanup(n.close)
	return n
}

// load starts the AOF as a server does.
func (n *node) load() error {
	l, err := n.Open()
	if err != nil {
		return err
	}
	if l.Empty() {
		return l.CreateBase()
	}
	if err := l.Read(n); err != nil {
		return err
	}
	n.edited = l.Edited()
	if err := l.Continue(); err != nil {
		return err
	}
	n.ks.Gate(func() {
		if place := l.Place(); place.ID != "" {
			n.state.Stream.Reset(place.Offset)
		}
		l.Attach()
	})
	l.Start()
	return nil
}

func startNode(t *testing.T, fs vfs.FS, dir string, directives ...string) *node {
	n := newNode(t, fs, dir, directives...)
	require.NoError(t, n.load())
	return n
}

// set is a SET command for a key of one byte.
func set(key string) string { return "*3\r\n$3\r\nSET\r\n$1\r\n" + key + "\r\n$1\r\nv\r\n" }

// write appends a command to the stream, and returns the offset that its reply would wait for.
func (n *node) write(command string) (offset int64) {
	n.ks.Gate(func() {
		n.state.Stream.Append(0, 0, []byte(command))
		offset = n.state.Stream.Offset()
	})
	n.state.Stream.Wake()
	return offset
}

func (n *node) replayed(command string) bool { return bytes.Contains(n.commands, []byte(command)) }

func (n *node) Opened(vfs.File) {}

func (n *node) LoadRDB(in io.Reader, size int64) ([]byte, error) {
	st, result, err := n.snaps.Load(in, size, snapshot.LoadOptions{Loading: n.snaps.QuietLoading(size)})
	if err != nil {
		return nil, err
	}
	st.Discard()
	n.rdbs++
	return result.Rest, nil
}

func (n *node) Replay(_ aof.File, r *aof.Reader, _ int64) error {
	for {
		b, err := r.Next(nil)
		if err != nil {
			return err
		}
		n.commands = append(n.commands, b...)
	}
}

type aofHost struct{ n *node }

func (aofHost) Advanced()                        {}
func (aofHost) Synced()                          {}
func (aofHost) Disabled()                        {}
func (aofHost) RefusesLoading() bool             { return false }
func (aofHost) Clustered() bool                  { return false }
func (aofHost) Recovering() bool                 { return false }
func (h aofHost) RefuseWrites(why error)         { h.n.refuses.Store(why != nil) }
func (h aofHost) PersistedReplicationID() string { return h.n.state.Identity().ID }

// snapshotHost has only the methods that writing and loading an empty base file call.
type snapshotHost struct {
	snapshot.Host
	n *node
}

func (snapshotHost) Changes() int64                   { return 0 }
func (snapshotHost) RefuseWrites(bool)                {}
func (snapshotHost) UsedMemory() int64                { return 0 }
func (snapshotHost) Load() snapshot.ClientLoad        { return snapshot.ClientLoad{} }
func (snapshotHost) EventLoops() int                  { return 0 }
func (snapshotHost) Functions() *script.Registry      { return new(script.Registry) }
func (h snapshotHost) PersistedReplicationID() string { return h.n.state.Identity().ID }
