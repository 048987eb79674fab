package aside

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/datasafety/damage"
	"clusternode/internal/vfs"
)

const manifest = "appendonlydir/appendonly.aof.manifest"

var (
	dataFiles = []string{"dump.rdb", "appendonlydir/appendonly.aof.1.base.rdb",
		"appendonlydir/appendonly.aof.1.incr.aof", manifest}
	stateFiles = []string{"nodes.conf.settings", "nodes.conf", "nodes.conf.journal", "nodes.conf.raft",
		"nodes.conf.shared"}
	otherFiles = []string{"nodes.conf.lock", "users.acl", "appendonlydir/appendonly.aof.2.1.incr.aof"}

	errDamage = errors.New("checksum mismatch")
	start     = time.Date(2027, 1, 4, 0, 0, 0, 0, time.UTC)
)

func newDir(t *testing.T, files func(path string) vfs.FS) *Dir {
	cfg, path := config.New(), t.TempDir()
	_, err := cfg.Load([]string{"--dir", path}, nil)
	require.NoError(t, err)
	d := In(files(path), cfg)
	require.NoError(t, d.mkdir(filepath.Join(path, "appendonlydir")))
	fill(t, d)
	return d
}

func fill(t *testing.T, d *Dir) {
	for _, name := range slices.Concat(dataFiles, stateFiles, otherFiles) {
		path := filepath.Join(d.path, name)
		require.NoError(t, vfs.Replace(d.fs, filepath.Dir(path), path+".tmp", path, []byte(name)))
	}
}

func present(d *Dir, dir string, names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !d.exists(filepath.Join(dir, name)) })
}

func onDisk(string) vfs.FS { return vfs.OS }

func TestMoveKeepsWhatIsNotLost(t *testing.T) {
	for kind, stays := range map[damage.Kind][]string{damage.Data: stateFiles, damage.Settings: stateFiles[1:],
		damage.Votes: nil} {
		d := newDir(t, func(path string) vfs.FS { return vfs.NewDisk(path) })
		set, err := d.Move(kind.Mark(errDamage), start)
		require.NoError(t, err)
		require.Equal(t, slices.Concat(stays, otherFiles),
			present(d, d.path, slices.Concat(dataFiles, stateFiles, otherFiles)))
		require.Equal(t, dataFiles, present(d, set, dataFiles))
	}
}

func TestMoveTakesTheImportLog(t *testing.T) {
	d, name := newDir(t, onDisk), "dump.rdb"+ImportLogSuffix
	require.NoError(t, os.Mkdir(filepath.Join(d.path, name), 0o700))
	set, err := d.Move(damage.Data.Mark(errDamage), start)
	require.NoError(t, err)
	require.DirExists(t, filepath.Join(set, name))
}

func TestPowerFailureAfterEachStep(t *testing.T) {
	d := newDir(t, func(path string) vfs.FS { return vfs.NewDisk(path) })
	disk, cause, order := d.fs.(*vfs.Disk), damage.Votes.Mark(errDamage), slices.Concat(dataFiles, stateFiles)
	before := len(disk.Log())
	set, err := d.Move(cause, start)
	require.NoError(t, err)
	for n := before; n <= len(disk.Log()); n++ {
		for story, left := range disk.States(n) {
			d := In(left, d.cfg)
			stayed := present(d, d.path, order)
			require.Equal(t, order[len(order)-len(stayed):], stayed, "the order of the files: %s", story)
			require.Subset(t, slices.Concat(stayed, present(d, set, order)), order, "no file is lost: %s", story)
			if len(stayed) < len(order) {
				require.Len(t, d.List(), 1, "the node founds no cluster: %s", story)
			}
			if slices.Contains(stayed, "nodes.conf") { // the next start finds the damage again
				again, err := d.Move(cause, start.Add(time.Hour))
				require.NoError(t, err)
				require.Empty(t, present(d, d.path, order), story)
				require.Subset(t, slices.Concat(present(d, set, order), present(d, again, order)), order, story)
			}
		}
	}
}

func TestMoveContinuesInTheSameSet(t *testing.T) {
	d := newDir(t, func(path string) vfs.FS { return failingRename{vfs.NewDisk(path), "manifest", syscall.EIO} })
	_, err := d.Move(damage.Data.Mark(errDamage), start)
	require.ErrorIs(t, err, syscall.EIO)
	d.fs = failingRename{d.fs.(failingRename).FS, "manifest", syscall.EXDEV} // it is copied
	set, err := d.Move(damage.Data.Mark(errDamage), start.Add(time.Hour))
	require.NoError(t, err)
	require.Len(t, d.List(), 1)
	require.Equal(t, dataFiles, present(d, set, dataFiles))
	require.Empty(t, present(d, d.path, dataFiles))
}

// failingRename does not rename the files with an extension.
type failingRename struct {
	vfs.FS
	extension string
	err       error
}

func (f failingRename) Rename(from, to string) error {
	if filepath.Ext(from) == "."+f.extension {
		return f.err
	}
	return f.FS.Rename(from, to)
}

func TestSweepRemovesOnlyOldSetsWithoutFiles(t *testing.T) {
	d := newDir(t, onDisk)
	filled, err := d.Move(damage.Data.Mark(errDamage), start)
	require.NoError(t, err)
	_, err = d.Move(damage.Data.Mark(errDamage), start) // no file is left, and the clock stands still
	require.NoError(t, err)
	d.Sweep(start)
	require.Equal(t, 2, Recent(d.List(), start), "the record outlasts the files")

	later := start.Add(Window + time.Second)
	d.Sweep(later)
	require.Equal(t, []Set{{filled, start}}, d.List())
	require.Equal(t, dataFiles, present(d, filled, dataFiles))
	require.Zero(t, Recent(d.List(), later))
}
