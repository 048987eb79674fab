package retained

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/datasafety/cachefiles"
	"clusternode/internal/datasafety/lineage"
	"clusternode/internal/redislog"
	"clusternode/internal/vfs"
	"clusternode/rdb"
)

type fixture struct {
	*Store
	t      *testing.T
	root   string
	logged bytes.Buffer
}

func open(t *testing.T, root string, directives ...string) *fixture {
	f, cfg := &fixture{t: t, root: root}, config.New()
	_, err := cfg.Load(append([]string{"--dir", root}, directives...), nil)
	require.NoError(t, err)
	f.Store = Open(cfg, redislog.New(redislog.Options{Out: &f.logged}))
	return f
}

func (f *fixture) write(name, text string) {
	path := filepath.Join(f.root, name)
	require.NoError(f.t, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(f.t, writeFile(path, []byte(text)))
}

// keep offers an RDB file. One that cannot be parsed counts as data.
func (f *fixture) keep(text string, d Data) {
	f.write("dump.rdb", text)
	f.Keep(d)
}

func (f *fixture) kept() string {
	text, _ := os.ReadFile(filepath.Join(f.dir(), "dump.rdb")) // "" if there is none
	return string(text)
}

func emptyRDB(t *testing.T) string {
	var b bytes.Buffer
	w := rdb.NewFileWriter(&b, rdb.FileOptions{Checksum: true})
	require.NoError(t, errors.Join(w.Header(nil), w.Close()))
	return b.String()
}

// all returns the RDB files of the sets, the oldest first.
func (f *fixture) all() (texts []string) {
	for _, set := range f.Sets() {
		text, err := os.ReadFile(filepath.Join(set.Dir, "dump.rdb"))
		require.NoError(f.t, err)
		texts = append(texts, string(text))
	}
	return texts
}

func (f *fixture) snapshot(text string, rank Rank) error {
	_, err := f.Write(Data{Rank: rank}, func(w io.Writer) error {
		_, err := io.WriteString(w, text)
		return err
	})
	return err
}

func TestNoSetDisplacesAnEarlierLastCopy(t *testing.T) {
	f := open(t, t.TempDir())
	f.keep("former shard", Data{})
	f.keep("small", Data{Rank: Replaced(3, 0)})
	f.Keep(Data{}) // the same file
	f.keep(emptyRDB(t), Data{Rank: Replaced(9000, 0)})
	require.NoError(t, f.snapshot("large", Replaced(9000, 0)))

	f = open(t, f.root)
	require.Equal(t, []string{"former shard", "small", "large"}, f.all())
	require.Equal(t, f.dir()+".3", f.Current().Dir)
	f.space = func(string) (free, total int64) { return 0, 1000 }
	f.sweep()
	f.sweep()
	require.Equal(t, []string{"small"}, f.all())
}

func TestFailoversAddFewSets(t *testing.T) {
	f := open(t, t.TempDir())
	for range maxRoutineSets {
		require.NoError(t, f.snapshot("failover", Replaced(5, 5)))
	}
	require.ErrorContains(t, f.snapshot("failover", Replaced(5, 5)), "retained already")
	require.NoError(t, f.snapshot("wiped", Replaced(5, 0)))
}

func TestOptionalSetsLeaveRoomForOthers(t *testing.T) {
	for name, free := range map[string]int64{"by number": 1 << 20, "by size": 1000} {
		t.Run(name, func(t *testing.T) {
			f := open(t, t.TempDir())
			f.space = func(string) (int64, int64) { return free - f.Size(), free }
			data := strings.Repeat("x", 100)
			for range 2 * maxRoutineSets {
				_, _ = f.Write(Data{Rank: Replaced(0, 0), Optional: true}, func(w io.Writer) error {
					_, err := io.WriteString(w, data)
					return err
				})
			}
			optional := len(f.Sets())
			require.Positive(t, optional)
			require.NoError(t, f.snapshot(data, Replaced(5, 5)))
			f.sweep()
			require.Len(t, f.Sets(), optional+1)
			require.NotContains(t, f.logged.String(), "Deleted")
		})
	}
}

func TestNewSetsLeaveSpace(t *testing.T) {
	f := open(t, t.TempDir())
	f.space = func(string) (free, total int64) { return 200, 1000 }
	f.write("dump.rdb", strings.Repeat("x", 100))
	require.ErrorContains(t, f.snapshot(strings.Repeat("x", 51), 9), "200 bytes free")
	require.True(t, LacksRoom(f.snapshot(strings.Repeat("x", 51), 9)))
	require.NoDirExists(t, f.dir()+stagingSuffix)
	require.NoError(t, f.snapshot(strings.Repeat("x", 50), 9))
	require.Error(t, f.snapshot("x", 99))
	require.Error(t, f.Link(Data{Rank: 99}))
	require.EqualValues(t, 50, f.Size())
}

func TestAOFIsLinked(t *testing.T) {
	f := open(t, t.TempDir())
	f.write("appendonlydir/appendonly.aof.manifest", "file base seq 1 type b\nfile incr seq 1 type i\n")
	f.write("appendonlydir/base", emptyRDB(t))
	f.write("appendonlydir/incr", "#TS:1\r\n")
	f.Keep(Data{Format: AOF})
	require.Nil(t, f.Current())

	f.write("appendonlydir/incr", "#TS:1\r\n*2\r\n$4\r\nINCR\r\n$1\r\na\r\n")
	f.Keep(Data{Format: AOF})
	live, _ := os.Stat(filepath.Join(f.root, "appendonlydir/incr"))
	kept, _ := os.Stat(filepath.Join(f.dir(), "appendonlydir/incr"))
	require.True(t, os.SameFile(live, kept))

	require.NoError(t, os.Remove(filepath.Join(f.root, "appendonlydir/base")))
	f.Keep(Data{Format: AOF, Rank: 9})
	require.Contains(t, f.logged.String(), "Cannot retain")
	require.FileExists(t, filepath.Join(f.dir(), "appendonlydir/base"))
	require.NoDirExists(t, f.dir()+stagingSuffix)
}

func TestExpiryCountsAcrossRestarts(t *testing.T) {
	for age, want := range map[time.Duration]string{23 * time.Hour: "data", 25 * time.Hour: ""} {
		f := open(t, t.TempDir())
		f.now = func() time.Time { return time.Now().Add(-age) }
		f.keep("data", Data{Temporary: true})
		require.Equal(t, want, open(t, f.root).kept())
	}
}

func TestSetOfAStandaloneCacheExpires(t *testing.T) {
	f := open(t, t.TempDir(), "--maxmemory", "1gb", "--maxmemory-policy", "allkeys-lru")
	f.keep("data", Data{})
	require.Positive(t, f.Current().ExpireTime())
}

func TestLastCopyOfAStandaloneNodeNeverExpires(t *testing.T) {
	f := open(t, t.TempDir())
	f.now = func() time.Time { return time.Now().Add(-10 * lifetime) }
	f.keep("data", Data{})
	f = open(t, f.root)
	require.Equal(t, "data", f.kept())
	require.EqualValues(t, -1, f.Current().ExpireTime())
	require.Zero(t, f.Health()[0].Expires)
}

func TestShortDisk(t *testing.T) {
	f := open(t, t.TempDir())
	f.space = func(string) (free, total int64) { return 100, 1000 }
	f.keep(strings.Repeat("x", 800), Data{})
	f.sweep()
	f.write("dump.rdb", strings.Repeat("x", 50))
	f.sweep()
	require.EqualValues(t, 800, f.Current().Bytes)
	f.write("dump.rdb", strings.Repeat("x", 51))
	f.sweep()
	require.Nil(t, f.Current())
	require.NoDirExists(t, f.dir())
}

func TestCrashWhileStaging(t *testing.T) {
	f := open(t, t.TempDir())
	f.keep("old", Data{})
	f.write("retained.new/dump.rdb", "incomplete")
	require.Equal(t, "old", open(t, f.root).kept())
	require.NoDirExists(t, f.dir()+stagingSuffix)

	f.write("retained.new/dump.rdb", "new")
	require.NoError(t, f.Current().describe(f.dir()+stagingSuffix))
	require.Equal(t, []string{"old", "new"}, open(t, f.root).all())
}

func TestOperatorsFilesStay(t *testing.T) {
	for _, name := range []string{"retained", "retained/mine"} {
		f := open(t, t.TempDir())
		f.write(name, "mine")
		f.keep("data", Data{})
		require.Equal(t, []string{"data"}, f.all())
		require.FileExists(t, filepath.Join(f.root, name))
	}
}

func TestMovedSetMakesRoom(t *testing.T) {
	f := open(t, t.TempDir())
	f.keep("first", Data{Rank: 9})
	require.NoError(t, os.Rename(f.dir(), f.dir()+"-mine"))
	f.keep("second", Data{})
	require.Equal(t, "second", f.kept())
}

func TestDirectiveTurnsItOff(t *testing.T) {
	f := open(t, t.TempDir(), "--retain-replaced-files", "no")
	f.keep("data", Data{})
	require.NoDirExists(t, f.dir())
}

func TestLastCopyIsNotLinkedOnAShortDisk(t *testing.T) {
	f := open(t, t.TempDir())
	f.write("dump.rdb", strings.Repeat("x", 100))
	f.space = func(string) (free, total int64) { return 249, 1000 }
	require.ErrorContains(t, f.Link(Data{Rank: 9, MustSave: true}), "249 bytes free")
	f.space = func(string) (free, total int64) { return 250, 1000 }
	require.NoError(t, f.Link(Data{Rank: 9, MustSave: true}))
}

func TestFailoverDoesNotDisplaceTheFilesOfAnEmptyStart(t *testing.T) {
	f := open(t, t.TempDir())
	f.write("dump.rdb", "ignored")
	f.KeepUnloaded(RDB, true)
	require.NoError(t, f.snapshot("failover", Replaced(5, 5)))
	f.space = func(string) (free, total int64) { return 0, 1000 }
	f.sweep()
	require.Equal(t, []string{"ignored"}, f.all())
}

func TestForgottenFilesAreReportedAndNeverDeleted(t *testing.T) {
	f := open(t, t.TempDir())
	f.write("forgotten-1/dump.rdb", emptyRDB(t))
	f.write("forgotten-2/dump.rdb", "data")
	f.AddForgotten(filepath.Join(f.root, "forgotten-1"), lineage.Position{})
	f.AddForgotten(filepath.Join(f.root, "forgotten-2"), lineage.Position{})

	f = open(t, f.root)
	f.space = func(string) (free, total int64) { return 0, 1000 }
	f.sweep()
	require.Equal(t, []string{"data"}, f.all())
	f.now = func() time.Time { return time.Now().Add(lifetime + time.Hour) }
	f.sweep()
	require.Len(t, f.Health(), 1)

	// Release 0.5.0 has warned for a day.
	f.write("forgotten-2/retained.json", `{"reason":"r","rank":2,"bytes":4,"expires":"2020-01-01T00:00:00Z"}`)
	require.Empty(t, open(t, f.root, "--cluster-enabled", "yes").Sets())
	require.FileExists(t, filepath.Join(f.root, "forgotten-2/dump.rdb"))
}

func TestTemporaryFilesDisplaceNoSet(t *testing.T) {
	f := open(t, t.TempDir())
	f.space = func(string) (free, total int64) { return 10, 1000 }
	f.CountAsFree(func() int64 { return 500 })
	require.NoError(t, f.snapshot("data", 9))
	f.sweep()
	require.Equal(t, []string{"data"}, f.all())
}

func TestAnAOFWithOnlyPingsIsEmpty(t *testing.T) {
	const pings = "*2\r\n$4\r\nPING\r\n$4\r\nmark\r\n*1\r\n$4\r\nPING\r\n"
	f := open(t, t.TempDir())
	for rest, empty := range map[string]bool{"": true, "*2\r\n$4\r\nINCR\r\n$4\r\nPING\r\n" + pings: false, "damage": false} {
		f.write("file", strings.Repeat(pings, 5000)+rest)
		require.Equal(t, empty, emptyFile(filepath.Join(f.root, "file")), rest)
	}
}

func TestCacheFilesGiveWayToSets(t *testing.T) {
	f := open(t, t.TempDir())
	cache := cachefiles.Dir{FS: vfs.OS, Config: f.cfg}
	fill := func() { f.write(cache.Prefix()+"1.index", strings.Repeat("x", 490)) }
	f.space = func(string) (free, total int64) { return 500 - 490*int64(len(cache.List())), 1000 }
	require.EqualValues(t, 450, f.Spare())
	fill()
	f.sweep()
	require.Empty(t, cache.List(), "also without a set")

	_, err := f.Write(Data{Rank: 9}, func(w io.Writer) error {
		fill()
		_, err := io.WriteString(w, "data")
		return err
	})
	require.NoError(t, err)
	fill()
	f.sweep()
	require.Empty(t, cache.List())
	f.sweep()
	require.Equal(t, []string{"data"}, f.all())
}
