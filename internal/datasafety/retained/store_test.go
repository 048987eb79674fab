package retained

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/redislog"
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

func TestOnlyAHigherRankReplacesTheSet(t *testing.T) {
	f := open(t, t.TempDir())
	f.keep("former shard", Data{})
	f.keep("failover", Data{Rank: Replaced(5000, 5000)})
	require.Equal(t, "failover", f.kept())
	f.keep("wiped", Data{Rank: Replaced(1000, 0)})

	f = open(t, f.root)
	f.keep("wiped again", Data{Rank: Replaced(3, 0)})
	f.keep("failover", Data{Rank: Replaced(5000, 4990)})
	f.keep("former shard", Data{})
	f.keep(emptyRDB(t), Data{Rank: Replaced(9000, 0)})
	f.keep("outdated", Data{Rank: Replaced(9000, 0), Save: func() error { return errors.New("no room") }})
	require.Equal(t, "wiped", f.kept())

	f.keep("outdated", Data{Rank: Replaced(9000, 0), Save: func() error { f.write("dump.rdb", "saved"); return nil }})
	require.Equal(t, "saved", f.kept())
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
		f.keep("data", Data{})
		require.Equal(t, want, open(t, f.root).kept())
	}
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

func TestCrashDuringReplacement(t *testing.T) {
	f := open(t, t.TempDir())
	f.keep("old", Data{})
	f.write("retained.new/dump.rdb", "incomplete")
	require.Equal(t, "old", open(t, f.root).kept())
	require.NoDirExists(t, f.dir()+stagingSuffix)

	f.write("dump.rdb", "new")
	dump, err := f.find(RDB)
	require.NoError(t, err)
	require.NoError(t, f.Current().stage(dump))
	require.NoError(t, os.Remove(filepath.Join(f.dir(), "dump.rdb")))
	require.Equal(t, "new", open(t, f.root).kept())
}

func TestOperatorsFilesStay(t *testing.T) {
	for _, name := range []string{"retained", "retained/mine"} {
		f := open(t, t.TempDir())
		f.write(name, "mine")
		f.keep("data", Data{})
		require.Contains(t, f.logged.String(), "Cannot retain")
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
