//go:build helm

package kubernetes

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestChartTenants(t *testing.T) {
	const proxy = "proxy.enabled=true"
	m := render(t, "--set", proxy, "--set-json", `tenants={"jobs": {"maxmemory": 4000000000}, "gone": null, "`+strings.Repeat("x", 63)+`": {},
		"cache": {"sharded": true, "maxmemory": "2gb", "existingSecret": "mine"}}`)
	require.Equal(t, render(t, "--set", proxy+",tenants=null").pod("StatefulSet"), m.pod("StatefulSet"))

	password := decode(t, at(m["Secret-tenant-jobs"], "data", "password"))
	require.Regexp(t, `^jobs\.\w{32}$`, password)
	require.Equal(t, "redis://jobs:"+password+"@db-clusternode-proxy.apps.svc.cluster.local:6379", decode(t, at(m["Secret-tenant-jobs"], "data", "url")))
	require.Equal(t, "cluster tenant db-clusternode-nodes.apps.svc.cluster.local:6379 add jobs --if-needed "+
		"--managed-by=helm --timeout=300000 --maxclients=0 "+
		"--maxmemory=4000000000 --maxmemory-policy=noeviction --rate-limit=0 --script-time-limit=default --yes",
		strings.Join(m.args("Job-tenant-jobs"), " "))
	require.Subset(t, m.args("Job-tenant-cache"), []string{"--sharded", "--maxmemory=2gb"})
	for job, secret := range map[string]string{"Job-tenant-jobs": "db-clusternode-tenant-jobs", "Job-tenant-cache": "mine"} {
		require.Equal(t, secret, at(m.env(job), "CLUSTERNODE_TENANT_PASSWORD", "valueFrom", "secretKeyRef", "name"))
	}
	require.NotContains(t, m, "Secret-tenant-cache")
	require.NotContains(t, m, "Job-tenant-gone")
	const lock = "cluster tenant db-clusternode-nodes.apps.svc.cluster.local:6379 lock --managed-by=helm --timeout=300000 "
	require.Equal(t, lock+"--except=cache --except=jobs --except="+strings.Repeat("x", 63)+" --yes",
		strings.Join(m.args("Job-lock"), " "))
	require.Equal(t, lock+"--yes", strings.Join(render(t, "--set", proxy).args("Job-lock"), " "),
		"the last tenant has left")
	for name, object := range m {
		if strings.HasPrefix(name, "Job") {
			require.LessOrEqual(t, len(at(object, "metadata", "name").(string)), 63)
		}
	}

	for values, refusal := range map[string]string{
		"tenants.a.maxmemory=1gb":            "Set proxy.enabled=true",
		proxy + ",tenants.a.maxmemory=100":   "maxmemory",
		proxy + ",tenants.a.color=red":       "color",
		proxy + ",tenants.a_b.maxmemory=1gb": "a_b",
	} {
		out, err := exec.Command("helm", "template", "db", chart, "--set", values).CombinedOutput()
		require.Error(t, err, values)
		require.Contains(t, string(out), refusal)
	}
}

func TestChartMetricsToken(t *testing.T) {
	const values = "proxy.enabled=true,metrics.serviceMonitor.enabled=true"
	for extra, secret := range map[string]string{"": "db-clusternode-metrics", ",metrics.existingSecret=mine": "mine"} {
		m := render(t, "--set", values+extra)
		_, generated := m["Secret-metrics"]
		require.Equal(t, extra == "", generated)
		require.Contains(t, strings.Join(m.args("StatefulSet"), " "), "--metrics-token-file /etc/clusternode/metrics/token")
		require.NotContains(t, at(m["ConfigMap"], "data", "clusternode.conf"), "metrics-token-file", "0.6.0 refuses it")
		require.Contains(t, fmt.Sprint(at(m.pod("StatefulSet"), "spec", "volumes")), "secretName:"+secret)
		require.Contains(t, fmt.Sprint(m["ServiceMonitor"]), "credentials:map[key:token name:"+secret+"]")
	}
	require.NotContains(t, fmt.Sprint(render(t, "--set", "metrics.serviceMonitor.enabled=true")["ServiceMonitor"]),
		"credentials")
}
