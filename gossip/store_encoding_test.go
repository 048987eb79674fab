package gossip

import (
	"os"
	"path/filepath"
	"testing"

	"clusternode/cluster"
	"clusternode/internal/vfs"

	"github.com/stretchr/testify/require"
)

func TestStoreReadsEditedEncodings(t *testing.T) {
	text := cluster.New(cluster.Config{}, nil, 0, 1).Ready().Save.Text
	want, err := cluster.ParseConf(text)
	require.NoError(t, err)
	var utf16 []byte
	for _, c := range text {
		utf16 = append(utf16, c, 0)
	}
	open := func(content string) (*cluster.Saved, error) {
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(dir, "nodes.conf"), []byte(content), 0o600))
		s, saved, err := openStore(vfs.OS, dir, "nodes.conf")
		if err == nil {
			s.close()
		}
		return saved, err
	}
	for _, content := range []string{"\ufeff" + string(text), "\xff\xfe" + string(utf16)} {
		saved, err := open(content)
		require.NoError(t, err)
		require.Equal(t, want, saved)
	}
	_, err = open(string(utf16))
	require.ErrorContains(t, err, "UTF-16")
}
