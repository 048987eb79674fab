package cli

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/backup"
	"clusternode/internal/admin/replay"
	"clusternode/internal/admin/scratch"
	"clusternode/internal/admin/topology"
	"clusternode/internal/storage/archive/store"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// restoreTarget is a server, and the directory of an archive to restore into it.
type restoreTarget struct {
	*testserver.Server
	t       *testing.T
	archive string
}

func newRestoreTarget(t *testing.T) *restoreTarget {
	t.Parallel()
	bin, err := testserver.Ours()
	require.NoError(t, err)
	return &restoreTarget{testserver.Start(t, bin, testserver.Options{}), t, t.TempDir()}
}

func (r *restoreTarget) expect(status int, command string) ran {
	r.t.Helper()
	got := run(r.t, strings.Fields(command)...)
	require.Equal(r.t, status, got.status, "%s\n%s%s", command, got.out, got.err)
	got.out, got.err = strings.Join(strings.Fields(got.out), " "), strings.Join(strings.Fields(got.err), " ")
	return got
}

func (r *restoreTarget) restore(status int, options string) ran {
	r.t.Helper()
	return r.expect(status, "restore --yes "+r.Addr+" --from file://"+r.archive+" "+options)
}

func (r *restoreTarget) inspect(status int, action string) ran {
	r.t.Helper()
	return r.expect(status, "archive file://"+r.archive+" "+action)
}

func (r *restoreTarget) do(commands string) testserver.Value { return doAll(r.t, r.Server, commands) }

// abc returns the values of a, b and c, whose slots are 15495, 3300 and 7365.
func (r *restoreTarget) abc() string { return values(r.t, r.Server, "a", "b", "c") }

func TestArchivePoints(t *testing.T) {
	r := newRestoreTarget(t)
	require.Contains(t, r.inspect(exitProblems, "list").err, "no archive")
	low, high := newBranch(t, r.archive, "0-8000"), newBranch(t, r.archive, "8001-16383")
	low.base("b=1", "c=1", "a=stray")
	low.segment("MULTI; INCR b; PUBLISH c flushall; EXEC; LPOP a", "INCR b", "flushall; SET c 5")
	high.base("a=1")
	high.segment(strings.Split(strings.Repeat("INCR a,", 39)+"INCR a", ",")...)

	for at, want := range map[string]string{archiveTime(0): "1,1,1", archiveTime(1999): "2,2,1", "1700000002": "3,3,1", archiveTime(3000): "4,,5"} {
		r.restore(exitOK, "--replace --delete-extra --at "+at)
		require.Equal(t, want, r.abc(), at)
	}
	latest := r.restore(exitOK, "--replace --json")
	require.Equal(t, []backup.Point{{Slots: "8001-16383", Time: archiveTime(40000)}, {Slots: "0-8000", Time: archiveTime(3000)}},
		decoded[backup.RestoreResult](t, latest.out).Points)
	require.Contains(t, latest.err, "slots 0-8000 is 37s older")
	require.Contains(t, r.restore(exitProblems, "").err, "BUSYKEY")

	late := "--replace --at " + archiveTime(9000)
	require.Contains(t, r.restore(exitProblems, late).err, "nearest good point is "+archiveTime(3000))
	r.restore(exitOK, late+" --slots 15495")
	require.Equal(t, "10", r.do("GET a").Str, "a gap in other slots does not matter")

	listed := decoded[backup.Listing](t, r.inspect(exitOK, "list --json").out).Lineages[0]
	require.Equal(t, []backup.Span{{From: archiveTime(0), To: archiveTime(3000)}}, listed.Periods)
	require.Equal(t, []backup.Span{{From: archiveTime(3000), To: archiveTime(40000)}}, listed.Gaps)
	require.Equal(t, []backup.Flush{{Before: archiveTime(2999), Command: "FLUSHALL", Lineage: low.Lineage, Shard: low.Shard}},
		decoded[map[string][]backup.Flush](t, r.inspect(exitOK, "flushes --json --since 1700000000").out)["flushes"])

	other := newBranch(t, r.archive, "0-16383")
	other.Lineage = strings.Repeat("b", len(other.Lineage))
	other.base()
	other.segment("Put a other")
	require.Contains(t, r.restore(exitProblems, "--replace").err, "--lineage")
	r.restore(exitOK, "--replace --rename-command SET=PUT --lineage "+other.Lineage)
	require.Equal(t, "other", r.do("GET a").Str)

	for _, options := range []string{"--at 2026-01-01T10:00:00", "--db -1", "--max-memory 1mb", "--shared --no-shared", "--shared --db 0",
		"--identity " + r.archive, "--s3-region x", "--at latest --from " + t.TempDir()} {
		r.restore(exitUsage, options)
	}
	for _, action := range []string{"show", "list --since now", "verify --slots 1", "list --insecure"} {
		r.inspect(exitUsage, action)
	}
}

func TestArchiveSelection(t *testing.T) {
	testrun.Tier2(t)
	r := newRestoreTarget(t)
	w := newBranch(t, r.archive, "0-16383")
	w.PinnedFrom = 1
	w.base("a=old", "b=old")
	w.segment("SELECT 1; SET b old; RENAME b a")
	for options, want := range map[string]string{
		"":                        "old,old, old",
		"--db 1":                  "new,new,new old",
		"--match [bx] --match c*": "new,old, new",
		"--slots 15495":           "old,new,new old", // The source had database 1 in another slot.
		"--slots 15495 --db 1":    "new,new,new old",
		"--slots 0-8000 --db 0":   "new,old, new",
	} {
		r.do("MSET a new b new c new; SELECT 1; SET a new")
		r.restore(exitOK, "--replace --delete-extra "+options)
		require.Equal(t, want, r.abc()+" "+r.do("SELECT 1; GET a").Str, options)
	}

	r.do("FLUSHALL; MSET a saved b saved; SAVE; FLUSHALL")
	file := "--from " + filepath.Join(r.Dir, "dump.rdb")
	r.restore(exitUsage, file+" --delete-extra")
	r.restore(exitOK, file+" --match b --shift-ttls")
	require.Equal(t, ",saved,", r.abc())
}

// The bound applies to a process, so this test starts one.
func TestArchiveMemoryBound(t *testing.T) {
	testrun.Tier2(t)
	r := newRestoreTarget(t)
	w := newBranch(t, r.archive, "0-16383")
	w.base("a=1")
	w.segment("INCR a", "SETRANGE b 20000000 x")
	temporary := t.TempDir()
	restore := func(at string) ([]byte, error) {
		tool := exec.Command(r.Binary.Path, "cluster", "restore", r.Addr, "--yes", "--from", "file://"+r.archive, "--max-memory", "80mb", "--at", at)
		tool.Env = []string{"TMPDIR=" + temporary}
		return tool.CombinedOutput()
	}
	out, err := restore("latest")
	require.Error(t, err)
	require.Regexp(t, `(?s)slot\s+3300.*--max-memory`, string(out))
	require.Equal(t, ",,", r.abc())
	out, err = restore(archiveTime(1000))
	require.NoError(t, err, "%s", out)
	require.Equal(t, "2,,", r.abc())
	require.Empty(t, readTree(t, temporary))
}

func TestArchiveExpiration(t *testing.T) {
	testrun.Tier2(t)
	r := newRestoreTarget(t)
	w := newBranch(t, r.archive, "0-16383")
	w.base()
	const hour = 3600_000
	w.segment(fmt.Sprintf("SET a 1 PXAT %[1]d; INCR a; PERSIST a; SET b 1 PXAT %[1]d; SET c 1 PXAT %[2]d; HSET h f 1 g 1; HPEXPIREAT h %[1]d FIELDS 1 f",
		archiveEpoch+1000+hour, archiveEpoch))
	r.restore(exitOK, "")
	require.Equal(t, "2,,", r.abc())
	require.Equal(t, "0", r.do("HEXISTS h f").Str)

	before := time.Now().UnixMilli()
	r.restore(exitOK, "--replace --shift-ttls")
	require.Equal(t, "2,1,", r.abc())
	key, fields := r.do("PEXPIRETIME b").Str, r.do("HPEXPIRETIME h FIELDS 2 f g").Elems
	require.Equal(t, []string{key, "-1", "-1"}, []string{fields[0].Str, fields[1].Str, r.do("TTL a").Str})
	at, err := strconv.ParseInt(key, 10, 64)
	require.NoError(t, err)
	require.WithinRange(t, time.UnixMilli(at-hour), time.UnixMilli(before), time.Now())
}

func TestArchiveDamage(t *testing.T) {
	testrun.Tier2(t)
	r := newRestoreTarget(t)
	w := newBranch(t, r.archive, "0-16383")
	manifest, part := w.base("a=0")
	first, middle, last := w.segment("INCR a"), w.segment("INCR a"), w.segment("INCR a", "INCR a")
	_, newerPart := w.base("a=4")
	w.segment("INCR a")
	require.Contains(t, r.inspect(exitOK, "verify").out, "has 1 key")

	intact := readTree(t, r.archive)
	write := func(path, content string) error { return os.WriteFile(path, []byte(content), 0o600) }
	for kind, damage := range map[string]func(path string) error{
		"missing":   os.Remove,
		"truncated": func(path string) error { return os.Truncate(path, int64(len(intact[path])-1)) },
		"changed":   func(path string) error { return write(path, intact[path][:12]+"~"+intact[path][13:]) },
		"replaced":  func(path string) error { return write(path, intact[filepath.Join(r.archive, first)]) },
		"oversized": func(path string) error { return os.Truncate(path, 1<<28) },
	} {
		for name, nearest := range map[string]int64{manifest: 4000, part: 4000, middle: 1000, last: 2000, newerPart: 0} {
			path := filepath.Join(r.archive, name)
			require.NoError(t, damage(path))
			named := name[:len(w.StreamFrom(0))-2] // Only the beginning of a missing segment's name is known.
			if kind == "missing" && name == manifest {
				named = "" // The retention leaves the same.
			} else if name == middle || name == manifest {
				require.Contains(t, r.inspect(exitProblems, "verify").out, named, kind)
			}
			if name == newerPart {
				require.Contains(t, r.restore(exitOK, "").out, "avoids these objects: "+name, kind)
				require.Equal(t, "5", r.do("GETDEL a").Str)
			} else {
				failure := r.restore(exitProblems, "--at "+archiveTime(3000)).err
				require.Contains(t, failure, named, kind)
				require.Regexp(t, "nearest good points? (is|are) "+archiveTime(nearest), failure, "%s %s", kind, name)
				require.Equal(t, "0", r.do("DBSIZE").Str)
			}
			require.NoError(t, write(path, intact[path]))
		}
	}

	w.segment("SET b 1; LPUSH a 1")
	require.Contains(t, r.restore(exitProblems, "").err, "WRONGTYPE")
	require.Contains(t, r.inspect(exitProblems, "verify").out, "WRONGTYPE")
	require.Equal(t, "0", r.do("DBSIZE").Str)
}

func TestArchiveKeys(t *testing.T) {
	testrun.Tier2(t)
	r := newRestoreTarget(t)
	w := newBranch(t, r.archive, "0-16383")
	rotate := func() (option string) {
		file := filepath.Join(t.TempDir(), "key")
		recipient, err := age.ParseHybridRecipient(r.expect(exitOK, "archive keygen "+file).out)
		require.NoError(t, err)
		r.expect(exitProblems, "archive keygen "+file)
		info, err := os.Stat(file)
		require.NoError(t, err)
		require.EqualValues(t, 0o600, info.Mode().Perm())
		w.recipients = []age.Recipient{recipient}
		return " --identity " + file
	}
	older := rotate()
	w.base("a=0")
	w.segment("INCR a")
	newer := rotate()
	segment := w.segment("INCR a")

	require.Contains(t, r.restore(exitProblems, "").err, "is encrypted. Specify its private key")
	require.Regexp(t, segment+".*another key.*without that key is "+archiveTime(1000), r.restore(exitProblems, older).err)
	require.Contains(t, r.restore(exitProblems, newer).err, "No good point")
	require.Contains(t, r.inspect(exitOK, "verify").out, "was not replayed")
	r.inspect(exitProblems, "verify"+older)
	r.restore(exitOK, older+newer)
	require.Equal(t, "2,,", r.abc())

	require.NoError(t, os.Truncate(filepath.Join(r.archive, segment), 0))
	require.Contains(t, r.inspect(exitProblems, "verify").out, segment)
}

func TestArchiveSharedState(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	g := threeVoters(t, busSecret...)
	r := &restoreTarget{g.nodes[0], t, t.TempDir()}
	w := newBranch(t, r.archive, "0-16383")
	state := w.share("slowlog-max-len=7", "archive-retention=3d")
	w.base("a=1")
	w.segment("SET b 1")
	r.restore(exitOK, "")
	awaitReply(t, g.nodes, "CLUSTER CONFIG GET *", "slowlog-max-len", "7")

	w.share("slowlog-max-len=8")
	require.False(t, decoded[backup.RestoreResult](t, r.restore(exitOK, "--replace --json").out).SharedRestored)
	r.restore(exitOK, "--replace --shared")
	awaitReply(t, g.nodes, "CLUSTER CONFIG GET *", "slowlog-max-len", "8")

	require.NoError(t, os.Remove(filepath.Join(r.archive, state)))
	require.Regexp(t, "--no-shared.*"+state, r.restore(exitProblems, "--replace --shared").err)

	r.archive = t.TempDir() // A URL may also name a backup.
	g.must("backup $0 --to " + r.archive)
	g.must("call $0 FLUSHALL")
	r.restore(exitUsage, "--at latest")
	require.Contains(t, r.restore(exitOK, "--delete-extra").out, "2 keys restored")
	require.NoError(t, os.WriteFile(filepath.Join(r.archive, backup.IndexName), []byte(`{"files":[{"file":"../a.rdb"}]}`), 0o600))
	require.Contains(t, r.restore(exitProblems, "").err, "invalid file name")
}

// onceStore fails the test if an object is downloaded twice.
type onceStore struct {
	store.Streaming
	t    *testing.T
	seen sync.Map
}

func (s *onceStore) Get(ctx context.Context, name string, limit int64) ([]byte, error) {
	if _, again := s.seen.Swap(name, true); again {
		s.t.Errorf("%s was downloaded twice", name)
	}
	return s.Streaming.Get(ctx, name, limit)
}

// interruptingLoader interrupts the restore after its replay.
type interruptingLoader struct {
	replay.Loader
	interrupt func()
	dir       *scratch.FS
}

func (l *interruptingLoader) Replay(ctx context.Context, job backup.ReplayJob) ([]string, error) {
	defer l.interrupt()
	l.dir = job.Dir
	return l.Loader.Replay(ctx, job)
}

func TestArchiveIsAwaitedAndInterrupted(t *testing.T) {
	r := newRestoreTarget(t)
	w := newBranch(t, r.archive, "0-16383")
	w.time = time.Now().Add(10 * time.Second).UnixMilli()
	w.base("a=1")
	w.segment("INCR a")
	files, err := store.OpenStreaming(store.Location{URL: "file://" + r.archive})
	require.NoError(t, err)
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	access := &topology.Access{Ctx: ctx, Note: func(text string, _ ...any) {
		if strings.HasPrefix(text, "Waiting") {
			w.segment("INCR a", "INCR a")
		}
	}}
	loader := &interruptingLoader{interrupt: interrupt}
	silent := func(string) (func(int64, int64), func()) { return func(int64, int64) {}, func() {} }
	_, err = backup.Restore(access, backup.RestoreOptions{
		Archive: &backup.Archive{Store: &onceStore{Streaming: files, t: t}, Step: silent}, At: time.UnixMilli(w.time + 1000), Loader: loader,
		NewView: func() (*topology.View, error) {
			v, _, err := access.LookSide(r.Addr, access.Who)
			return v, err
		},
	})
	require.ErrorContains(t, err, "interrupted")
	_, err = loader.dir.Unnamed().Write([]byte("x"))
	require.ErrorIs(t, err, os.ErrClosed)
	require.Equal(t, ",,", r.abc())
}
