package server

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/stretchr/testify/require"

	"clusternode/internal/commit"
	"clusternode/internal/netx/pausing"
	"clusternode/internal/storage/archive/catalog"
	"clusternode/internal/storage/archive/format"
	"clusternode/internal/storage/archive/machine"
	"clusternode/internal/storage/archive/store"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

// testArchive is a directory store that can be taken away.
type testArchive struct {
	t     *testing.T
	mount string // a link to the directory that has the store
	real  string
	store store.Store
}

func newTestArchive(t *testing.T) *testArchive {
	t.Parallel()
	a := &testArchive{t: t, mount: filepath.Join(t.TempDir(), "mount"), real: t.TempDir()}
	require.NoError(t, os.Mkdir(filepath.Join(a.real, "archive"), 0o700))
	a.restoreStore()
	var err error
	a.store, err = store.Open(store.Location{URL: "file://" + a.real + "/archive"})
	require.NoError(t, err)
	return a
}

func (a *testArchive) breakStore()   { require.NoError(a.t, os.Remove(a.mount)) }
func (a *testArchive) restoreStore() { require.NoError(a.t, os.Symlink(a.real, a.mount)) }

func (a *testArchive) start(directives ...string) dbNode {
	port, err := testserver.FreePorts(1)
	require.NoError(a.t, err)
	n := startNode(a.t, false, append([]string{"--port", strconv.Itoa(port), "--bind", "127.0.0.1", "--repl-diskless-sync-delay", "0",
		"--archive-url", "file://" + a.mount + "/archive", "--archive-max-delay", "100ms"}, directives...)...)
	<-n.s.Loaded()
	return dbNode{testNode: n, c: n.dial(), port: strconv.Itoa(port)}
}

// follow starts a replica, and waits until it could continue the archive without a base.
func (a *testArchive) follow(p dbNode, directives ...string) dbNode {
	r := a.start(append(directives, "--replicaof", "127.0.0.1", p.port)...)
	poll.Until(a.t, func() bool { return !r.archiving().LastBase.IsZero() }, "the replica to record")
	for range 2 { // the second mark announces the first upload
		p.c.do("INCR", "joined")
		p.archived()
	}
	p.replicatedTo(r)
	return r
}

func (n dbNode) archiving() machine.Status { return n.s.repl.archive.Status() }

func (n dbNode) replicatedTo(r dbNode) {
	offset := n.s.repl.Stream.Offset()
	poll.Until(n.t, func() bool { return r.s.repl.Stream.Offset() >= offset && r.s.repl.link.Up() }, "the replica")
}

// archived waits until the writes so far are in the store, and returns a later time.
func (n dbNode) archived() time.Time {
	written := time.Now().Add(time.Millisecond)
	poll.Until(n.t, func() bool { st := n.archiving(); return st.State == machine.Active && st.LatestPoint.After(written) }, "the upload")
	time.Sleep(2 * time.Millisecond) // marks are rounded up
	return time.Now()
}

func (a *testArchive) catalog() *catalog.Catalog {
	c, err := catalog.Load(a.t.Context(), a.store, catalog.Options{})
	require.NoError(a.t, err)
	return c
}

func (a *testArchive) lineage(id string) *catalog.Lineage {
	l, err := a.catalog().Choose(id)
	require.NoError(a.t, err)
	return l
}

func (a *testArchive) objects(kind format.Kind) (names []string) {
	for o, err := range catalog.Objects(a.t.Context(), a.store) {
		require.NoError(a.t, err)
		if n, _ := format.ParseName(o.Name); n.Kind == kind {
			names = append(names, o.Name)
		}
	}
	return names
}

// replay loads a restore point with one source into a new node, as an AOF with an RDB preamble.
func (a *testArchive) replay(lineage string, r catalog.Request) *testClient {
	t := a.t
	plan, err := a.lineage(lineage).Plan(t.Context(), r)
	require.NoError(t, err)
	require.Len(t, plan.Sources, 1)
	var file []byte
	add := func(pieces []catalog.Piece) {
		for _, p := range pieces {
			object, err := a.store.Get(t.Context(), p.Name, format.MaxObject)
			require.NoError(t, err)
			data, err := format.Open(p.Name, object)
			require.NoError(t, err)
			content, err := data.Content(nil, format.PartSize, nil)
			require.NoError(t, err)
			file = append(file, content[p.Skip:p.Skip+p.Length]...)
		}
	}
	add(plan.Sources[0].Base)
	file = append(file, encode("SELECT", strconv.Itoa(plan.Sources[0].DB))...)
	add(plan.Sources[0].Stream)
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "appendonly.aof"), file, 0o600))
	n := startNode(t, true, "--dir", dir, "--appendonly", "yes", "--aof-load-truncated", "no")
	poll.Until(t, n.s.life.isLoaded, "the load")
	return n.dial()
}

func (a *testArchive) requireLatest(n dbNode) {
	n.archived()
	require.Equal(a.t, n.c.do("DEBUG", "DIGEST"), a.replay(n.archiving().Lineage, catalog.Request{}).do("DEBUG", "DIGEST"))
}

func (a *testArchive) requireContinuous() {
	require.Len(a.t, a.lineage("").Periods(nil), 1)
	require.Len(a.t, a.objects(format.BaseManifest), 1)
}

func noise(size int) string {
	b := make([]byte, size)
	rand.Read(b)
	return string(b)
}

func TestArchiveRestoresTheTimeBeforeAFlush(t *testing.T) {
	a := newTestArchive(t)
	n := a.start()
	n.archived()
	n.c.fill()
	n.c.do("SET", "large", noise(2*format.PartSize+5))
	n.expect("SET last 1", "+OK")
	want := n.c.do("DEBUG", "DIGEST")
	time.Sleep(2 * time.Millisecond) // marks are rounded up
	at := time.Now()
	n.expect("FLUSHALL", "+OK", "SET after 1", "+OK")
	a.requireLatest(n)
	require.Equal(t, want, a.replay("", catalog.Request{At: at}).do("DEBUG", "DIGEST"))
}

// The store is away during two failovers, so the last primary uploads the writes of both of its predecessors.
func TestArchiveSurvivesFailoversDuringAnOutage(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	first := a.start()
	second, third := a.follow(first), a.follow(first)
	first.replicatedTo(second)
	a.breakStore()
	first.expect("SELECT 3", "+OK", "RPUSH list 1", ":1")
	first.c.do("SET", "large", noise(3*format.PartSize))
	poll.Until(t, func() bool { return first.archiving().Error != "" }, "the error")
	require.NoError(t, first.s.Shutdown(ShutdownFlags{}))
	<-first.s.Done()
	second.expect("REPLICAOF NO ONE", "+OK", "SELECT 3", "+OK", "RPUSH list 2", ":2")
	third.expect("REPLICAOF 127.0.0.1 "+second.port, "+OK")
	poll.Until(t, func() bool { return second.archiving().State == machine.Starting }, "the second branch")
	second.replicatedTo(third)
	second.s.Close()
	third.expect("REPLICAOF NO ONE", "+OK", "SELECT 3", "+OK", "RPUSH list 3", ":3")
	a.restoreStore()
	a.requireLatest(third)
	a.requireContinuous()
	poll.Until(t, func() bool { return third.archiving().PendingBytes == 0 }, "an empty spool")
}

func TestArchiveContinuesAfterFailoverCommands(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	p := a.start()
	r := a.follow(p)
	for range 2 {
		p.expect("INCR n", ":", "FAILOVER", "+OK")
		poll.Until(t, func() bool { return p.s.repl.link.Up() && !r.s.repl.Replica.Load() }, "the failover")
		p, r = r, p
		p.expect("INCR n", ":")
		a.requireLatest(p)
	}
	a.requireContinuous()
}

func TestArchiveContinuesAfterARestartDuringAnOutage(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, persistence := range [][]string{{"--save", "3600 1"}, {"--appendonly", "yes"}} {
		t.Run(persistence[0], func(t *testing.T) {
			a := newTestArchive(t)
			directives := append(persistence, "--dir", t.TempDir())
			n := a.start(directives...)
			n.archived()
			a.breakStore()
			n.expect("SET short v PX 1", "+OK", "INCR n", ":1")
			poll.Until(t, func() bool { return n.archiving().Error != "" }, "the error")
			require.NoError(t, n.s.Shutdown(ShutdownFlags{}))
			<-n.s.Done()
			a.restoreStore()
			n = a.start(directives...)
			n.expect("INCR n", ":2")
			a.requireLatest(n)
			a.requireContinuous()
		})
	}
}

func TestArchiveKeepsTheBranchOfAPrimaryThatReturnsEmpty(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	n := a.start()
	n.expect("SET k old", "+OK")
	at := n.archived()
	n.expect("SET other 1", "+OK")
	n.archived()
	n.s.Close()
	a.requireLatest(a.start("--dir", n.dir()))
	require.Equal(t, `$"old"`, a.replay("", catalog.Request{At: at}).do("GET", "k"))
}

func TestArchiveTakesABaseAfterWritesToAReplica(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	p := a.start()
	r := a.follow(p, "--replica-read-only", "no")
	r.expect("SET own 1", "+OK")
	p.s.Close()
	r.expect("REPLICAOF NO ONE", "+OK")
	a.requireLatest(r)
}

func TestArchiveHasAGapWhenTheSpoolIsFull(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	n := a.start("--archive-spool-limit", "1mb")
	n.archived()
	a.breakStore()
	n.c.do("SET", "large", noise(3*format.PartSize))
	poll.Until(t, func() bool { return n.archiving().State == machine.Gap }, "the gap")
	require.Less(t, n.archiving().PendingBytes, int64(2*format.PartSize))
	lost := time.Now()
	time.Sleep(time.Second) // a shorter pause is within the promised delay
	a.restoreStore()
	a.requireLatest(n)
	_, err := a.lineage("").Plan(t.Context(), catalog.Request{At: lost})
	require.ErrorContains(t, err, "The nearest good points are")
}

func TestArchiveNoticesDeletedObjects(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, kind := range []format.Kind{format.BasePart, format.LayoutManifest} {
		t.Run(strconv.Itoa(int(kind)), func(t *testing.T) {
			a := newTestArchive(t)
			n := a.start()
			n.expect("SET k v", "+OK")
			n.archived()
			require.NoError(t, a.store.Delete(t.Context(), a.objects(kind)...))
			poll.Until(t, func() bool { return n.archiving().Gaps > 0 }, "the audit")
			a.requireLatest(n)
		})
	}
}

func TestArchiveTakesBasesOnAReplicaAndExpiresOldOnes(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	p := a.start("--archive-retention", "1s")
	r := a.follow(p)
	first := a.objects(format.BaseManifest)[0]
	r.expect("CONFIG SET archive-base-interval 1s", "+OK")
	poll.Until(t, func() bool {
		p.c.do("INCR", "n")
		return a.objects(format.BaseManifest)[0] != first
	}, "the retention")
	p.archived()
	want := p.c.do("GET", "n")
	require.Zero(t, p.archiving().Gaps)
	r.s.Close()
	p.s.Close()
	require.Equal(t, want, a.replay("", catalog.Request{}).do("GET", "n"))
}

func TestArchiveGivesACopyItsOwnLineage(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, clustered := range []string{"no", "yes"} {
		t.Run("cluster-enabled "+clustered, func(t *testing.T) {
			a := newTestArchive(t)
			original := a.start("--cluster-enabled", clustered)
			original.c.do("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
			original.archived()
			original.s.Close()
			dir := t.TempDir()
			require.NoError(t, os.CopyFS(dir, os.DirFS(original.dir())))
			original = a.start("--cluster-enabled", clustered, "--dir", original.dir())
			original.archived()
			clone := a.start("--cluster-enabled", clustered, "--dir", dir)
			clone.archived()
			original.expect("SET k original", "+OK")
			clone.expect("SET k copy", "+OK")
			poll.Until(t, func() bool { return clone.archiving().Lineage != original.archiving().Lineage }, "a new lineage")
			a.requireLatest(original)
			a.requireLatest(clone)
			_, err := a.catalog().Choose("")
			require.ErrorContains(t, err, "--lineage")
		})
	}
}

// These are the steps of cluster create, which first gives each node all slots to test its port.
func TestArchiveAbandonsTheLineagesOfNodesThatFormACluster(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	var nodes []dbNode
	for _, surplus := range []string{"8192 16383", "0 8191", "0 16383"} {
		n := a.start("--cluster-enabled", "yes")
		n.expect("CLUSTER ADDSLOTSRANGE 0 16383", "+OK")
		n.archived()
		n.expect("CLUSTER DELSLOTSRANGE "+surplus, "+OK")
		nodes = append(nodes, n)
	}
	poll.Until(t, func() bool { return nodes[2].archiving().State == machine.Idle }, "the node without slots")
	time.Sleep(time.Second) // a shorter pause is never a gap
	require.NoError(t, testserver.Join(nodes[:1], nodes[1:]...))
	poll.Until(t, func() bool { return nodes[0].archiving().Lineage == nodes[1].archiving().Lineage }, "the cluster")
	for range 2 { // the second write of each shard follows the first point of both
		for i, key := range []string{"b", "a"} {
			poll.Until(t, func() bool { return nodes[i].c.do("INCR", key)[0] == ':' }, "the write")
			nodes[i].archived()
		}
	}
	lineage := a.lineage("")
	require.Equal(t, nodes[0].archiving().Lineage, lineage.ID)
	require.Len(t, lineage.Periods(nil), 1)
}

// A single node grows into a cluster, which changes the ID of its lineage, and a slot moves there and back.
func TestArchiveFollowsASlot(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	from, to := a.start("--cluster-enabled", "yes", "--cluster-allow-replica-migration", "no"), a.start("--cluster-enabled", "yes", "--cluster-allow-replica-migration", "no")
	from.expect("CLUSTER ADDSLOTSRANGE 0 16383", "+OK")
	var times []time.Time
	write := func() {
		from.archived()
		poll.Until(t, func() bool { return from.c.do("INCR", "{b}")[0] == ':' }, "the write")
		times = append(times, from.archived())
		from.expect("INCR other{b}", ":")
		from.archived()
	}
	write()
	alone := from.archiving().Lineage
	require.NoError(t, testserver.Meet(from, to))
	poll.Until(t, func() bool { return from.archiving().Lineage != alone && to.serves() }, "the cluster")
	for range 2 {
		from.expect("CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE "+to.s.bus.node.View().MyID(), "+OK")
		from.awaitKeys(t, 0)
		from, to = to, from
		write()
	}
	var stopped sync.WaitGroup
	stopped.Go(from.s.Close)
	stopped.Go(to.s.Close)
	stopped.Wait()
	only, _ := slots.ParseSet("3300")
	for i, at := range times {
		require.Equal(t, `$"`+strconv.Itoa(i+1)+`"`, a.replay("", catalog.Request{At: at, Slots: only}).do("GET", "{b}"))
	}
}

func TestArchiveBaseSchedulesBgsave(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	n := a.start("--archive-url", "", "--enable-protected-configs", "yes", "--rdb-key-save-delay", "10000")
	n.expect("DEBUG POPULATE 10000", "+OK", "CONFIG SET archive-url file://"+a.real+"/archive", "+OK")
	poll.Until(t, n.s.snaps.Running, "the base")
	n.expect("BGSAVE", "scheduled", "CONFIG SET rdb-key-save-delay 0", "+OK")
	poll.Equal(t, "1", func() string { return n.c.infoField("rdb_saves") }, "the save")
}

// As when all nodes of a synchronous shard stop at once, the last write is saved but not committed.
func TestArchiveContinuesAfterAStopWithUncommittedWrites(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	n := a.start("--save", "3600 1")
	n.expect("SET k committed", "+OK")
	n.archived()
	n.s.repl.Commits.Apply(commit.Rule{Primary: true}, false)
	n.s.repl.Commits.Apply(commit.Rule{Primary: true, Synchronous: true, Replicas: []string{"gone"}}, false)
	n.c.send("MSET", "k", "later", "other", "1")
	poll.Until(t, func() bool { return n.s.ks.DBSize(0) == 2 }, "the write")
	require.NoError(t, n.s.Shutdown(ShutdownFlags{}))
	<-n.s.Done()
	require.Equal(t, `$"committed"`, a.replay("", catalog.Request{}).do("GET", "k"))
	n = a.start("--dir", n.dir())
	n.expect("GET k", "later")
	a.requireLatest(n)
	a.requireContinuous()
}

// The node makes no mark while it waits for a failover.
func TestArchiveDatesTheWritesBeforeAPause(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	n := a.start()
	n.archived()
	n.expect("SET k v", "+OK")
	n.s.pause.Hold(pausing.ForFailover)
	time.Sleep(2 * time.Millisecond)
	at := time.Now()
	time.Sleep(2 * time.Millisecond)
	n.s.Close()
	require.Equal(t, `$"v"`, a.replay("", catalog.Request{At: at}).do("GET", "k"))
}

func TestArchiveBeginsDuringAnOutageAndChangesItsKeyWithoutAGap(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	a.breakStore()
	n := a.start()
	poll.Until(t, func() bool {
		files, _ := os.ReadDir(filepath.Join(n.dir(), "dump.rdb.archive", "spool-base"))
		return len(files) > 0
	}, "the spooled base")
	n.expect("SET k v", "+OK")
	time.Sleep(2 * time.Millisecond)
	at := time.Now()
	a.restoreStore()
	n.archived()
	n.expect("DEL k", ":1")
	n.archived()
	require.Equal(t, `$"v"`, a.replay("", catalog.Request{At: at}).do("GET", "k"))

	key, err := age.GenerateHybridIdentity()
	require.NoError(t, err)
	n.expect("CONFIG SET archive-encryption-key "+key.Recipient().String(), "+OK")
	poll.Until(t, func() bool { return len(a.objects(format.BaseManifest)) == 2 }, "a new base")
	require.Len(t, a.objects(format.LayoutManifest), 1)
}
