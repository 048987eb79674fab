//go:build helm

package kubernetes

import (
	"encoding/json"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/s3server"
)

// startStore returns the endpoint of an S3 server on the bridge of the private Kubernetes.
func startStore(t *testing.T) string {
	t.Setenv("SEAWEEDFS_SERVER", filepath.Join(os.Getenv("KUBERNETES_WORK"), "weed"))
	target, err := url.Parse(s3server.Start(t).Endpoint)
	require.NoError(t, err)
	listener, err := net.Listen("tcp", "10.99.0.1:0")
	require.NoError(t, err)
	relay := &http.Server{Handler: httputil.NewSingleHostReverseProxy(target)}
	go relay.Serve(listener)
	t.Cleanup(func() { relay.Close() })
	return "http://" + listener.Addr().String()
}

func TestPodsArchive(t *testing.T) {
	const archive = "s3://archive/pods"
	ctx, lost, copied := t.Context(), newRelease(t, "lost-clusternode"), newRelease(t, "copy-clusternode")
	identity, err := age.GenerateHybridIdentity()
	require.NoError(t, err)
	kubectl(t, "create", "secret", "generic", "identity", "--from-literal", "identity="+identity.String())
	kubectl(t, "create", "secret", "generic", "s3",
		"--from-literal", "AWS_ACCESS_KEY_ID="+s3server.AccessKey, "--from-literal", "AWS_SECRET_ACCESS_KEY="+s3server.SecretKey)
	values := "archive.url=" + archive + ",archive.existingSecret=s3,archive.endpoint=" + startStore(t) +
		",archive.encryptionKeys={" + identity.Recipient().String() + "}"
	connect := func(r *release) *redis.ClusterClient {
		c := redis.NewClusterClient(new(r.clientOptions()))
		t.Cleanup(func() { c.Close() })
		return c
	}
	// awaitPoint returns the lineage that has reached the present.
	awaitPoint := func(r *release, lineages int) (id string) {
		now := time.Now()
		poll.Every(time.Second, patience).Passes(t, func(t *poll.Attempt) {
			var listing struct {
				Lineages []struct {
					ID      string
					Periods []struct{ To time.Time }
				}
			}
			out, _ := exec.Command("kubectl", "exec", r.pod(0), "--", "/clusternode", "cluster", "archive", archive, "list", "--json").CombinedOutput()
			require.NoError(t, json.Unmarshal(out, &listing), "%s", out)
			require.Len(t, listing.Lineages, lineages)
			for _, l := range listing.Lineages {
				if n := len(l.Periods); n > 0 && l.Periods[n-1].To.After(now) {
					id = l.ID
				}
			}
			require.NotEmpty(t, id, "%s", out)
		})
		return id
	}

	lost.install(t, threePods+",config.maxmemory=100mb")
	lost.settle(t, 1, 2)
	require.NoError(t, connect(lost).Set(ctx, "greeting", "hello", 0).Err())
	lost.ask(t, 0, "ACL", "SETUSER", "app", "on", ">secret")
	lost.upgrade(t, values)
	lineage := awaitPoint(lost, 1)
	lost.uninstall(t)

	restore := []string{copied.chart, "--set", values + ",shards=3,replicas=0,config.maxmemory=200mb,updateStrategy=RollingUpdate",
		"--set-string", "restore.url=" + archive + ",restore.identitySecret=identity,restore.lineage=" + lineage}
	require.Contains(t, lost.refused(t, "install", restore...), "needs a new cluster")
	copied.helm(t, "install", restore...)
	copied.password = copied.secret(t, "password")
	c := connect(copied)
	require.Equal(t, "hello", c.GetDel(ctx, "greeting").Val())
	require.NotEqual(t, lineage, awaitPoint(copied, 2))
	require.Contains(t, copied.ask(t, 0, "ACL", "USERS"), "app")
	require.Equal(t, map[any]any{"maxmemory": "209715200"}, copied.ask(t, 0, "CONFIG", "GET", "maxmemory"))

	copied.upgrade(t, "config.maxmemory=300mb")
	copied.helm(t, "rollback", "1")
	require.ErrorIs(t, c.Get(ctx, "greeting").Err(), redis.Nil)
}
