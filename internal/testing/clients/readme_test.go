//go:build clients

package clients

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/manual"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// TestReadmeClients runs the README's client examples on the cluster of its quick start, moved to free ports.
func TestReadmeClients(t *testing.T) {
	t.Parallel()
	line, _, _ := strings.Cut(manual.Block(t, "README.md#Quick start", 0), "#")
	command, found := strings.CutPrefix(line, "go run ./cmd/clusternode ")
	require.True(t, found, "the quick start must begin with go run: %s", line)
	port, err := testserver.FreePorts(6)
	require.NoError(t, err)
	args := append(strings.Fields(command), "--port", strconv.Itoa(port), "--dir", t.TempDir())
	output := daemon(t, ours(t).Path, args...)
	poll.Contains(t, "Ctrl-C stops", output, "local to start")
	client := connect(t, "127.0.0.1:"+strconv.Itoa(port))

	// example returns a block, and deletes the key that the previous example has written.
	example := func(t *testing.T, number int) string {
		require.NoError(t, client.Del(t.Context(), "greeting").Err())
		code := manual.Block(t, "README.md#Connect a client", number)
		require.Contains(t, code, "7001")
		return strings.ReplaceAll(code, "7001", strconv.Itoa(port+1))
	}
	t.Run("redis-cli", func(t *testing.T) {
		path := "PATH=" + filepath.Dir(tools(t, "redis-cli")[0]) + ":" + os.Getenv("PATH")
		out, err := run(t, []string{path}, "bash", "--norc", "-ec", example(t, 0))
		require.NoError(t, err, out)
		require.Equal(t, "OK\nhello\n", out)
	})
	t.Run("redis-py", func(t *testing.T) {
		require.Equal(t, "b'hello'\n", must(t, python(t), "-c", example(t, 1)))
	})
	t.Run("Jedis", func(t *testing.T) {
		source := "import redis.clients.jedis.*;\n" +
			"class Readme { public static void main(String[] args) {\n" + example(t, 2) + "} }\n"
		file := filepath.Join(t.TempDir(), "Readme.java")
		require.NoError(t, os.WriteFile(file, []byte(source), 0o600))
		require.Equal(t, "hello", lastLine(must(t, "java", "-cp", jedis(t), file))) // SLF4J prints warnings first.
	})
}
