package setup

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// withMountPoints returns options for three nodes whose folders exist and are empty.
func withMountPoints(t *testing.T) Options {
	o := Options{Dir: t.TempDir()}
	for port := 1; port <= 3; port++ {
		n := Node{Host: "127.0.0.1", Port: port}
		o.Nodes = append(o.Nodes, n)
		require.NoError(t, os.MkdirAll(filepath.Join(o.Dir, n.Name()), 0o755))
	}
	return o
}

func TestWriteFillsEmptyFolders(t *testing.T) {
	o := withMountPoints(t)
	folder := filepath.Join(o.Dir, o.Nodes[0].Name())
	require.NoError(t, os.Mkdir(filepath.Join(folder, "lost+found"), 0o700))
	before, err := os.Stat(folder)
	require.NoError(t, err)
	r, err := Write(t.Context(), o)
	require.NoError(t, err)
	after, err := os.Stat(folder)
	require.NoError(t, err)
	require.True(t, os.SameFile(before, after))
	require.EqualValues(t, 0o700, after.Mode().Perm())
	require.FileExists(t, r.Conf(o.Nodes[0]))
	require.DirExists(t, filepath.Join(folder, dataDir))

	lost := o.Nodes[1]
	require.NoError(t, os.RemoveAll(r.Folder(lost)))
	require.NoError(t, os.Mkdir(r.Folder(lost), 0o755))
	require.NoError(t, os.WriteFile(r.Profile(), []byte("password p\n"), private)) // It names no node to ask for the secrets.
	r, err = Write(t.Context(), o)
	require.NoError(t, err)
	require.Equal(t, []Node{lost}, r.Written)
	conf, err := os.ReadFile(r.Conf(lost))
	require.NoError(t, err)
	require.Contains(t, string(conf), "\ncluster-autopilot join\n")
}

func TestFailedWriteLeavesFoldersAsTheyWere(t *testing.T) {
	o := withMountPoints(t)
	data := filepath.Join(o.Dir, o.Nodes[2].Name(), "dump.rdb")
	require.NoError(t, os.WriteFile(data, nil, private))
	_, err := Write(t.Context(), o)
	require.Error(t, err)
	require.FileExists(t, data)
	require.True(t, isEmptyDir(filepath.Join(o.Dir, o.Nodes[0].Name())))
}

func TestRootGivesFilesToTheDirectorysOwner(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can change a file's owner")
	}
	const user = 65532
	o := withMountPoints(t)
	require.NoError(t, os.Remove(filepath.Join(o.Dir, o.Nodes[0].Name())))
	require.NoError(t, os.Chown(o.Dir, user, 0))
	_, err := Write(t.Context(), o)
	require.NoError(t, err)
	require.NoError(t, filepath.WalkDir(o.Dir, func(path string, _ fs.DirEntry, err error) error {
		require.NoError(t, err)
		info, err := os.Lstat(path)
		require.NoError(t, err)
		require.EqualValues(t, user, info.Sys().(*syscall.Stat_t).Uid, path)
		return nil
	}))
}
