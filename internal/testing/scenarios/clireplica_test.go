//go:build oracle

package scenarios

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// TestRedisCliAsReplica lets redis-cli take backups over the wire and listen to the stream.
func TestRedisCliAsReplica(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		primary := start(t, bin)
		fill(t, primary, mixed{keys: 2000, databases: 3})
		for _, tool := range testserver.Tools("redis-cli") {
			want := primary.digest()
			for _, diskless := range []string{"yes", "no"} {
				primary.do("CONFIG", "SET", "repl-diskless-sync", diskless)
				require.Equal(t, want, digestOf(t, bin, backup(t, tool, primary, "--rdb")))
				// Functions alone are a file without keys.
				require.Equal(t, strings.Repeat("0", 40), digestOf(t, bin, backup(t, tool, primary, "--functions-rdb")))
			}
			streams(t, tool, primary)
		}
	})
}

// backup is the file that redis-cli writes with that option.
func backup(t *testing.T, tool string, n *node, option string) []byte {
	file := filepath.Join(t.TempDir(), "backup.rdb")
	out, err := exec.Command(tool, "-p", n.port(), option, file).CombinedOutput()
	require.NoError(t, err, string(out))
	data, err := os.ReadFile(file)
	require.NoError(t, err)
	return data
}

// streams reads what redis-cli --replica prints of the stream.
func streams(t *testing.T, tool string, n *node) {
	cmd := exec.Command(tool, "-p", n.port(), "--replica")
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	defer func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait() // it was killed
	}()
	n.until("online replica", func() bool { return strings.Contains(n.info("slave0"), "state=online") })
	n.do("SET", "streamed", "value")
	lines := bufio.NewScanner(out)
	for lines.Scan() {
		if strings.Contains(lines.Text(), `"SET","streamed","value"`) {
			return
		}
	}
	t.Fatalf("%s --replica ended without the write", tool)
}
