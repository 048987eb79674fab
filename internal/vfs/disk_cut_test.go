package vfs

import (
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

var (
	before = strings.Repeat("before ", 200) // three sectors
	after  = strings.Repeat("after ", 300)
)

// writers replace /data/conf, one in the right way, the others with a mistake.
var writers = map[string]func(d *Disk) error{
	"": func(d *Disk) error { return Replace(d, "/data", "/data/temp", "/data/conf", []byte(after)) },
	"writes in place": func(d *Disk) error {
		return errors.Join(write(d, "/data/conf", after, true), d.SyncDir("/data"))
	},
	"does not sync the file": func(d *Disk) error {
		return errors.Join(write(d, "/data/temp", after, false), d.Rename("/data/temp", "/data/conf"), d.SyncDir("/data"))
	},
	"does not sync the folder": func(d *Disk) error {
		return errors.Join(write(d, "/data/temp", after, true), d.Rename("/data/temp", "/data/conf"))
	},
	"syncs the folder too early": func(d *Disk) error {
		return errors.Join(write(d, "/data/temp", after, true), d.SyncDir("/data"), d.Rename("/data/temp", "/data/conf"))
	},
	"removes the old file first": func(d *Disk) error {
		return errors.Join(write(d, "/data/temp", after, true), d.Remove("/data/conf"), d.Rename("/data/temp", "/data/conf"), d.SyncDir("/data"))
	},
	"tries a failed sync again": func(d *Disk) error {
		f, err := d.Create("/data/temp")
		d.Fail("sync", syscall.EIO, 1)
		_, werr := f.Write([]byte(after))
		if f.Sync() == nil {
			return errors.New("the sync did not fail")
		}
		return errors.Join(err, werr, f.Sync(), d.Rename("/data/temp", "/data/conf"), d.SyncDir("/data"))
	},
}

// judge looks at what a loss of power after the first n operations may leave: the
// old file or the new one, and the new one when the writer is done.
func judge(t *testing.T, d *Disk, n int, done bool, story string, left *Disk) error {
	switch got := text(t, left, "/data/conf"); {
	case got == before && !done, got == after:
		return nil
	default:
		return fmt.Errorf("after %d operations, with %s: %.20q, %d bytes", n, story, got, len(got))
	}
}

// TestMistakesAreFound: every writer but the right one loses something, and both
// ways to look find it.
func TestMistakesAreFound(t *testing.T) {
	testrun.Tier2(t)
	for mistake, writer := range writers {
		t.Run(mistake, func(t *testing.T) {
			d := NewDisk("/data")
			require.NoError(t, write(d, "/data/conf", before, true))
			require.NoError(t, d.SyncDir("/data"))
			first := len(d.Log())
			require.NoError(t, writer(d))
			last := len(d.Log())
			var all, some []error
			for n := first; n <= last; n++ {
				for story, left := range d.States(n) {
					all = append(all, judge(t, d, n, n == last, story, left))
				}
				for seed := range uint64(200) {
					story, left := d.Cut(n, seed)
					some = append(some, judge(t, d, n, n == last, story, left))
				}
			}
			if mistake == "" {
				require.NoError(t, errors.Join(all...))
				require.NoError(t, errors.Join(some...))
				return
			}
			require.Error(t, errors.Join(all...))
			require.Error(t, errors.Join(some...))
		})
	}
}

// stories are the states after all operations, each with the files that are left.
func stories(t *testing.T, d *Disk, names ...string) map[string]string {
	all := map[string]string{}
	for story, left := range d.States(len(d.Log())) {
		var files []string
		for _, name := range names {
			files = append(files, text(t, left, name))
		}
		all[story] = strings.Join(files, "|")
	}
	return all
}

// TestStates: what may become of each kind of operation.
func TestStates(t *testing.T) {
	d := NewDisk("/data")
	require.Equal(t, map[string]string{"everything was kept": ""}, stories(t, d, "/data/a"))
	require.NoError(t, write(d, "/data/a", "0123456789", false))
	require.Equal(t, map[string]string{
		"everything was kept":             "0123456789",
		"a after 0 of 10 unsynced bytes":  "",
		"a after 5 of 10 unsynced bytes":  "01234",
		"a without what was written at 0": strings.Repeat("\x00", 10),
		"no create a":                     "",
	}, stories(t, d, "/data/a"))
	require.NoError(t, write(d, "/data/a", "0123456789", true))
	require.NoError(t, d.SyncDir("/data"))
	require.Equal(t, map[string]string{"everything was kept": "0123456789"}, stories(t, d, "/data/a"))

	// The names of a folder are its own affair, and the folder has a name, too.
	require.NoError(t, d.Mkdir("/data/dir"))
	require.NoError(t, d.Rename("/data/a", "/data/dir/a"))
	require.NoError(t, d.SyncDir("/data/dir"))
	require.Equal(t, map[string]string{"everything was kept": "|0123456789", "no mkdir dir": "|"}, stories(t, d, "/data/a", "/data/dir/a"))
	require.NoError(t, d.SyncDir("/data"))
	require.NoError(t, d.Remove("/data/dir/a"))
	require.Equal(t, map[string]string{"everything was kept": "", "no remove dir/a": "0123456789"}, stories(t, d, "/data/dir/a"))
}

// TestStateIsADisk: what is left can be used, and cut again.
func TestStateIsADisk(t *testing.T) {
	d := NewDisk("/data")
	require.NoError(t, d.Mkdir("/data/dir"))
	require.NoError(t, write(d, "/data/dir/a", "0123456789", false))
	_, left := d.Cut(0, 1)
	require.Empty(t, text(t, left, "/data/dir/a"))
	for story, left := range d.States(len(d.Log())) {
		if story != "everything was kept" {
			continue
		}
		require.Empty(t, left.Log())
		f, err := left.Append("/data/dir/a")
		require.NoError(t, err)
		_, err = f.Write([]byte("more"))
		require.NoError(t, err)
		require.NoError(t, f.Sync())
		require.Equal(t, map[string]string{"everything was kept": "0123456789more"}, stories(t, left, "/data/dir/a"))
		require.Equal(t, "0123456789", text(t, d, "/data/dir/a"), "it is another disk")
		return
	}
	t.Fatal("no state with everything")
}

// TestFailedSync: what the system gave up is lost for good, until somebody writes it
// again; what comes later is not.
func TestFailedSync(t *testing.T) {
	d := NewDisk("/data")
	f, err := d.Create("/data/a")
	require.NoError(t, err)
	require.NoError(t, d.SyncDir("/data"))
	put := func(letter string) {
		_, err := f.Write([]byte(strings.Repeat(letter, 2*sector)))
		require.NoError(t, err)
	}
	put("a")
	require.NoError(t, f.Sync())
	put("b")
	d.Fail("sync", syscall.EIO, 1)
	require.ErrorIs(t, f.Sync(), syscall.EIO)
	require.NoError(t, f.Sync(), "it does not tell twice")
	put("c")
	require.NoError(t, f.Sync())
	got := map[string]bool{}
	for _, left := range stories(t, d, "/data/a") {
		var letters []byte
		for i := 0; i < len(left); i += sector {
			require.Equal(t, strings.Repeat(left[i:i+1], sector), left[i:i+sector])
			letters = append(letters, left[i])
		}
		got[strings.ReplaceAll(string(letters), "\x00", "-")] = true
	}
	require.Equal(t, map[string]bool{"aabbcc": true, "aa--cc": true, "aab-cc": true, "aa-bcc": true}, got)

	// Who writes into the same sector brings it there whole.
	d = NewDisk("/data")
	f, err = d.Create("/data/a")
	require.NoError(t, err)
	require.NoError(t, d.SyncDir("/data"))
	_, err = f.Write([]byte("lost?"))
	require.NoError(t, err)
	d.Fail("sync", syscall.EIO, 1)
	require.ErrorIs(t, f.Sync(), syscall.EIO)
	_, err = f.Write([]byte(" no"))
	require.NoError(t, err)
	require.NoError(t, f.Sync())
	require.Equal(t, map[string]string{"everything was kept": "lost? no"}, stories(t, d, "/data/a"))
}
