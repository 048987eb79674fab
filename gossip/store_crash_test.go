package gossip

import (
	"flag"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/vfs"
	"clusternode/slots"
)

var update = flag.Bool("update", false, "write testdata/save.log anew")

// diskStore is a store on a disk in memory, and two contents for it.
func diskStore(t *testing.T) (s *store, d *vfs.Disk, first, second []byte) {
	dir := t.TempDir()
	d = vfs.NewDisk(dir)
	s, saved, err := openStore(d, dir, "nodes.conf")
	require.NoError(t, err)
	require.Nil(t, saved)
	t.Cleanup(s.close)
	m := cluster.New(cluster.Config{}, nil, 0, 1)
	r := m.Ready()
	first = r.Save.Text
	require.NoError(t, m.AddSlots(0, []slots.Range{{First: 0, Last: 8191}, {First: 9000, Last: 9000}}))
	r = m.Ready()
	return s, d, first, r.Save.Text
}

// read is the content that a node finds on a disk: it has to be one that it can start
// with.
func (s *store) read(t *testing.T, d vfs.FS) string {
	again := store{files: d, path: s.path}
	_, err := again.load()
	require.NoError(t, err)
	text, err := vfs.ReadFile(d, s.path, maxConf)
	if err != nil {
		return ""
	}
	text, err = again.latest(text)
	require.NoError(t, err)
	return string(text)
}

// TestSaveAndCut: whenever the power goes, nodes.conf is the one before or the new one, and after the save it is the new one.
func TestSaveAndCut(t *testing.T) {
	s, d, first, second := diskStore(t)
	require.NoError(t, s.save(first))
	between := len(d.Log())
	require.NoError(t, s.save(second))
	end := len(d.Log())
	found := map[string]int{}
	for n := range end + 1 {
		may := []string{"", string(first)}
		if n >= between {
			may = []string{string(first), string(second)}
		}
		if n == end {
			may = may[1:]
		}
		for story, left := range d.States(n) {
			text := s.read(t, left)
			require.Contains(t, may, text, "after %d operations, with %s", n, story)
			found[text]++
		}
	}
	require.Len(t, found, 3)
	require.NoError(t, vfs.CheckLog(d.Log()[between:], "testdata/save.log", *update))
}

// TestSaveFails: an error of the disk is returned and leaves the file whole; the next save has nothing to do with it.
func TestSaveFails(t *testing.T) {
	faults := map[string]error{"": syscall.EROFS, "create": syscall.EIO, "write": syscall.ENOSPC, "sync nodes": syscall.EIO, "rename": syscall.EIO, "syncdir": syscall.EIO}
	for line, fault := range faults {
		t.Run(line, func(t *testing.T) {
			s, d, first, second := diskStore(t)
			require.NoError(t, s.save(first))
			d.Fail(line, fault, vfs.Always)
			for range 2 {
				require.ErrorIs(t, s.save(second), fault)
				for story, left := range d.States(len(d.Log())) {
					require.Contains(t, []string{string(first), string(second)}, s.read(t, left), story)
				}
			}
			if line != "syncdir" { // then it is only not certain that the new one stays
				require.Equal(t, string(first), s.read(t, d))
			}
			d.Heal()
			require.NoError(t, s.save(second))
			for story, left := range d.States(len(d.Log())) {
				require.Equal(t, string(second), s.read(t, left), story)
			}
		})
	}
}

// TestDiskFails: a node whose disk takes nothing any more says so once and goes on, in the cluster and for those who change it.
// Like TestSlowDisk, it needs timely heartbeats and is not parallel.
func TestDiskFails(t *testing.T) {
	testrun.Tier2(t)
	var disks []*vfs.Disk
	nodes := startCluster(t, 3, func(c *Config) {
		disks = append(disks, vfs.NewDisk(c.Dir))
		c.FS = disks[len(disks)-1]
	})
	a, d := nodes[0], disks[0]
	path := filepath.Join(a.cfg.Dir, "nodes.conf")
	d.Fail("", syscall.EROFS, vfs.Always)
	forget := func(s slots.Slot) error {
		return a.Do(func(m *cluster.Machine, now time.Duration) error {
			if err := m.DelSlots(now, []slots.Range{{First: s, Last: s}}); err != nil {
				return err
			}
			m.RequestSave()
			return nil
		})
	}
	for s := range slots.Slot(3) {
		var saveError *cluster.SaveError
		require.ErrorAs(t, forget(s), &saveError)
		require.ErrorIs(t, saveError, syscall.EROFS)
		require.Equal(t, slots.NoNode, a.View().Table.Owner(s), "it holds until the restart")
	}
	tries := func() int { return strings.Count(strings.Join(d.Log(), "\n"), "create nodes.conf.tmp: read-only") }
	before := tries()
	poll.Until(t, func() bool { return tries() >= before+3 }, "the save to be repeated")
	for _, n := range nodes[1:] {
		n.awaitNoSuspicion()
	}
	require.Equal(t, 1, a.log.count("Could not save the cluster configuration"))
	require.False(t, a.log.contains("was saved successfully"))

	d.Heal()
	poll.Until(t, func() bool {
		return a.log.count("The cluster configuration was saved successfully after earlier failures") == 1
	}, "the save to succeed")
	text, err := vfs.ReadFile(d, path, maxConf)
	require.NoError(t, err)
	require.Contains(t, string(text), " 3-5460\n")
	require.NoError(t, forget(3))
	d.Fail("", syscall.EIO, vfs.Always)
	require.Error(t, forget(4))
	require.Equal(t, 2, a.log.count("Could not save the cluster configuration"), "another time")
}

// TestNoLifeWithoutDisk: a node whose next life cannot be written down does not begin it.
func TestNoLifeWithoutDisk(t *testing.T) {
	dir := t.TempDir()
	d := vfs.NewDisk(dir)
	d.SetCapacity(100)
	_, err := Start(Config{Cluster: cluster.Config{NodeTimeout: time.Second}, Dir: dir, File: "nodes.conf", FS: d, Bind: []string{"127.0.0.1"}, Log: discard{}})
	require.ErrorIs(t, err, syscall.ENOSPC)
	names, err := d.List(dir)
	require.NoError(t, err)
	require.Empty(t, names)
}

// slowDisk blocks the sync of a folder while a test holds stall.
type slowDisk struct {
	vfs.FS
	stall sync.Mutex
	last  atomic.Int64 // the clock at the last write
}

func (d *slowDisk) SyncDir(name string) error {
	d.last.Store(int64(clock()))
	d.stall.Lock()
	defer d.stall.Unlock()
	return d.FS.SyncDir(name)
}

// TestSlowDisk: what can be saved later does not keep heartbeats back.
// It is not parallel, because busy goroutines of other tests delay each step of a heartbeat until the lease ends.
func TestSlowDisk(t *testing.T) {
	testrun.Tier2(t)
	disk := new(slowDisk)
	nodes := startCluster(t, 3, func(c *Config) {
		c.FS = vfs.NewDisk(c.Dir) // a slow fsync of the real disk would stall the voters
		if disk.FS == nil {
			disk.FS, c.FS = c.FS, disk
		}
	})
	// Heartbeats do wait for the writes that form a cluster, so the disk must not stall before those have ended.
	poll.Until(t, func() (stalled bool) {
		settled := nodes[0].Leased() > 0 && clock()-time.Duration(disk.last.Load()) > testTimeout
		require.NoError(t, nodes[0].Do(func(m *cluster.Machine, now time.Duration) error {
			if !settled || nodes[0].d.unwritten != nil || nodes[0].d.writing != nil {
				return nil
			}
			disk.stall.Lock()
			t.Cleanup(disk.stall.Unlock)
			stalled = true
			return m.DelSlots(now, []slots.Range{{First: 1, Last: 1}})
		}))
		return stalled
	}, "the node settles")
	since := clock()
	poll.Until(t, func() bool {
		if nodes[0].Leased() <= 0 {
			since = clock()
		}
		return clock() > since+2*testTimeout
	}, "an uninterrupted lease while the disk hangs")
	nodes[1].awaitNoSuspicion()
}

// awaitNoSuspicion waits until the node flags no member as PFAIL or FAIL.
func (n *testNode) awaitNoSuspicion() {
	n.t.Helper()
	poll.Passes(n.t, func(t *poll.Attempt) {
		require.NotContains(t, string(n.View().AppendNodes(nil, cluster.Entrance{})), "fail")
	})
}

// TestNoVoteWithoutDisk: voters whose disks take nothing elect nobody, however often they are asked.
func TestNoVoteWithoutDisk(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	var disks []*vfs.Disk
	data := func(d cluster.Data) func(*Config) {
		return func(c *Config) { c.Data = func() cluster.Data { return d } }
	}
	nodes := startCluster(t, 3, data(cluster.Data{Offset: 100, History: 1}), func(c *Config) {
		disks = append(disks, vfs.NewDisk(c.Dir))
		c.FS = disks[len(disks)-1]
	})
	replica := startNode(t, "replica", data(cluster.Data{Offset: 100, History: 1, Synced: true, FromPrimary: true}))
	replica.meet(nodes[0])
	poll.Until(t, func() bool { return replica.ok(4) }, "the cluster to be known")
	require.NoError(t, replica.Do(func(m *cluster.Machine, now time.Duration) error {
		return m.Replicate(now, nodes[0].id(), true)
	}))
	poll.Contains(t, "slave "+nodes[0].id(), func() string { return string(nodes[1].View().AppendNodes(nil, cluster.Entrance{})) }, "the replica to be known")
	for _, d := range disks[1:] {
		d.Fail("", syscall.EROFS, vfs.Always)
	}
	nodes[0].Close()
	// A stall of the process starts the detection of the failure again.
	poll.Until(t, func() bool { return replica.log.contains("Starting a failover election") }, "the first attempt")
	for end := time.Now().Add(3 * testTimeout); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
		require.True(t, replica.View().IsReplica())
	}
	for _, d := range disks[1:] {
		d.Heal()
	}
	poll.Until(t, func() bool { return !replica.View().IsReplica() }, "the election")
}
