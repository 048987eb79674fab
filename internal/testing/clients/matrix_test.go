//go:build clients

package clients

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"clusternode/cli"
	"clusternode/internal/testing/chaos"
	"clusternode/internal/testing/testrun"

	"github.com/stretchr/testify/require"
)

// matrix lists the clients that go through a failover and a move of slots together. Each is a program in a folder of testdata/matrix. Its
// arguments are the addresses of all nodes. It plays rounds of the same work, says "ready" after the first one and ends, after one more, when
// its standard input does. A round that meets trouble is tried again; the program fails if none succeeds within a minute.
//
// What has to be installed or built first goes to $MADE, which stays, as that takes longer than the test.
var matrix = []struct{ client, folder, prepare, run string }{
	{"go-redis", "goredis", "go build -o $MADE/goredis .", "$MADE/goredis"},
	{"rueidis", "rueidis", "go build -o $MADE/rueidis .", "$MADE/rueidis"},
	{"redis-py", "python", "", "$PYTHON sync.py"},
	{"redis-py asyncio", "python", "", "$PYTHON asyncio_.py"},
	{"Jedis", "java", "javac -cp \"$JARS\" -d $MADE/java JedisRounds.java", "java -cp \"$JARS:$MADE/java\" JedisRounds"},
	{"Lettuce", "java", "javac -cp \"$JARS\" -d $MADE/java LettuceRounds.java", "java -cp \"$JARS:$MADE/java\" LettuceRounds"},
	{"ioredis", "node", installModules, "node ioredis.js"},
	{"node-redis", "node", installModules, "node node-redis.js"},
	{"valkey-glide", "node", installModules, "node glide.js"},
	{"redis-rs", "rust", "CARGO_PROFILE_DEV_DEBUG=false cargo build --quiet --locked --target-dir $MADE/rust", "$MADE/rust/debug/redis-rs"},
}

const installModules = "cmp -s package-lock.json $MADE/package-lock.json || { cp package*.json $MADE && npm ci --silent --prefix $MADE; }"

// running is a program of the matrix.
type running struct {
	client string
	cmd    *exec.Cmd
	stdin  io.Closer
	stdout *bufio.Reader
	stderr bytes.Buffer
}

// shell is a command in the folder of a client.
func shell(folder, command string, env []string, args ...string) *exec.Cmd {
	cmd := exec.Command("sh", append([]string{"-c", command, "sh"}, args...)...)
	cmd.Dir, cmd.Env = filepath.Join("testdata", "matrix", folder), append(os.Environ(), env...)
	return cmd
}

// matrixEnv returns the environment of the programs.
func matrixEnv(t testing.TB) []string {
	cache, err := os.UserCacheDir()
	require.NoError(t, err)
	made := filepath.Join(cache, "clusternode-matrix")
	require.NoError(t, os.MkdirAll(made, 0o755))
	modules := filepath.Join(made, "node_modules")
	return []string{"MADE=" + made, "PYTHON=" + python(t), "JARS=" + jedis(t), "NODE_PATH=" + modules}
}

// prepareMatrix installs and builds the programs and returns their environment.
func prepareMatrix(t *testing.T) []string {
	env := matrixEnv(t)
	for _, m := range matrix {
		out, err := shell(m.folder, m.prepare, env).CombinedOutput()
		require.NoError(t, err, "%s: %s", m.client, out)
	}
	return env
}

// TestClientsBuild installs and builds every client and application. .ci/run runs it early, which fills the caches for the other tests.
func TestClientsBuild(t *testing.T) {
	testrun.Tier3(t)
	prepareMatrix(t)
	redisVL.prepare(t)
	for _, a := range apps {
		a.prepare(t)
	}
	for _, a := range proxyApps {
		a.prepare(t)
	}
}

// TestMatrix: every client goes on while a primary dies, while slots move in one step, and while they move back key by key.
func TestMatrix(t *testing.T) {
	testrun.Tier3(t)
	env := prepareMatrix(t)
	c := chaos.Start(t, chaos.Plan{Server: ours(t), Primaries: 3, Replicas: 1, Timeout: 2 * time.Second})
	var addrs []string
	for _, n := range c.Nodes {
		addrs = append(addrs, n.Addr)
	}
	var all []*running
	for _, m := range matrix {
		r := &running{client: m.client, cmd: shell(m.folder, "exec "+m.run+` "$@"`, env, addrs...)}
		r.cmd.Stderr = &r.stderr
		stdout, err := r.cmd.StdoutPipe()
		require.NoError(t, err)
		r.stdout = bufio.NewReader(stdout)
		r.stdin, err = r.cmd.StdinPipe()
		require.NoError(t, err)
		require.NoError(t, r.cmd.Start())
		t.Cleanup(func() { _ = r.cmd.Process.Kill() }) // it has ended if all went well
		require.Equal(t, "ready", r.says(t))           // one after the other: only the first connection is not tried again
		all = append(all, r)
	}

	old := c.Shards[0].Primary()
	old.Kill()
	c.Shards[0].AwaitFailover(old)
	old.Restart()
	c.AwaitWhole()
	from, to := c.Shards[1].Primary(), c.Shards[2].Primary()
	reshard(t, from.Addr, to.Addr)
	c.AwaitWhole()
	id := func(n *chaos.Node) string { return n.Do("CLUSTER", "MYID").Str }
	must(t, "redis-cli", "--cluster", "reshard", to.Addr, "--cluster-from", id(to), "--cluster-to", id(from), "--cluster-slots", "200", "--cluster-yes")
	c.AwaitWhole()

	for _, r := range all {
		require.NoError(t, r.stdin.Close())
	}
	for _, r := range all {
		t.Log(r.says(t))
		require.NoError(t, r.cmd.Wait(), "%s: %s", r.client, &r.stderr)
	}
}

// says is the next line that the program prints.
func (r *running) says(t *testing.T) string {
	line, err := r.stdout.ReadString('\n')
	if err != nil {
		_ = r.cmd.Wait() // all that it has said is there then
		t.Fatalf("%s: %v\n%s", r.client, err, &r.stderr)
	}
	return strings.TrimSpace(line)
}

// reshard moves slots with their keys in one step.
func reshard(t *testing.T, from, to string) {
	var out bytes.Buffer
	status := cli.Run(context.Background(), []string{"reshard", from, "--from", from, "--to", to, "--slots", "1000", "--yes"},
		cli.Streams{In: strings.NewReader(""), Out: &out, Err: &out, Getenv: func(string) string { return "" }})
	require.Zero(t, status, out.String())
}
