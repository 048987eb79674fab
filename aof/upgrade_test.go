package aof

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/vfs"
)

// An upgrade finishes from every state that Redis or an earlier release can leave, even if the
// power fails again at any point.
func TestInterruptedUpgrade(t *testing.T) {
	data := cmd("SET", "a", "1")
	outside, inside := "/data/"+testName, filepath.Join(crashDir, testName)
	manifest, listing := ManifestName(inside), "file "+testName+" seq 1 type b\n"
	for name, files := range map[string]map[string]string{
		"directory created":      {outside: data},
		"manifest half written":  {outside: data, filepath.Join(crashDir, tempPrefix+ManifestName(testName)): "file"},
		"manifest written":       {outside: data, manifest: listing},
		"manifest without files": {outside: data, manifest: "# no files\n"},
		"moved without manifest": {inside: data},
		"moved":                  {inside: data, manifest: listing},
		"another file outside":   {inside: data, manifest: listing, outside: cmd("SET", "b", "1")},
	} {
		t.Run(name, func(t *testing.T) {
			d := vfs.NewDisk("/data")
			require.NoError(t, d.Mkdir(crashDir))
			require.NoError(t, d.SyncDir("/data"))
			for path, text := range files {
				require.NoError(t, vfs.Replace(d, filepath.Dir(path), path+".new", path, []byte(text)))
			}
			start := func(d *vfs.Disk, story string) {
				l, err := Open(d, crashDir, testName)
				require.NoError(t, err, story)
				require.EqualValues(t, len(data), l.Size(), story)
				text, err := vfs.ReadFile(d, l.Path(l.Files()[0]), 1<<20)
				require.NoError(t, err, story)
				require.Equal(t, data, string(text), story)
				require.NoError(t, l.Continue(0), story)
			}
			before := len(d.Log())
			start(d, "")
			for n := before; n <= len(d.Log()); n++ {
				for story, left := range d.States(n) {
					start(left, story)
				}
			}
		})
	}
}

func TestDirectoryNamedLikeTheFile(t *testing.T) {
	dir := filepath.Join(t.TempDir(), testName)
	require.NoError(t, vfs.OS.Mkdir(dir))
	require.Empty(t, open(t, dir).Files())
}
