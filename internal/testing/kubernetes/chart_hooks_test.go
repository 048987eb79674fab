//go:build helm

package kubernetes

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/kubehook"
)

func (m manifests) args(owner string) (args []string) {
	for _, arg := range at(m.pod(owner), "spec", "containers", 0, "args").([]any) {
		args = append(args, arg.(string))
	}
	return args
}

func TestChartHookOptions(t *testing.T) {
	m := render(t, "--set", "hooks.image=tools:1,hooks.resources.limits.memory=128Mi,hooks.annotations.a=job,hooks.podAnnotations.a=pod",
		"--set", "podSecurityContext.runAsUser=null,podSecurityContext.runAsGroup=null,podSecurityContext.fsGroup=null")
	jobs := []string{"Job-check", "Job-install", "Job-configure", "Job-scale", "Job-rollout"}
	for _, job := range jobs {
		require.Equal(t, "job", at(m[job], "metadata", "annotations", "a"), job)
		require.Equal(t, "pod", at(m.pod(job), "metadata", "annotations", "a"), job)
		require.Equal(t, "tools:1", at(m.pod(job), "spec", "containers", 0, "image"), job)
		require.Equal(t, "128Mi", at(m.pod(job), "spec", "containers", 0, "resources", "limits", "memory"), job)
	}
	for _, owner := range append(jobs, "StatefulSet") {
		pod := at(m.pod(owner), "spec")
		require.Equal(t, owner == "Job-rollout", at(pod, "automountServiceAccountToken"), owner)
		require.Contains(t, at(pod, "containers", 0, "volumeMounts"), map[string]any{"name": "tmp", "mountPath": "/tmp"}, owner)
		for _, id := range []string{"runAsUser", "runAsGroup", "fsGroup"} {
			require.Nil(t, at(pod, "securityContext", id), owner)
		}
	}
}

func TestChartHooks(t *testing.T) {
	const marker = "--installed-marker=/etc/clusternode/config/clusternode.conf"
	m := render(t)
	require.Equal(t, "pre-install", at(m["Secret-auth"], "metadata", "annotations", "helm.sh/hook"))
	require.Contains(t, m.args("Job-scale"), marker)
	require.Contains(t, m.args("Job-configure"), marker)
	require.NotContains(t, m.args("Job-install"), marker)

	m = render(t, "--is-upgrade", "--set", "hooks=null,updateStrategy=null") // --reuse-values of an older chart
	require.NotContains(t, m.args("Job-scale"), marker)
	require.Equal(t, "OnDelete", at(m["StatefulSet"], "spec", "updateStrategy", "type"))
	require.Len(t, at(m["Role-rollout"], "rules", 2, "resourceNames"), 6)
}

func TestChartFoundsOnceUnlessItIsACache(t *testing.T) {
	const lru = "config.maxmemory-policy=allkeys-lru,"
	for values, afterwards := range map[string]string{
		"shards=3":                             "join",
		"persistence.enabled=false":            "join",
		"config.maxmemory=1gb":                 "join",
		lru + "config.maxmemory=0":             "join",
		lru + "config.maxmemory=1gb":           "yes",
		lru + "resources.limits.memory=1Gi":    "yes",
		"config.cluster-accept-data-loss=true": "yes",

		lru + "config.maxmemory=1gb,proxy.enabled=true,tenants.a.maxmemory=1mb": "join",
	} {
		m, dir := render(t, "--set", values), t.TempDir()
		data := at(m["ConfigMap"], "data").(map[string]any)
		require.NotContains(t, data, kubehook.FormedKey, "Helm and Argo CD would own it")
		data["clusternode.conf"] = strings.ReplaceAll(data["clusternode.conf"].(string), "/etc/clusternode/config", dir)
		require.Equal(t, "yes", m.load(t, "").String("cluster-autopilot"), values)
		require.NoError(t, os.WriteFile(filepath.Join(dir, kubehook.FormedKey), []byte(kubehook.FormedConfig), 0o600))
		require.Equal(t, afterwards, m.load(t, "").String("cluster-autopilot"), values)
		require.Equal(t, []any{"db-clusternode"}, at(m["Role-rollout"], "rules", 3, "resourceNames"))
	}
}

func TestChartCheckJob(t *testing.T) {
	installed := filepath.Join(t.TempDir(), "installed")
	check := func(m manifests) error { return kubehook.Check(installed, m.args("Job-check")[3:]) }
	require.ErrorContains(t, check(render(t, "--set", "config.tcp-backlog=many")), "tcp-backlog many")

	m := render(t, "--values", "testdata/values.yaml", "--set", "proxy.enabled=true")
	require.NoError(t, os.WriteFile(installed, []byte(at(m["ConfigMap"], "data", "clusternode.conf").(string)), 0o600))
	require.NoError(t, check(m))
	require.ErrorContains(t, check(render(t)), "existing databases")
}

func TestChartWithTenantsIsNoCache(t *testing.T) {
	const evicts = "proxy.enabled=true,config.maxmemory-policy=allkeys-lru"
	const tenant = evicts + ",tenants.jobs.maxmemory=1gb"
	for values, want := range map[string]string{
		evicts: "auto", tenant: "sync", tenant + ",config.cluster-durability=async": "async",
	} {
		require.Equal(t, want, render(t, "--set", values).load(t, "").String("cluster-durability"), values)
	}
	require.Equal(t, "auto", render(t, "--is-upgrade", "--set", tenant).load(t, "").String("cluster-durability"))
}

func TestChartDerivesMaxmemory(t *testing.T) {
	for values, want := range map[string]int64{
		"2.5Gi": 1536 << 20, "500M": 300e6, "1e9": 600e6, "1000000000": 600e6,
		"1G,config.cluster-durability=sync": 350e6, "1G,config.repl-diskless-load=swapdb": 350e6,
		"1G,config.cluster-durability=sync,syncMemoryPercent=60":                                  600e6,
		"1G,config.cluster-durability=sync,syncMemoryPercent=null":                                350e6,
		"1G,config.cluster-durability=sync,syncMemoryPercent=60,config.repl-diskless-load=swapdb": 350e6,
	} {
		m := render(t, "--set", "resources.limits.memory="+values)
		require.Equal(t, want, m.load(t, "").Int("maxmemory"), values)
		require.NotContains(t, m.shared(t), "maxmemory")
		require.Contains(t, m.args("Job-configure"), "--unset=maxmemory")
	}
	m := render(t, "--set", "resources.limits.memory=1Gi,config.maxmemory=50%")
	require.NotContains(t, m.shared(t), "maxmemory", "the Job would take the share of its own memory")
	require.Contains(t, m.args("Job-configure"), "--unset=maxmemory")

	m = render(t, "--set", "resources.limits.memory=1Gi,config.maxmemory=0")
	require.Zero(t, m.load(t, "").Int("maxmemory"))
	require.Equal(t, "0", m.shared(t)["maxmemory"])
	require.NotContains(t, m.args("Job-configure"), "--unset=maxmemory")
}

// lookup finds nothing without Kubernetes, so a copy of the chart has the claims in a template.
func TestChartChecksKeptVolumes(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS(chart)))
	const claims = `[{metadata: {name: data-db-clusternode-5}}, {metadata: {name: data-db-clusternode-0}},
		{metadata: {name: data-db-clusternode-2-9}}, {metadata: {name: data-db-clusternode-7, deletionTimestamp: now}}]`
	const check = "{{ include `clusternode.checkVolumes` (list . (fromYamlArray `" + claims + "`)) }}"
	require.NoError(t, os.WriteFile(filepath.Join(dir, "templates", "claims.yaml"), []byte(check), 0o644))
	run(t, "helm", "template", "db", dir)
	out, err := exec.Command("helm", "template", "db", dir, "--set", "shards=2").CombinedOutput()
	require.Error(t, err)
	require.Regexp(t, "at least 6 pods.* from data-db-clusternode-4 on", string(out))
}
