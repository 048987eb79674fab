package snapshottest

import (
	"bytes"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"clusternode/config"
	"clusternode/internal/command/core"
	"clusternode/internal/redislog"
	"clusternode/internal/script"
	"clusternode/internal/snapshot"
	"clusternode/internal/vfs"
	"clusternode/keyspace"
	"clusternode/replication/replstate"
	"clusternode/slots"
)

// Node is a snapshot service with everything that it depends on.
type Node struct {
	Snapshots *snapshot.Service
	Keyspace  *keyspace.Keyspace
	Config    *config.Config
	Log       *redislog.Logger
	Repl      *replstate.State
	Host      *Host
	// Tasks is waited for, and Stopping is closed, before the keyspace is closed.
	Tasks    *sync.WaitGroup
	Stopping <-chan struct{}

	t testing.TB
}

// New returns an empty primary without save rules, which is closed when the test ends. The
// directives are command-line arguments, such as "--rdbchecksum", "no".
func New(t testing.TB, directives ...string) *Node {
	t.Helper()
	return NewOn(t, vfs.OS, directives...)
}

// NewOn is like New, but the service uses the given file system.
func NewOn(t testing.TB, fs vfs.FS, directives ...string) *Node {
	t.Helper()
	cfg := config.New()
	if _, err := cfg.Load(append([]string{"--dir", t.TempDir(), "--save", ""}, directives...), nil); err != nil {
		t.Fatal(err)
	}
	ks, err := keyspace.New(keyspace.Options{Databases: int(cfg.Int("databases"))})
	if err != nil {
		t.Fatal(err)
	}
	ks.Start(keyspace.HousekeepingOptions{})
	repl, stopping := new(replstate.State), make(chan struct{})
	repl.Init()
	n := &Node{
		Keyspace: ks, Config: cfg, Log: redislog.New(redislog.Options{Out: t.Output()}), Repl: repl,
		Host: &Host{repl: repl}, Tasks: new(sync.WaitGroup), Stopping: stopping, t: t,
	}
	n.Host.SetFunctions(new(script.Registry))
	settings := new(core.Settings)
	for name, limit := range settings.PackedLimits.Limits() {
		limit.Store(cfg.Int(name))
	}
	n.Snapshots = snapshot.New(snapshot.Options{
		Keyspace: ks, Config: cfg, Log: n.Log, FS: fs, Repl: repl, Settings: settings, Debug: new(core.DebugState),
		Host: n.Host, Tasks: n.Tasks, Stopping: stopping, Started: time.Now(),
	})
	t.Cleanup(func() {
		close(stopping)
		n.Snapshots.Stop()
		n.Tasks.Wait()
		ks.Close()
	})
	return n
}

// Set stores a string in database 0 and counts a change. It writes nothing to the replication stream.
func (n *Node) Set(key, value string) {
	n.t.Helper()
	k, v := []byte(key), []byte(value)
	var err error
	n.Keyspace.Gate(func() {
		_, err = n.Keyspace.Part(0, slots.Of(k)).Put(n.Keyspace.Hash(k), k, keyspace.TypeString, core.StringEncoding(v), v, 0, false, 0)
		n.Host.Dirty.Add(1)
	})
	if err != nil {
		n.t.Fatal(err)
	}
}

// Get returns the string that a key of database 0 holds.
func (n *Node) Get(key string) (value string, found bool) {
	k := []byte(key)
	n.Keyspace.Gate(func() {
		if e := n.Keyspace.Part(0, slots.Of(k)).Find(n.Keyspace.Hash(k), k); e.Exists() {
			value, found = string(e.Value()), true
		}
	})
	return value, found
}

// Host is the [snapshot.Host] of a node without clients. It keeps function libraries without compiling them.
type Host struct {
	Dirty         atomic.Int64 // changes to the data
	WritesRefused atomic.Bool
	Loading       atomic.Bool  // of either kind
	Scripts       atomic.Int64 // calls of CacheScript

	repl      *replstate.State
	functions atomic.Pointer[script.Registry]
}

func (h *Host) Changes() int64                  { return h.Dirty.Load() }
func (h *Host) PublishedChanges() int64         { return h.Dirty.Load() }
func (h *Host) PersistedReplicationID() string  { return h.repl.Identity().ID }
func (h *Host) Recovering() bool                { return false }
func (h *Host) UsedMemory() int64               { return 0 }
func (h *Host) Load() snapshot.ClientLoad       { return snapshot.ClientLoad{} }
func (h *Host) EventLoops() int                 { return 0 }
func (h *Host) Functions() *script.Registry     { return h.functions.Load() }
func (h *Host) SetFunctions(r *script.Registry) { h.functions.Store(r) }
func (h *Host) CacheScript([]byte)              { h.Scripts.Add(1) }
func (h *Host) RefuseWrites(on bool)            { h.WritesRefused.Store(on) }
func (h *Host) RefuseLoading(_, on bool)        { h.Loading.Store(on) }
func (h *Host) RefusesLoading() bool            { return h.Loading.Load() }

func (h *Host) LoadLibrary(code []byte) script.StoredLibrary {
	return script.StoredLibrary{Name: script.LibraryName(code), Code: bytes.Clone(code)}
}
