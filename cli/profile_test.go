package cli

import (
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// forwardPort passes connections on to a server, as a load balancer does. observe is called before each request is passed on.
func forwardPort(t *testing.T, to string, observe func(request string)) (addr string) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { listener.Close() })
	serve := func(in net.Conn) {
		defer in.Close()
		out, err := net.Dial("tcp", to)
		if err != nil {
			return
		}
		defer out.Close()
		go io.Copy(in, out)
		for buffer := make([]byte, 64<<10); ; {
			n, err := in.Read(buffer)
			if err != nil {
				return
			}
			if observe != nil {
				observe(string(buffer[:n]))
			}
			out.Write(buffer[:n])
		}
	}
	go func() {
		for {
			in, err := listener.Accept()
			if err != nil {
				return
			}
			go serve(in)
		}
	}()
	return listener.Addr().String()
}

// withProfile runs a command line that has to succeed.
func withProfile(t *testing.T, path, line string, env ...string) ran {
	t.Helper()
	got := runWith(t, "", append(env, profileVariable+"="+path), strings.Fields(line)...)
	require.Zero(t, got.status, "%s: %v", line, got)
	require.NotContains(t, got.out+got.err, "hunter", line)
	return got
}

func TestProfileFindsAMember(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	g := startRotating(t, oldSecrets, "")
	fresh := testserver.StartNodes(t, ourBinary(t), 1, "--requirepass", oldValue)[0]
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer silent.Close()
	stopped, err := testserver.FreePort()
	require.NoError(t, err)
	path := writeProfile(t, fmt.Sprintf("nodes 127.0.0.1:%d %s %s %s\npassword %s\n", stopped, silent.Addr(), fresh.Addr, g.nodes[0].Addr, oldValue))

	require.Equal(t, 2, strings.Count(withProfile(t, path, "call PING").out, "PONG"))
	require.Equal(t, 1, strings.Count(withProfile(t, path, "call --one-node "+g.nodes[1].Addr+" PING").out, "PONG"))
	require.Contains(t, withProfile(t, path, "failover").out, g.nodes[1].Addr+" is now the primary")

	got := run(t, "check", "--profile", writeProfile(t, fmt.Sprintf("nodes %d", stopped)))
	require.Equal(t, exitProblems, got.status)
	require.Contains(t, got.err, "no node of the profile answers")
}

func TestRotatePasswordUpdatesOnlyItsClustersProfile(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	g, other := startRotating(t, oldSecrets, ""), startRotating(t, oldSecrets, "")
	text := "# prod\nnodes " + g.nodes[0].Addr + "\npassword " + oldValue + "\n"
	path := writeProfile(t, text)
	rotate := func(addr string) string {
		withProfile(t, path, "rotate-password "+addr, "CLUSTERNODE_NEW_PASSWORD="+newValue)
		withProfile(t, path, "rotate-password --finish --yes "+addr, "CLUSTERNODE_NEW_PASSWORD="+newValue)
		content, err := os.ReadFile(path)
		require.NoError(t, err)
		return string(content)
	}
	require.Equal(t, text, rotate(other.nodes[0].Addr+" -a "+oldValue))
	require.Contains(t, rotate(g.nodes[1].Addr), "# prod\n")
	require.Equal(t, []string{newValue}, g.passwords(0))
	require.Empty(t, withProfile(t, path, "info").err)
}

func TestNewFileWarnsOfInvisibleCharacters(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	g := startRotating(t, oldSecrets, "")
	file := filepath.Join(t.TempDir(), "new")
	require.NoError(t, os.WriteFile(file, []byte("hunter-new \r\n"), 0o600))
	path := writeProfile(t, "nodes "+g.nodes[0].Addr+"\npassword "+oldValue)
	got := withProfile(t, path, "rotate-password --new-file "+file)
	require.Contains(t, got.err, "The new password ends with a space")
	c := g.login(0, "hunter-new ")
	require.NotNil(t, c)
	c.Close()
}

func TestImportKeepsTheProfilesPasswordFromTheSource(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	g := startRotating(t, oldSecrets+"cluster-databases 2\n", "")
	path := writeProfile(t, "nodes "+g.nodes[0].Addr+"\npassword "+oldValue)
	source := startWithDebug(t, ourBinary(t), "")
	doAll(t, source, "DEBUG POPULATE 300; SET ttl v EX 1000; SELECT 1; HSET hash f v")
	var mu sync.Mutex
	var requests strings.Builder
	addr := forwardPort(t, source.Addr, func(request string) {
		mu.Lock()
		defer mu.Unlock()
		requests.WriteString(request)
	})

	withProfile(t, path, "import --copy --yes --from "+addr)
	withProfile(t, path, "compare --ttl-tolerance 1m "+addr)
	doAll(t, source, "SET ttl other")
	conflict := run(t, "import", "--profile", path, "--yes", "--from", addr)
	require.Contains(t, conflict.err, "--replace overwrites it")
	require.Equal(t, "other", doAll(t, source, "GET ttl").Str)
	withProfile(t, path, "import --replace --yes --from "+addr)
	succeed(t, "import", g.nodes[0].Addr, "-a", oldValue, "--replace", "--yes", "--from", addr)
	require.Contains(t, withProfile(t, path, "call --only-primaries GET ttl").out, "other")

	mu.Lock()
	defer mu.Unlock()
	require.NotContains(t, requests.String(), oldValue)
}

func TestImportMovesAllButAChangingKey(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	g := startRotating(t, oldSecrets, "")
	path := writeProfile(t, "nodes "+g.nodes[0].Addr+"\npassword "+oldValue)
	source := startWithDebug(t, ourBinary(t), "")
	doAll(t, source, "DEBUG POPULATE 20")
	withProfile(t, path, "call CONFIG SET appendonly yes")
	withProfile(t, path, "import --copy --yes --from "+source.Addr) // These keys are compared, and not sent again.
	doAll(t, source, "DEBUG POPULATE 250; SET hot 0")
	var mu sync.Mutex
	addr := forwardPort(t, source.Addr, func(request string) {
		mu.Lock()
		defer mu.Unlock()
		if strings.Contains(request, "MULTI") {
			source.Do("INCR", "hot")
		}
	})

	got := run(t, "import", "--profile", path, "--move", "--yes", "--from", addr)
	require.Equal(t, exitProblems, got.status, got)
	require.Contains(t, got.err, `"hot" in database 0`)
	require.Equal(t, "1", doAll(t, source, "DBSIZE").Str)
	require.Contains(t, withProfile(t, path, "import --move --replace --yes --from "+source.Addr).out, "1 key imported")
}

func TestCreateTakesTheNodesOfTheProfile(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	var addrs []string
	for _, n := range testserver.StartNodes(t, ourBinary(t), 3, "--requirepass", oldValue) {
		addrs = append(addrs, n.Addr)
	}
	path := writeProfile(t, "nodes "+strings.Join(addrs, " ")+"\npassword "+oldValue)
	withProfile(t, path, "create --yes")
	require.Equal(t, 3, strings.Count(withProfile(t, path, "call CLUSTER INFO").out, "cluster_size:3"))
}

func TestSubcommandsRecognizeProxyPorts(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	port, err := testserver.FreePort()
	require.NoError(t, err)
	proxy := "127.0.0.1:" + strconv.Itoa(port)
	g := (&votingNodes{t: t}).startSteady(2, busSecret...).startSteady(1, append([]string{"--proxy-port", strconv.Itoa(port)}, busSecret...)...)
	g.must("create $0 $1 $2")
	g.must("call $0 CONFIG SET masterauth hunter requirepass hunter")
	balancer := forwardPort(t, proxy, nil)
	path := writeProfile(t, "password hunter\nnodes "+g.nodes[0].Addr+" "+proxy+" "+balancer)
	dir := filepath.Join(t.TempDir(), "backup")
	withProfile(t, path, "tenant add jobs "+proxy, "CLUSTERNODE_TENANT_PASSWORD=hunter-of-the-tenant-jobs")
	same := startWithDebug(t, ourBinary(t), "")
	doAll(t, same, "SET a 1; SAVE")
	tenantURL := "redis://jobs:hunter-of-the-tenant-jobs@" + proxy
	withProfile(t, path, "restore --yes --tenant jobs --from "+filepath.Join(same.Dir, "dump.rdb")+" "+proxy)
	withProfile(t, path, "backup --to "+dir+" "+proxy)

	for _, line := range []string{"check @", "info @", "call @ PING", "autopilot status @", "voters @", "tenant list @",
		"compare --tenant jobs " + same.Addr + " @",
		"restore @ --yes --replace --tenant jobs --from " + dir} {
		words := func(addr string) string { return strings.Replace(line, "@", addr, 1) }
		withProfile(t, path, words("redis://:hunter@"+proxy))

		failed := runWith(t, "", []string{profileVariable + "=" + path}, strings.Fields(words(balancer))...)
		require.Contains(t, failed.err, "is a proxy port", line)
		require.Len(t, recommended(failed.err), 1, failed)
		advised := runWith(t, "hunter\n", []string{profileVariable + "=" + path}, strings.Fields(recommended(failed.err)[0])...)
		require.Zero(t, advised.status, "%v: %v", failed, advised)
	}

	failed := run(t, "backup", tenantURL, "--to", "/backups/jobs")
	require.Equal(t, []string{"backup --to /backups/jobs --askpass --tenant jobs HOST:PORT"}, recommended(failed.err))
	require.NotContains(t, failed.err, "hunter")
	export := filepath.Join(t.TempDir(), "export")
	withProfile(t, path, "backup --tenant jobs --to "+export+" "+proxy)
	succeed(t, "restore", tenantURL, "--yes", "--replace", "--from", filepath.Join(export, "dump.rdb"))
}
