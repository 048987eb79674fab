package transfer

import (
	"bufio"
	"context"
	"io"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/config"
	"clusternode/gossip"
	"clusternode/internal/command/core"
	"clusternode/internal/command/families"
	"clusternode/internal/netx"
	"clusternode/internal/redislog"
	"clusternode/internal/script"
	"clusternode/internal/snapshot"
	"clusternode/internal/vfs"
	"clusternode/keyspace"
	"clusternode/replication/replstate"
	"clusternode/resp"
	"clusternode/slots"
)

// testNode has a real keyspace, snapshot service and cluster bus. A minimal dispatcher on a loopback port replaces package server.
type testNode struct {
	ks       *keyspace.Keyspace
	env      core.Env
	repl     replstate.State
	keys     Keys
	slots    Slots
	bus      *gossip.Node
	ln       net.Listener
	tasks    sync.WaitGroup
	stopping chan struct{}

	holds  atomic.Int32                         // calls of HoldWrites that have not been released
	before atomic.Pointer[func(command string)] // called for each command from the network, before it runs

	admission  sync.Mutex // orders HoldWrites and unlessHeld
	beforeHold func()

	replicaWaits   atomic.Int32 // calls of AwaitReplicas
	clientCommands atomic.Int32 // per second, for Ack
	maxLag         atomic.Int64
}

func startNode(t *testing.T) *testNode {
	ks, err := keyspace.New(keyspace.Options{Databases: 1})
	require.NoError(t, err)
	t.Cleanup(ks.Close)
	n := &testNode{ks: ks, stopping: make(chan struct{})}
	n.repl.Init()
	n.keys.Init(n, &n.repl, n.stopping)
	cfg, log := config.New(), redislog.New(redislog.Options{Out: io.Discard})
	n.env.KS, n.env.Node = ks, n
	n.env.Table = core.NewTable(map[string]core.Handler{
		"migrate":                      func(x *core.Ctx) { n.keys.Migrate(x, x.Owner.(*session)) },
		"cluster|migrateslots":         n.slots.MigrateSlots,
		"cluster|getslotmigrations":    n.slots.GetSlotMigrations,
		"cluster|cancelslotmigrations": n.slots.CancelSlotMigrations,
		"cluster|syncslots":            func(x *core.Ctx) { x.Owner.(*session).syncSlots() },
	}, families.All()...)
	n.env.Settings.MaxBulk.Store(512 << 20)
	for name, limit := range n.env.Settings.Limits() {
		limit.Store(cfg.Int(name))
	}

	n.ln, err = net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	n.bus, err = gossip.Start(gossip.Config{
		Cluster: cluster.Config{NodeTimeout: time.Minute, Port: n.ln.Addr().(*net.TCPAddr).Port},
		Dir:     t.TempDir(), File: "nodes.conf", Bind: []string{"127.0.0.1"}, Log: n, Lost: n.lost,
	})
	require.NoError(t, err)
	snaps := snapshot.New(snapshot.Options{
		Keyspace: ks, Config: cfg, Log: log, FS: vfs.OS, Repl: &n.repl, Settings: &n.env.Settings, Debug: new(core.DebugState),
		Host: idleHost{}, Tasks: &n.tasks, Stopping: n.stopping,
	})
	n.slots.Init(Options{
		Keyspace: ks, Config: cfg, Log: log, Commands: n.env.Table, Repl: &n.repl, Snapshots: snaps,
		Node: n.bus, Host: n, Tasks: &n.tasks, Stopping: n.stopping,
	})
	ctx, closeConns := context.WithCancel(context.Background())
	n.tasks.Go(func() {
		for {
			nc, err := n.ln.Accept()
			if err != nil {
				return
			}
			context.AfterFunc(ctx, func() { nc.Close() })
			n.tasks.Go(func() { n.serve(nc) })
		}
	})
	t.Cleanup(func() {
		close(n.stopping)
		n.ln.Close()
		closeConns()
		snaps.Stop()
		n.bus.Close()
		n.tasks.Wait()
		n.keys.Close()
	})
	return n
}

func (n *testNode) serve(nc net.Conn) {
	s, in := n.newSession(), bufio.NewReader(nc)
	for {
		v, err := resp.ReadValue(in, resp.DefaultReplyLimits)
		if err != nil {
			break
		}
		if len(v.Elems) == 0 {
			continue
		}
		var args []string
		for _, e := range v.Elems {
			args = append(args, e.Str)
		}
		if f := n.before.Load(); f != nil {
			(*f)(strings.Join(args, " "))
		}
		if _, err := io.WriteString(nc, s.run(args)); err != nil {
			break
		}
	}
	if s.imp != nil {
		n.slots.EndImport(s.imp, "the connection was lost")
	}
}

// once calls f before the first command from the network that begins with prefix.
func (n *testNode) once(prefix string, f func()) {
	var once sync.Once
	hook := func(command string) {
		if strings.HasPrefix(command, prefix) {
			once.Do(f)
		}
	}
	n.before.Store(&hook)
}

// do runs a command and returns the reply, with spaces in place of line ends.
func (n *testNode) do(args ...string) string {
	return strings.TrimSpace(strings.ReplaceAll(n.newSession().run(args), "\r\n", " "))
}

func (n *testNode) PasswordRequired() bool             { return false }
func (n *testNode) Authenticate(_, _ []byte) bool      { return true }
func (n *testNode) SetActiveExpire(bool)               {}
func (n *testNode) Replica() bool                      { return n.repl.Replica.Load() }
func (n *testNode) ClusterEnabled() bool               { return false }
func (n *testNode) LogHandshakeFailure(string, error)  {}
func (n *testNode) Log(cluster.LogLevel, string)       {}
func (n *testNode) SlotTable() *slots.Table            { return n.bus.View().Table }
func (n *testNode) PublishedView() *cluster.View       { return n.bus.View() }
func (n *testNode) MaxLag() int64                      { return n.maxLag.Load() }
func (n *testNode) MaxMemory() int64                   { return 0 }
func (n *testNode) AwaitCommit(time.Time) bool         { return true }
func (n *testNode) AwaitReplicas(*core.Ctx, time.Time) { n.replicaWaits.Add(1) }

func (n *testNode) Dialer(timeout time.Duration, _ string) netx.Dialer {
	return netx.Dialer{Timeout: timeout}
}

func (n *testNode) HoldWrites(*slots.Set) func() {
	if n.beforeHold != nil {
		n.beforeHold()
	}
	n.admission.Lock()
	defer n.admission.Unlock()
	n.holds.Add(1)
	return func() { n.holds.Add(-1) }
}

// unlessHeld calls write unless writes are held, as the server would.
func (n *testNode) unlessHeld(write func()) {
	n.admission.Lock()
	defer n.admission.Unlock()
	if n.holds.Load() == 0 {
		write()
	}
}

func (n *testNode) ClearSlots(set *slots.Set) {
	n.ks.Gate(func() {
		for slot := range set.All() {
			n.ks.Part(0, slot).Clear()
		}
	})
}

func (n *testNode) ClearLostSlots(set *slots.Set) {
	n.ks.Gate(func() {
		v := n.bus.View()
		for slot := range set.All() {
			if !v.Table.Mine(slot) && (v.Incoming == nil || !v.Incoming.Has(slot)) {
				n.ks.Part(0, slot).Clear()
			}
		}
	})
}

// lost deletes the keys of slots for the cluster bus, which must not wait.
func (n *testNode) lost(set *slots.Set) {
	own := *set
	n.tasks.Go(func() {
		n.ClearLostSlots(&own)
		_ = n.bus.Do(func(m *cluster.Machine, now time.Duration) error { // fails only after Close
			m.Deleted(now, &own)
			return nil
		})
	})
}

// idleHost has the methods of snapshot.Host that a snapshot of slots calls.
type idleHost struct{ snapshot.Host }

func (idleHost) Changes() int64                 { return 0 }
func (idleHost) PersistedReplicationID() string { return "" }
func (idleHost) Functions() *script.Registry    { return new(script.Registry) }
func (idleHost) Load() snapshot.ClientLoad      { return snapshot.ClientLoad{} }
func (idleHost) RefuseWrites(bool)              {}

// session runs the commands of one client. It implements Executor and SourceConn.
type session struct {
	n    *testNode
	x    *keyspace.Executor
	c    core.Ctx
	held []slots.Slot
	imp  *Import
}

func (n *testNode) newSession() *session {
	s := &session{n: n, x: n.ks.NewExecutor("test")}
	s.c = core.Ctx{
		C: &core.Client{Flags: core.ClientAuthenticated}, Env: &n.env, KS: n.ks, Stats: &core.Stats{},
		Rand: rand.New(rand.NewPCG(1, 2)), Locker: s.x.SlotLocker(), Owner: s,
	}
	return s
}

// run supports commands that lock for themselves or use one slot. It propagates writes unchanged.
func (s *session) run(args []string) string {
	c := &s.c
	var argv [][]byte
	for _, a := range args {
		argv = append(argv, []byte(a))
	}
	c.W, c.Now = &resp.Writer{Proto: 2}, time.Now().UnixMilli()
	spec, _ := s.n.env.Table.Resolve(argv)
	c.Bind(spec, argv, 0)
	if spec.Blocks || len(c.Keys) == 0 {
		spec.Handler(c)
		return string(c.W.Buf)
	}
	s.Locked([]slots.Slot{c.Keys[0].Slot}, func() {
		if s.imp != nil {
			if text := s.n.slots.Admit(s.imp, c.Keys); text != "" {
				c.W.Error(text)
				return
			}
		}
		c.BindParts()
		spec.Handler(c)
		if spec.Is(core.Write) {
			s.n.repl.Stream.Append(0, 0, words(args...))
		}
	})
	return string(c.W.Buf)
}

func (s *session) syncSlots() {
	switch string(s.c.Args[2]) {
	case "ESTABLISH":
		s.imp = s.n.slots.Establish(&s.c, s)
	case "ACK":
		s.n.slots.Ack(&s.c, s.imp, float64(s.n.clientCommands.Load()))
	case "SIZES":
		s.n.slots.Sizes(&s.c, s.imp)
	case "FINISH":
		s.n.slots.Finish(&s.c, s.imp)
	}
}

func (s *session) InGate() bool    { return false }
func (s *session) Buffering() bool { return false }
func (s *session) Close()          {}

func (s *session) Locked(set []slots.Slot, f func()) {
	s.held = set
	s.lock()
	defer s.unlock()
	f()
}

func (s *session) Unlocked(f func()) {
	s.unlock()
	defer s.lock()
	f()
}

func (s *session) lock() {
	s.x.Enter()
	s.x.LockSlots(s.held)
}

func (s *session) unlock() {
	s.n.ks.UnlockMany(s.held)
	s.x.Leave()
}
