package commandtest

import (
	"bufio"
	"bytes"
	"math/rand/v2"
	"sort"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/command/core"
	"clusternode/internal/testing/testrun"
	"clusternode/keyspace"
	"clusternode/resp"
	"clusternode/slots"
)

// ByteArgs converts the words of a command to the form that handlers get.
func ByteArgs(s ...string) (out [][]byte) {
	for _, a := range s {
		out = append(out, []byte(a))
	}
	return out
}

// Node runs commands against a keyspace without a server: one executor, one
// client, a clock that tests set.
type Node struct {
	T        testing.TB
	Ctx      *core.Ctx
	Executor *keyspace.Executor
	W        resp.Writer
	KS       *keyspace.Keyspace

	Followed bool // hot collects effects
}

// NewNode starts a node that knows all commands.
func NewNode(t testing.TB) *Node {
	ks, err := keyspace.New(keyspace.Options{Databases: 16, Poison: snapshotEverything})
	require.NoError(t, err)
	t.Cleanup(ks.Close)
	n := &Node{T: t, KS: ks, Executor: ks.NewExecutor("test")}
	n.W.Proto = 2
	env := &core.Env{KS: ks, Table: core.NewTable(nil, Families()...), Node: &FakeNode{}}
	env.Settings.MaxBulk.Store(512 << 20)
	env.Settings.LFULogFactor.Store(10)
	env.Settings.LFUDecay.Store(1)
	defaults := config.New()
	for name, limit := range env.Settings.Limits() {
		limit.Store(defaults.Int(name))
	}
	n.Ctx = &core.Ctx{
		W: &n.W, C: &core.Client{ID: 1, Flags: core.ClientAuthenticated}, Env: env, KS: ks,
		Stats: &core.Stats{}, Rand: rand.New(rand.NewPCG(1, 2)), Now: 1_700_000_000_000,
	}
	env.Files = memoryFiles{n.Ctx}
	return n
}

// FakeNode is a Node with a password that tests may set.
type FakeNode struct {
	Password     string
	ActiveExpire bool
	IsReplica    bool
}

func (f *FakeNode) PasswordRequired() bool { return f.Password != "" }

func (f *FakeNode) Authenticate(user, password []byte) bool {
	return string(user) == core.DefaultUser && (f.Password == "" || f.Password == string(password))
}

func (f *FakeNode) SetActiveExpire(on bool) { f.ActiveExpire = on }

func (f *FakeNode) Replica() bool { return f.IsReplica }

// Raw runs one command as the dispatcher would and returns the reply's bytes.
// The arguments are poisoned afterwards: a handler that kept one is found out.
func (n *Node) Raw(args ...string) string {
	t := testrun.NoHelper(n.T)
	argv := make([][]byte, len(args))
	for i, a := range args {
		argv[i] = []byte(a)
	}
	n.W.Buf = n.W.Buf[:0]
	s, isSub := n.Ctx.Env.Table.Resolve(argv)
	require.NotNil(t, s, "unknown command %q", args)
	if len(s.Subs) > 0 && !isSub && len(args) > 1 {
		return "-" + resp.UnknownSubcommand(argv[1], s.Name) + "\r\n"
	}
	if !s.ArityOK(len(argv)) { // a container has no handler
		return "-" + resp.WrongArity(s.FullName()) + "\r\n"
	}
	require.NotNil(t, s.Handler, "no handler for %q", args)
	if !n.Ctx.Bind(s, argv, n.Ctx.C.DB) {
		n.Ctx.Keys = n.Ctx.Keys[:0] // the handler finds what is wrong
	}
	n.run(s)
	for _, a := range argv {
		for i := range a {
			a[i] = 0xEE
		}
	}
	return string(n.W.Buf)
}

// run holds what the spec asks for around its handler.
func (n *Node) run(s *core.Spec) {
	if snapshotEverything {
		defer n.snapshotAround()()
	}
	if s.LockFor(n.Ctx.Env, n.Ctx.Args) == core.LockGate {
		n.Ctx.Locker = keyspace.NoLock
		n.Executor.Exclusive(func() { n.Ctx.BindParts(); s.Handler(n.Ctx) })
		return
	}
	n.Ctx.Locker = n.Executor.SlotLocker()
	if s.Blocks {
		s.Handler(n.Ctx)
		return
	}
	n.Executor.Enter()
	defer n.Executor.Leave()
	n.Ctx.BindParts()
	held := map[slots.Slot]bool{}
	var order []slots.Slot
	for _, k := range n.Ctx.Keys {
		if !held[k.Slot] {
			held[k.Slot] = true
			order = append(order, k.Slot)
		}
	}
	sort.Slice(order, func(i, j int) bool { return order[i] < order[j] })
	n.Executor.LockSlots(order)
	s.Handler(n.Ctx)
	for _, s := range order {
		n.KS.Unlock(s)
	}
}

// Do runs one command and decodes the reply.
func (n *Node) Do(args ...string) resp.Value {
	t := testrun.NoHelper(n.T)
	raw := n.Raw(args...)
	r := bufio.NewReader(bytes.NewReader([]byte(raw)))
	v, err := resp.ReadValue(r, resp.DefaultReplyLimits)
	require.NoError(t, err, "reply of %q: %q", args, raw)
	require.Zero(t, r.Buffered(), "more than one reply to %q: %q", args, raw)
	return v
}

// AsReplica makes the node a replica, with a client that is its primary if primary
// is set.
func (n *Node) AsReplica(primary bool) {
	n.Ctx.Env.Node.(*FakeNode).IsReplica = true
	n.Ctx.C.Flags &^= core.ClientPrimary
	if primary {
		n.Ctx.C.Flags |= core.ClientPrimary
	}
}

// Hot runs a parsed command of one key as the dispatcher does, and nothing
// else: what is measured and counted is the command.
func (n *Node) Hot(args [][]byte) {
	n.W.Buf = n.W.Buf[:0]
	s, _ := n.Ctx.Env.Table.Resolve(args)
	if !s.ArityOK(len(args)) || !n.Ctx.Bind(s, args, 0) {
		panic("bad command")
	}
	n.Executor.Enter()
	slot := n.Ctx.Keys[0].Slot
	if !n.KS.TryLock(slot) {
		panic("locked")
	}
	n.Ctx.BindParts()
	if e := &n.Ctx.Effects; n.Followed {
		e.Begin(true)
		before := n.Ctx.Stats.Dirty
		s.Handler(n.Ctx)
		e.End(0, args, n.Ctx.Stats.Dirty != before)
		e.EndUnit()
		_, _, _ = e.Take()
	} else {
		s.Handler(n.Ctx)
	}
	n.KS.Unlock(slot)
	n.Executor.Leave()
}

// Key binds one key, for looking at its entry.
func (n *Node) Key(name string) *core.Key {
	spec := n.Ctx.Env.Table.Lookup([]byte("get"))
	require.True(n.T, n.Ctx.Bind(spec, [][]byte{[]byte("get"), []byte(name)}, n.Ctx.C.DB))
	n.Ctx.BindParts()
	return &n.Ctx.Keys[0]
}

func (n *Node) Entry(name string) keyspace.Entry {
	k := n.Key(name)
	return k.Part.Find(k.Hash, k.Bytes)
}

// Cost returns the estimate of a command without running it.
func (n *Node) Cost(args ...string) int64 {
	argv := ByteArgs(args...)
	s, _ := n.Ctx.Env.Table.Resolve(argv)
	n.Ctx.Bind(s, argv, 0)
	n.Ctx.BindParts()
	return s.Cost(n.Ctx)
}
