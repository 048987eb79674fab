//go:build docker

package containers

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/profile"
	"clusternode/internal/admin/setup"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// TestRecommendedExample follows the manual from examples/recommended to a tenant's URL, the dashboard and a renewal.
func TestRecommendedExample(t *testing.T) {
	testrun.Tier3(t)
	const name = "clusternode-recommended-test"
	compose := func(args ...string) string {
		return composeFile(t, name, "examples/recommended/docker-compose.yml", args...)
	}
	tool := func(args ...string) string {
		return compose(append([]string{"run", "--rm", "-T", "tools", "cluster"}, args...)...)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(compose("logs", "--no-color", "--tail", "40"))
		}
		compose("down", "--volumes", "--timeout", "0")
	})
	t.Setenv("NODE_MEMORY", "1g")
	buildImage(t)
	compose("up", "--detach")
	tenant, err := url.Parse(regexp.MustCompile(`rediss://\S+`).FindString(tool("tenant", "add", "app", "--timeout", "60000")))
	require.NoError(t, err)
	require.Contains(t, nodes, tenant.Hostname())
	tenant.Host = "localhost:" + tenant.Port()

	dir := t.TempDir()
	node := compose("ps", "--quiet", "node-1")
	docker(t, "cp", node+":/data/ca.crt", dir)
	docker(t, "cp", compose("ps", "--all", "--quiet", "init")+":/data/profile", dir)
	require.Error(t, exec.Command("docker", "cp", node+":/data/ca.key", dir).Run())
	require.Equal(t, "65532:65532 1", docker(t, "inspect", "--format", "{{.Config.User}} {{len .Mounts}}", node))
	access, err := profile.Read(filepath.Join(dir, "profile"))
	require.NoError(t, err)
	authority, err := os.ReadFile(access.CACert)
	require.NoError(t, err)
	secure := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "localhost"}
	require.True(t, secure.RootCAs.AppendCertsFromPEM(authority))

	options, err := redis.ParseURL(tenant.String())
	require.NoError(t, err)
	options.TLSConfig.RootCAs = secure.RootCAs
	app := redis.NewClient(options)
	defer app.Close()
	require.NoError(t, app.Set(t.Context(), "greeting", "hello", 0).Err())

	admin := redis.NewClient(&redis.Options{Addr: tenant.Host, Password: access.Password, TLSConfig: secure})
	defer admin.Close()
	require.Contains(t, admin.Info(t.Context(), "server").Val(), "redis_version:8.8.0")
	dashboardShowsCluster(t, secure, access.Password)

	// The node follows its container's limit, and has rewritten its file.
	const maxmemory = "643825664" // 60% of 1 GiB, in whole MiB
	require.Equal(t, len(nodes), strings.Count(tool("call", "node-1:6379", "CONFIG", "GET", "maxmemory"), maxmemory))
	poll.Passes(t, func(attempt *poll.Attempt) {
		docker(t, "cp", node+":/data/clusternode.conf", dir)
		conf, err := os.ReadFile(filepath.Join(dir, "clusternode.conf"))
		require.NoError(attempt, err)
		require.Contains(attempt, string(conf), "\ncluster-autopilot join\n")
		for _, p := range setup.Recommended() {
			require.Contains(attempt, string(conf), "\n"+p.Name+" "+p.Value+"\n")
		}
	})

	compose("run", "--rm", "-T", "init", "--renew", "--san", "db.example.com")
	poll.Passes(t, func(t *poll.Attempt) {
		conn, err := tls.Dial("tcp", tenant.Host, &tls.Config{RootCAs: secure.RootCAs, ServerName: "db.example.com"})
		require.NoError(t, err)
		conn.Close()
	})

	keepsGreeting := func(attempt *poll.Attempt) {
		greeting, err := app.Get(t.Context(), "greeting").Result()
		require.NoError(attempt, err)
		require.Equal(attempt, "hello", greeting)
	}
	compose("down", "--timeout", "0")
	compose("up", "--detach")
	poll.Passes(t, keepsGreeting)
	tool("scale")

	compose("rm", "--stop", "--force", "node-1", "init") // Docker keeps a volume that a container mounts.
	docker(t, "volume", "rm", name+"_node-1")
	compose("up", "--detach")
	poll.Passes(t, keepsGreeting)
}

func dashboardShowsCluster(t *testing.T, secure *tls.Config, password string) {
	client := http.Client{Timeout: patience, Transport: &http.Transport{TLSClientConfig: secure, DisableKeepAlives: true}}
	request, err := http.NewRequest(http.MethodGet, "https://localhost:9379/api/v1/state", nil)
	require.NoError(t, err)
	request.SetBasicAuth("default", password)
	poll.Passes(t, func(t *poll.Attempt) {
		reply, err := client.Do(request)
		require.NoError(t, err)
		defer reply.Body.Close()
		body, err := io.ReadAll(reply.Body)
		require.NoError(t, err)
		require.Equal(t, len(nodes), strings.Count(string(body), `"metrics":`), "%s", body)
	})
}
