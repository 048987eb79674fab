package server

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/storage/archive/catalog"
	"clusternode/internal/storage/archive/format"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// crash returns a copy of the files of a node as a kill would leave them. The node uploads nothing more.
func (a *testArchive) crash(n dbNode) string {
	a.breakStore()
	defer a.restoreStore()
	poll.Until(a.t, func() bool { n.c.do("INCR", "unsent"); return n.archiving().Error != "" }, "the failed upload")
	dir := a.t.TempDir()
	n.s.ks.Gate(func() {
		require.NoError(a.t, os.CopyFS(filepath.Join(dir, "appendonlydir"), os.DirFS(filepath.Join(n.dir(), "appendonlydir"))))
	})
	state, err := os.ReadFile(filepath.Join(n.dir(), "dump.rdb.archive", "state.json"))
	require.NoError(a.t, err)
	require.NoError(a.t, os.Mkdir(filepath.Join(dir, "dump.rdb.archive"), 0o700))
	require.NoError(a.t, os.WriteFile(filepath.Join(dir, "dump.rdb.archive", "state.json"), state, 0o600))
	n.s.Close()
	return dir
}

func TestArchiveRecoversFromTheAOF(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	n := a.start("--appendonly", "yes")
	for round := range 3 {
		n.archived()
		n.expect("SELECT 2", "+OK", "MULTI", "+OK", "INCR a", "+QUEUED", "INCR b", "+QUEUED", "EXEC", ":")
		n.c.do("SET", "large", noise(format.PartSize+5))
		if round == 1 {
			n.archived()
			n.expect("BGREWRITEAOF", "+Background")
			poll.Equal(t, "1", func() string { return n.c.infoField("aof_rewrites") }, "the rewrite")
			n.archived()
		}
		dir := a.crash(n)
		time.Sleep(time.Second) // a shorter pause is never a gap
		down := time.Now()
		n = a.start("--appendonly", "yes", "--dir", dir)
		n.archived()
		require.Equal(t, n.c.do("DEBUG", "DIGEST"), a.replay("", catalog.Request{At: down}).do("DEBUG", "DIGEST"))
	}
	require.Len(t, a.lineage("").Periods(nil), 1)
}

func TestArchiveContinuesOnAReplicaThatIsPromotedAfterARestart(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	p := a.start()
	r := a.follow(p, "--appendonly", "yes")
	poll.Equal(t, "0", func() string { return r.c.infoField("aof_rewrite_in_progress") }, "the AOF")
	a.breakStore()
	p.expect("SET k v", "+OK")
	p.replicatedTo(r)
	p.s.Close()
	r.s.Close()
	a.restoreStore()
	time.Sleep(time.Second) // a shorter pause is never a gap
	r = a.start("--appendonly", "yes", "--dir", r.dir(), "--replicaof", "127.0.0.1", p.port)
	r.expect("REPLICAOF NO ONE", "+OK")
	a.requireLatest(r)
	require.Len(t, a.lineage("").Periods(nil), 1)
	for _, name := range a.objects(format.LayoutManifest) {
		text, err := a.store.Get(t.Context(), name, format.MaxManifest)
		require.NoError(t, err)
		require.Equal(t, bytes.Contains(text, []byte(r.s.replicationID())), bytes.Contains(text, []byte(`"promoted":true`)), "%s", text)
	}
}

func TestArchiveContinuesOnAReplicaThatRestartedDuringAnOutage(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	p := a.start()
	r := a.follow(p, "--appendonly", "yes")
	poll.Equal(t, "0", func() string { return r.c.infoField("aof_rewrite_in_progress") }, "the AOF")
	a.breakStore()
	p.expect("CONFIG SET archive-max-delay 1m", "+OK")
	p.c.do("SET", "large", noise(format.PartSize+5))
	p.replicatedTo(r)
	r.s.Close()
	p.expect("SET k down", "+OK")
	time.Sleep(time.Second) // a shorter pause is never a gap
	down := time.Now()
	r = a.start("--appendonly", "yes", "--dir", r.dir(), "--replicaof", "127.0.0.1", p.port)
	p.replicatedTo(r)
	p.expect("SET k back", "+OK")
	p.replicatedTo(r)
	require.Equal(t, "1", p.c.infoField("sync_partial_ok"))
	p.s.Close()
	a.restoreStore()
	r.expect("REPLICAOF NO ONE", "+OK")
	a.requireLatest(r)
	require.Len(t, a.lineage("").Periods(nil), 1)
	require.Equal(t, `$"down"`, a.replay("", catalog.Request{At: down}).do("GET", "k"))
}

func TestArchiveUploadsBeforeARewriteDropsTheWrites(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	n := a.start("--appendonly", "yes")
	n.archived()
	n.expect("CONFIG SET archive-max-delay 1m", "+OK")
	poll.Until(t, func() bool { return len(a.objects(format.LayoutManifest)) == 2 }, "the new layout")
	n.expect("SET k v", "+OK")
	offset := n.s.repl.Stream.Offset()
	n.expect("BGREWRITEAOF", "+Background")
	var last format.Name
	poll.Until(t, func() bool {
		last, _ = format.ParseName(slices.Max(a.objects(format.Segment)))
		return last.To >= offset
	}, "the segment")
	require.Less(t, last.End-last.Start, int64(59000), "it has waited for archive-max-delay")
}

func TestArchiveTakesABaseAfterDataIsReplaced(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, command := range []string{"DEBUG RELOAD NOSAVE", "DEBUG RELOAD NOSAVE NOFLUSH MERGE", "DEBUG LOADAOF", "DEBUG POPULATE 10"} {
		t.Run(command, func(t *testing.T) {
			a := newTestArchive(t)
			p := a.start("--appendonly", "yes")
			r := a.follow(p)
			p.expect("SET k old", "+OK", "SAVE", "+OK", "CONFIG SET appendonly no", "+OK", "SET k new", "+OK")
			before := p.archived()
			p.expect(command, "+OK", "APPEND k er", ":5")
			a.requireLatest(p)
			require.Equal(t, `$"new"`, a.replay("", catalog.Request{At: before}).do("GET", "k"))

			p.replicatedTo(r)
			p.s.Close()
			r.expect("REPLICAOF NO ONE", "+OK", "GET k", "newer")
			a.requireLatest(r)
		})
	}
}

func TestArchiveTakesNoBaseWhileTheAOFIsReloaded(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	n := a.start("--appendonly", "yes")
	n.c.do("EVAL", "for i = 1, 1000 do redis.call('SET', i, i) end", "0")
	n.expect("BGREWRITEAOF", "+Background")
	poll.Equal(t, "1", func() string { return n.c.infoField("aof_rewrites") }, "the rewrite")
	n.archived()
	want := n.c.do("DEBUG", "DIGEST")
	n.expect("CONFIG SET key-load-delay 100000", "+OK")
	loader := n.dial()
	loader.send("DEBUG", "LOADAOF")
	poll.Equal(t, "1", func() string { return n.c.infoField("loading") }, "the load")
	n.s.repl.archive.RenewBase()
	segments := len(a.objects(format.Segment))
	poll.Until(t, func() bool { return len(a.objects(format.Segment)) >= segments+3 }, "more segments")
	during := time.Now()
	n.expect("CONFIG SET key-load-delay 0", "+OK")
	poll.Equal(t, "0", func() string { return n.c.infoField("loading") }, "the end of the load")
	a.requireLatest(n)
	require.Equal(t, want, a.replay("", catalog.Request{At: during}).do("DEBUG", "DIGEST"))
}

func TestArchiveIgnoresAnEditedAOF(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	n := a.start("--appendonly", "yes")
	n.archived()
	n.expect("SET k good", "+OK")
	time.Sleep(2 * time.Millisecond) // marks are rounded up
	at := time.Now()
	n.s.Close()
	path := filepath.Join(n.dir(), "appendonlydir", "appendonly.aof.1.incr.aof")
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(path, bytes.Replace(content, []byte("$4\r\ngood"), []byte("$6\r\nedited"), 1), 0o600))
	n = a.start("--appendonly", "yes", "--dir", n.dir())
	n.expect("GET k", "edited")
	a.requireLatest(n)
	require.Equal(t, `$"good"`, a.replay("", catalog.Request{At: at}).do("GET", "k"))
}

func TestArchiveDistrustsAReplicaWithOtherData(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for name, change := range map[string]func(a *testArchive, p, r dbNode){
		"eviction": func(_ *testArchive, _, r dbNode) {
			r.expect("CONFIG SET replica-ignore-maxmemory no maxmemory-policy allkeys-random maxmemory 1", "+OK")
			poll.Equal(r.t, ":0", func() string { return r.c.do("DBSIZE") }, "the eviction")
			r.expect("CONFIG SET maxmemory 0", "+OK")
		},
		"while the archive is off": func(a *testArchive, p, r dbNode) {
			url := p.s.cfg.String("archive-url")
			for _, n := range []dbNode{p, r} {
				require.Equal(n.t, "+OK", n.c.do("CONFIG", "SET", "archive-url", ""))
			}
			poll.Until(p.t, func() bool { return len(a.objects(format.EndManifest)) > 0 }, "the end of the branch")
			p.expect("DEBUG POPULATE 10", "+OK", "CONFIG SET archive-url "+url, "+OK")
			p.archived()
			r.expect("CONFIG SET archive-url "+url, "+OK")
		},
	} {
		t.Run(name, func(t *testing.T) {
			a := newTestArchive(t)
			p := a.start("--enable-protected-configs", "yes")
			r := a.follow(p, "--enable-protected-configs", "yes")
			change(a, p, r)
			p.replicatedTo(r)
			require.True(t, r.s.repl.Replaced.Load())
			p.s.Close()
			r.expect("REPLICAOF NO ONE", "+OK")
			a.requireLatest(r)
		})
	}
}

func TestArchiveDistrustsACopyOfAWritableReplica(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	p := a.start()
	writable := a.follow(p, "--replica-read-only", "no")
	chained := func() dbNode {
		r := a.start("--replicaof", "127.0.0.1", writable.port)
		p.replicatedTo(r)
		return r
	}
	require.False(t, chained().s.repl.Replaced.Load())
	writable.expect("SET local v", "+OK")
	r := chained()
	r.expect("GET local", "v")
	require.True(t, r.s.repl.Replaced.Load(), "it must take no base snapshot")
	p.s.Close()
	r.expect("REPLICAOF NO ONE", "+OK")
	a.requireLatest(r)
}

// Without archive-url, the replica has no state.json in which to remember its local writes.
func TestArchiveDistrustsTheFilesOfAWritableReplica(t *testing.T) {
	testrun.Tier2(t)
	for _, c := range [][2]string{{"no", "yes"}, {"yes", "yes"}, {"yes", "no"}} {
		appendOnly, preamble := c[0], c[1]
		t.Run("appendonly "+appendOnly+", preamble "+preamble, func(t *testing.T) {
			a := newTestArchive(t)
			p := a.start()
			p.archived()
			r := a.start("--archive-url", "", "--aof-use-rdb-preamble", preamble, "--replica-read-only", "no", "--replicaof", "127.0.0.1", p.port)
			p.replicatedTo(r)
			r.expect("SET local v", "+OK", "SAVE", "+OK", "CONFIG SET appendonly "+appendOnly, "+OK")
			r.c.awaitRewrite()
			r.s.Close()
			r = a.start("--dir", r.dir(), "--appendonly", appendOnly, "--replicaof", "127.0.0.1", p.port)
			p.replicatedTo(r)
			r.expect("GET local", "v")
			require.True(t, r.s.repl.Replaced.Load(), "it must take no base snapshot")
			p.s.Close()
			r.expect("REPLICAOF NO ONE", "+OK")
			a.requireLatest(r)
		})
	}
}

// The other replica continues with a partial resynchronization, and so lacks the local key.
func TestArchiveDistrustsTheReplicasOfAPromotedWritableReplica(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	p := a.start("--archive-url", "")
	writable := a.start("--archive-url", "", "--enable-protected-configs", "yes", "--replica-read-only", "no", "--replicaof", "127.0.0.1", p.port)
	r := a.start("--replicaof", "127.0.0.1", writable.port)
	p.replicatedTo(writable)
	p.replicatedTo(r)
	writable.expect("SET local v", "+OK", "REPLICAOF NO ONE", "+OK", "SET k v", "+OK")
	writable.replicatedTo(r)
	r.expect("EXISTS local", ":0")
	writable.expect("CONFIG SET archive-url "+r.s.cfg.String("archive-url"), "+OK")
	writable.archived()
	writable.replicatedTo(r)
	require.True(t, r.s.repl.Replaced.Load(), "it must take no base snapshot")
	a.requireLatest(writable)
}

func TestArchiveDistrustsTheReplicasOfAWritableReplicaThatWasPromotedAndRestarted(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	p := a.start("--archive-url", "")
	writable := a.start("--archive-url", "", "--replica-read-only", "no", "--replicaof", "127.0.0.1", p.port)
	r := a.start("--replicaof", "127.0.0.1", writable.port)
	p.replicatedTo(writable)
	p.replicatedTo(r)
	writable.expect("SET local v", "+OK", "REPLICAOF NO ONE", "+OK", "SET k v", "+OK")
	writable.replicatedTo(r)
	writable.expect("CONFIG SET repl-ping-replica-period 3600", "+OK", "SAVE", "+OK") // The replica must not get ahead of the file.
	writable.replicatedTo(r)
	writable.s.Close()
	writable = a.start("--dir", writable.dir())
	writable.archived()
	r.expect("REPLICAOF 127.0.0.1 "+writable.port, "+OK")
	writable.replicatedTo(r)
	r.expect("EXISTS local", ":0")
	require.True(t, r.s.repl.Replaced.Load(), "it must take no base snapshot")
	a.requireLatest(writable)
}

func TestArchiveRewritesTheAOFAfterDataIsReplaced(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	n := a.start("--appendonly", "yes")
	n.archived()
	n.expect("DEBUG POPULATE 10", "+OK")
	poll.Until(t, func() bool { return n.c.infoField("aof_rewrites") != "0" }, "the rewrite")
	n.archived()
	n.s.Close()
	n = a.start("--appendonly", "yes", "--dir", n.dir())
	n.expect("DBSIZE", ":10")
	a.requireLatest(n)
	require.Len(t, a.objects(format.BaseManifest), 2)
}

func TestArchiveKeepsTheSpoolOfAnotherURL(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, restart := range []bool{false, true} {
		t.Run("restart "+strconv.FormatBool(restart), func(t *testing.T) {
			a := newTestArchive(t)
			n := a.start("--enable-protected-configs", "yes")
			use := func(url string) {
				if restart {
					n.s.Close()
					n = a.start("--dir", n.dir(), "--archive-url", url)
				} else {
					n.expect("CONFIG SET archive-url "+url, "+OK")
				}
			}
			warns := func() bool { return strings.Contains(n.c.do("INFO", "health"), "archive_spool_kept") }
			n.archived()
			a.breakStore()
			n.expect("SET k v", "+OK")
			time.Sleep(2 * time.Millisecond) // marks are rounded up
			at := time.Now()
			poll.Until(t, func() bool { return n.archiving().Error != "" }, "the error")
			use("file://" + a.mount + "-typo/archive")
			poll.Until(t, warns, "the warning")

			a.restoreStore()
			use("file://" + a.mount + "/archive")
			n.archived()
			require.Equal(t, `$"v"`, a.replay("", catalog.Request{At: at}).do("GET", "k"))
			require.False(t, warns(), "the mistyped URL has no restore point to keep")
		})
	}
}

func TestArchiveRenewsTheLayoutWithEachBase(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	p := a.start()
	r := a.follow(p)
	layout, old := filepath.Join(a.real, "archive", a.objects(format.LayoutManifest)[0]), time.Now().Add(-time.Hour)
	content, err := os.ReadFile(layout)
	require.NoError(t, err)
	require.NoError(t, os.Chtimes(layout, old, old))
	r.expect("CONFIG SET archive-base-interval 1s", "+OK")
	poll.Until(t, func() bool { return len(a.objects(format.BaseManifest)) > 1 }, "the replica's base")
	info, err := os.Stat(layout)
	require.NoError(t, err)
	require.True(t, info.ModTime().After(old.Add(time.Minute)))
	renewed, err := os.ReadFile(layout)
	require.NoError(t, err)
	require.Equal(t, content, renewed)
}

func TestArchiveNoticesAnotherDirectory(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	n := a.start()
	n.expect("SET k v", "+OK")
	n.archived()
	poll.Until(t, func() bool { return len(n.archiving().StoreIDs) > 0 }, "the ID")
	first := n.archiving().StoreIDs
	require.NoError(t, os.Rename(filepath.Join(a.real, "archive"), filepath.Join(a.real, "unmounted")))
	require.NoError(t, os.MkdirAll(filepath.Join(a.real, "archive"), 0o700))
	poll.Until(t, func() bool { return format.OtherStore(first, n.archiving().StoreIDs) && n.archiving().Gaps > 0 }, "another ID")
	a.requireLatest(n)
}

// The recorder needs longer for the large value than the full resynchronization, which replaces the stream.
func TestArchiveKeepsTheLastWritesOfADemotedPrimary(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	p, demoted := a.start(), a.start()
	p.archived()
	demoted.archived()
	lineage := demoted.archiving().Lineage
	demoted.c.do("SET", "large", noise(6*format.PartSize))
	demoted.expect("SET last v", "+OK", "REPLICAOF 127.0.0.1 "+p.port, "+OK")
	p.replicatedTo(demoted)
	poll.Until(t, func() bool { return len(a.objects(format.EndManifest)) == 1 }, "the end of the branch")
	require.Equal(t, p.archiving().Lineage, a.lineage("").ID)
	require.Equal(t, ":2", a.replay(lineage, catalog.Request{}).do("EXISTS", "large", "last"))
}

// The replica has the only copy of these writes, and its new primary replaces the stream before the next tick.
func TestArchiveKeepsTheLastWritesOfAResynchronizedReplica(t *testing.T) {
	testrun.Tier2(t)
	a := newTestArchive(t)
	p, other := a.start(), a.start()
	r := a.follow(p)
	other.archived()
	lineage := p.archiving().Lineage
	a.breakStore()
	p.expect("CONFIG SET archive-max-delay 10s", "+OK", "SET last v", "+OK", "WAIT 1 0", ":1")
	r.expect("REPLICAOF 127.0.0.1 "+other.port, "+OK")
	poll.Until(t, func() bool { return r.archiving().Lineage == other.archiving().Lineage }, "the new primary's branch")
	p.s.Close()
	a.restoreStore()
	poll.Equal(t, ":1", func() string { return a.replay(lineage, catalog.Request{AcceptStale: true}).do("EXISTS", "last") }, "the replica's upload")
}
