package lostwrites

import (
	"errors"
	"io"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/redislog"
	"clusternode/internal/vfs"
	"clusternode/replication"
)

var idA, idB = strings.Repeat("a", 40), strings.Repeat("b", 40)

// node is a primary with a fake clock. It has served two replicas under idA.
type node struct {
	*Guard
	cfg     *config.Config
	now     time.Time
	changes int64
}

func (*node) Replicas() []string { return nil }
func (n *node) Changes() int64   { return n.changes }
func (*node) SavePosition()      {}
func (*node) Changed()           {}

func newNode(t *testing.T) *node {
	n := &node{cfg: config.New(), now: time.Unix(1e9, 0)}
	_, err := n.cfg.Load([]string{"--dir", t.TempDir()}, strings.NewReader(""))
	require.NoError(t, err)
	n.start(Files{})
	t.Cleanup(func() { n.Close() })
	n.Attach("r:1", replication.NewIdentity(idA), nothing)
	n.Attach("r:2", replication.NewIdentity(idA), nothing)
	n.review()
	return n
}

// start begins a new process, as after a crash.
func (n *node) start(f Files) {
	if n.Guard != nil {
		n.mark.close()
	}
	log := redislog.New(redislog.Options{Out: io.Discard})
	n.Guard = New(Options{Config: n.cfg, Log: log, FS: vfs.OS, Host: n, Now: func() time.Time { return n.now }})
	n.changes = 0
	n.Open(6379, false)
	n.Loaded(f, 0)
	n.review()
}

func (n *node) pass(d time.Duration) {
	n.now = n.now.Add(d)
	n.review()
}

func (n *node) psync(port int, id string, offset int64) (ahead bool) {
	defer n.review()
	return n.Report(Replica{"r", port, id, offset}, false, n.changes)
}

func TestRecoveryEndsWhenNoReplicaIsAhead(t *testing.T) {
	n := newNode(t)
	n.start(Files{ReplID: idA, Offset: 100})
	require.False(t, n.psync(1, idA, 100))
	require.Equal(t, Waiting, n.Status().State)
	require.False(t, n.psync(2, "?", -2))
	require.Equal(t, Serving, n.Status().State)
}

// A replica that has synchronized after the save knows only that its data ends there.
func TestPingsAfterASaveAreNoLostWrites(t *testing.T) {
	n := newNode(t)
	n.Attach("r:2", replication.NewIdentity(idA), 114)
	n.review()
	n.start(Files{ReplID: idA, Offset: 100})
	require.False(t, n.psync(2, idA, 114))
	require.True(t, n.psync(1, idA, 115))
}

func TestPrimaryYieldsToTheNewestRunningReplica(t *testing.T) {
	n := newNode(t)
	n.start(Files{ReplID: idA, Offset: 100})
	require.True(t, n.psync(2, idA, 300))
	require.True(t, n.psync(1, idA, 200))
	require.Equal(t, Status{State: Lost, Ahead: Replica{"r", 2, idA, 300}, Yields: true}, n.Status())
	n.pass(2 * memory)
	n.psync(1, idA, 200)
	require.Equal(t, Status{State: Lost, Ahead: Replica{"r", 2, idA, 300}}, n.Status(), "it may have been promoted")
	n.psync(2, "?", -2)
	require.Equal(t, Status{State: Lost, Ahead: Replica{"r", 1, idA, 200}, Yields: true}, n.Status())
}

func TestLateReplica(t *testing.T) {
	for name, c := range map[string]struct {
		writes, crashesAgain bool
		absence              time.Duration
		want                 Status
	}{
		"no write since":      {want: Status{State: Lost, Yields: true}},
		"writes since":        {writes: true, want: Status{State: Lost, Superseded: true}},
		"after another crash": {writes: true, crashesAgain: true, want: Status{State: Lost, Superseded: true}},
		"forgotten":           {writes: true, absence: memory},
	} {
		n := newNode(t)
		n.start(Files{ReplID: idA, Offset: 100})
		n.pass(Patience)
		require.Equal(t, Serving, n.Status().State, name)
		n.Attach("r:1", replication.NewIdentity(idA).Shift(idB, 100), nothing)
		if c.writes {
			n.changes++
		}
		n.pass(c.absence)
		if c.crashesAgain {
			n.start(Files{ReplID: idB, Offset: 500})
		}
		require.Equal(t, c.want.State == Lost, n.psync(2, idA, 101), name)
		got := n.Status()
		got.Ahead = Replica{}
		require.Equal(t, c.want, got, name)
	}
}

func TestUnacknowledgedWritesAreNoLoss(t *testing.T) {
	if len(bootID()) == 0 {
		t.Skip("the system has no boot ID")
	}
	for name, c := range map[string]struct {
		logged   int64
		rebooted bool
		lost     bool
	}{
		"killed":               {logged: 100},
		"truncated":            {logged: 101, lost: true},
		"the AOF was failing":  {logged: math.MaxInt64, lost: true},
		"the kernel restarted": {logged: 100, rebooted: true, lost: true},
	} {
		n := newNode(t)
		n.Logged(c.logged)
		if c.rebooted {
			_, err := n.mark.file.WriteAt([]byte("other"), 8)
			require.NoError(t, err)
		}
		n.start(Files{ReplID: idA, Offset: 100, AOF: true})
		require.Equal(t, c.lost, n.Status().State == Waiting, name)
		require.Equal(t, c.lost, n.psync(1, idA, 150), name)
		require.Equal(t, !c.lost, n.HasAllOf(idA), name)
	}
}

func TestCrashDuringSaveIsNoReplacement(t *testing.T) {
	for _, renamed := range []bool{false, true} {
		n := newNode(t)
		dump := n.cfg.Path("dbfilename")
		require.NoError(t, os.WriteFile(dump+".tmp", []byte("new"), 0o600))
		var left []byte
		require.NoError(t, n.InstallDump(dump+".tmp", func() (err error) {
			if left, err = os.ReadFile(n.file.path); renamed {
				err = errors.Join(err, os.Rename(dump+".tmp", dump))
			}
			return err
		}))
		require.NoError(t, os.WriteFile(n.file.path, left, 0o600))
		n.start(Files{})
		require.Equal(t, Waiting, n.Status().State)
	}
}

func TestCleanShutdownLeavesNoFile(t *testing.T) {
	n := newNode(t)
	n.ShutDown()
	left, err := filepath.Glob(filepath.Join(n.cfg.String("dir"), "*"))
	require.NoError(t, err)
	require.Empty(t, left)
}

func FuzzRecord(f *testing.F) {
	f.Add([]byte(`{"streams":[{"id":"a","kept":1}],"replicas":["r:1"],"ahead":[{"replid":"b"}],"dumps":["none"]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		r, err := parseRecord(text)
		require.True(t, err == nil || len(r.Streams) == 0)
		r.crash(Files{ReplID: "a", Offset: 1}, false)
		r.report(Replica{ReplID: "a", Offset: 2}, false)
		g := Guard{record: r, Options: Options{Now: time.Now}}
		require.Equal(t, len(r.Ahead) > 0, g.Status().State == Lost)
		require.LessOrEqual(t, len(r.Ahead), maxEntries)
	})
}
