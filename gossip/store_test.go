package gossip

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/vfs"
)

func TestStore(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	dir := t.TempDir()
	path := filepath.Join(dir, "nodes.conf")
	s, saved, err := openStore(vfs.OS, dir, "nodes.conf")
	require.NoError(t, err)
	require.Nil(t, saved, "there is no file yet")

	m := cluster.New(cluster.Config{}, nil, 0, 1)
	r := m.Ready()
	text := r.Save.Text
	require.NoError(t, s.save(text))
	got, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, text, got)
	// A crash in the middle of a save leaves a part of the next content aside.
	require.NoError(t, os.WriteFile(path+".tmp", text[:len(text)/2], 0o600))
	s.close()

	s, saved, err = openStore(vfs.OS, dir, path) // an absolute name needs no folder
	require.NoError(t, err)
	require.NotNil(t, saved)
	require.NoError(t, s.save(text))
	_, err = os.Stat(path + ".tmp")
	require.ErrorIs(t, err, os.ErrNotExist)
	_, _, err = openStore(vfs.OS, dir, "nodes.conf")
	require.ErrorContains(t, err, "already used")
	s.close()

	require.NoError(t, os.Truncate(path, 0))
	s, saved, err = openStore(vfs.OS, dir, "nodes.conf")
	require.NoError(t, err)
	require.Nil(t, saved, "an empty file is that of a new node")
	s.close()

	require.NoError(t, os.Truncate(path, maxConf+1)) // sparse
	_, _, err = openStore(vfs.OS, dir, "nodes.conf")
	require.ErrorContains(t, err, "more than 67108864 bytes")
	_, _, err = openStore(vfs.OS, filepath.Join(dir, "missing"), "nodes.conf")
	require.ErrorContains(t, err, "no such file")
}

// TestNote: what was noted is there after a kill, until a later nodes.conf or damage makes it worthless.
func TestNote(t *testing.T) {
	s, d, first, second := diskStore(t)
	require.NoError(t, s.save(first))
	require.NoError(t, s.note(second))
	require.Equal(t, string(second), s.read(t, d))
	noted, err := vfs.ReadFile(d, s.notePath(), maxConf)
	require.NoError(t, err)

	require.NoError(t, s.save(second))
	_, err = d.Size(s.notePath())
	require.ErrorIs(t, err, fs.ErrNotExist, "it has done its duty")

	write := func(text []byte) {
		f, err := d.Create(s.notePath())
		require.NoError(t, err)
		_, err = f.Write(text)
		require.NoError(t, err)
		require.NoError(t, f.Close())
	}
	write(noted)
	require.NoError(t, s.save(append(slices.Clone(first), '\n')))
	write(noted)
	require.Equal(t, string(first)+"\n", s.read(t, d), "the note is of another time")
	require.NoError(t, s.save(first))
	for _, damaged := range [][]byte{nil, noted[:20], noted[:len(noted)-1], append(slices.Clone(noted[:len(noted)-100]), make([]byte, 100)...)} {
		write(damaged)
		require.Equal(t, string(first), s.read(t, d))
	}
	write(noted)
	require.Equal(t, string(second), s.read(t, d))
}

// TestNoteAndCut: whenever the power goes, a node finds a whole content that it had.
func TestNoteAndCut(t *testing.T) {
	s, d, first, second := diskStore(t)
	require.NoError(t, s.save(first))
	saved := len(d.Log())
	require.NoError(t, s.note(second))
	require.NoError(t, s.save(second))
	require.NoError(t, s.note(first))
	for n := saved; n <= len(d.Log()); n++ {
		for story, left := range d.States(n) {
			require.Contains(t, []string{string(first), string(second)}, s.read(t, left), "after %d operations, with %s", n, story)
		}
	}
}
