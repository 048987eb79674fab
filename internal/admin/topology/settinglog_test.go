package topology

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
)

func TestSettingLogDistrustsSharedDirectory(t *testing.T) {
	l := NewSettingLog(func(string) string { return t.TempDir() })
	defer l.Close()
	require.NoError(t, os.Mkdir(l.dir, 0o700))
	require.NoError(t, os.Chmod(l.dir, 0o777))
	require.ErrorContains(t, l.Record(&client.Conn{Addr: "a:1"}, "id", SettingChange{Name: "import-mode", Original: "no", Temporary: "yes"}), "run CONFIG SET import-mode no on a:1")
}
