//go:build helm

package kubernetes

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

// TestPodsRecommended follows the manual from values-recommended.yaml to a tenant's URL and a renewal.
func TestPodsRecommended(t *testing.T) {
	r := newRelease(t, "ready-clusternode")
	install := func(t *testing.T) {
		// The private Kubernetes cannot enforce memory limits.
		r.helm(t, "install", r.chart, "--values", r.chart+"/values-recommended.yaml",
			"--set", threePods+",resources.limits=null,resources.requests.memory=256Mi,tenants.app.maxmemory=100mb")
	}
	install(t)
	roots := x509.NewCertPool()
	require.True(t, roots.AppendCertsFromPEM([]byte(kubectl(t, "get", "configmap", r.name+"-ca", "-o", `jsonpath={.data.ca\.crt}`))))
	r.password, r.tls = r.secret(t, "password"), &tls.Config{RootCAs: roots}
	r.settle(t, 1, 2)

	asTenant := func(t *testing.T, args ...any) any {
		options, err := redis.ParseURL(decode(t, kubectl(t, "get", "secret", r.name+"-tenant-app", "-o", "jsonpath={.data.url}")))
		require.NoError(t, err)
		options.TLSConfig.RootCAs = roots
		options.Addr = r.domain() + ":6380" // The private Kubernetes has no proxy for cluster IPs. The URL's name is still verified.
		c := redis.NewClient(options)
		defer c.Close()
		reply, err := c.Do(t.Context(), args...).Result()
		require.NoError(t, err)
		return reply
	}
	step(t, "use a tenant's URL", func(t *testing.T) {
		asTenant(t, "FT.CREATE", "people", "SCHEMA", "name", "TEXT")
		asTenant(t, "HSET", "person:1", "name", "Ada")
		require.Contains(t, asTenant(t, "FT.SEARCH", "people", "ada"), "results")
	})
	step(t, "run a tool with the profile", func(t *testing.T) {
		t.Log(kubectl(t, "exec", r.pod(0), "--", "/clusternode", "cluster", "check"))
	})
	step(t, "open the dashboard", func(t *testing.T) {
		service := r.name + "-dashboard"
		client := http.Client{Timeout: patience, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: service}}}
		request, err := http.NewRequest(http.MethodGet, "https://"+r.pod(0)+"."+r.domain()+":8080/api/v1/state", nil)
		require.NoError(t, err)
		request.Host = service + ":8080"
		request.SetBasicAuth("default", r.password)
		poll.Passes(t, func(t *poll.Attempt) {
			reply, err := client.Do(request)
			require.NoError(t, err)
			defer reply.Body.Close()
			body, err := io.ReadAll(reply.Body)
			require.NoError(t, err)
			require.Equal(t, 3, strings.Count(string(body), `"metrics":`), "%s", body)
		})
	})
	certificate := func(t *testing.T) string {
		return kubectl(t, "get", "secret", r.name+"-tls", "-o", `jsonpath={.data.tls\.crt}`)
	}
	step(t, "renew the certificate", func(t *testing.T) {
		pods, first := r.incarnations(t), certificate(t)
		r.upgrade(t, "config.slowlog-max-len=200")
		require.Equal(t, first, certificate(t))

		r.upgrade(t, "tls.renewal=1,tls.extraNames={db.example.com}")
		poll.Every(time.Second, patience).Passes(t, func(t *poll.Attempt) {
			for i := range pods {
				conn, err := tls.Dial("tcp", r.pod(i)+"."+r.domain()+":6379", &tls.Config{RootCAs: roots, ServerName: "db.example.com"})
				require.NoError(t, err, r.pod(i))
				conn.Close()
			}
		})
		renewed := certificate(t)
		r.helm(t, "rollback", "1")
		require.Equal(t, renewed, certificate(t))
		require.Equal(t, pods, r.incarnations(t))
	})
	step(t, "reinstall with the same CA", func(t *testing.T) {
		r.uninstall(t)
		install(t)
		r.settle(t, 1, 2)
		require.Equal(t, "Ada", asTenant(t, "HGET", "person:1", "name"))
	})
}
