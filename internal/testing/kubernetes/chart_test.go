//go:build helm

package kubernetes

import (
	"encoding/base64"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert/yaml"
	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/admin/configure"
)

const recommended = chart + "/values-recommended.yaml"

// run returns the output of a command that must succeed.
func run(t *testing.T, name string, args ...string) string {
	t.Helper()
	var stderr strings.Builder
	cmd := exec.Command(name, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	require.NoError(t, err, "%s %q\n%s%s", name, args, out, &stderr)
	return strings.TrimSpace(string(out))
}

// manifests are the objects of the release "db", by kind and name, without the name's common prefix.
type manifests map[string]any

func render(t *testing.T, args ...string) manifests {
	t.Helper()
	return parseManifests(t, run(t, "helm", append([]string{"template", "db", chart, "--namespace", "apps"}, args...)...))
}

func parseManifests(t *testing.T, output string) manifests {
	t.Helper()
	objects := manifests{}
	for text := range strings.SplitSeq(output, "\n---\n") {
		var object any
		require.NoError(t, yaml.Unmarshal([]byte(text), &object))
		objects[at(object, "kind").(string)+strings.TrimPrefix(at(object, "metadata", "name").(string), "db-clusternode")] = object
	}
	return objects
}

// at follows map keys and list indexes.
func at(v any, path ...any) any {
	for _, step := range path {
		if key, ok := step.(string); ok {
			v = v.(map[string]any)[key]
		} else {
			v = v.([]any)[step.(int)]
		}
	}
	return v
}

func (m manifests) pod(owner string) any { return at(m[owner], "spec", "template") }

// load reads the rendered configuration as a node does, with the given secrets.conf.
func (m manifests) load(t *testing.T, secrets string) *config.Config {
	dir := t.TempDir()
	text := at(m["ConfigMap"], "data", "clusternode.conf").(string)
	text = strings.NewReplacer("/etc/clusternode/auth", dir, "dir /data", "dir "+dir).Replace(text)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "secrets.conf"), []byte(secrets), 0o600))
	cfg := config.New()
	warnings, err := cfg.Load([]string{"-"}, strings.NewReader(text))
	require.NoError(t, err)
	require.Empty(t, warnings)
	return cfg
}

func decode(t *testing.T, value any) string {
	text, err := base64.StdEncoding.DecodeString(value.(string))
	require.NoError(t, err)
	return string(text)
}

func TestChartLint(t *testing.T) {
	run(t, "helm", "lint", "--strict", chart)
	run(t, "helm", "lint", "--strict", chart, "--values", "testdata/values.yaml")
	run(t, "helm", "lint", "--strict", chart, "--values", recommended)
}

func TestChartDefaults(t *testing.T) {
	m := render(t)
	require.ElementsMatch(t, []string{"ConfigMap", "Job-check", "Job-configure", "Job-install", "Job-scale", "Job-rollout", "Role-rollout", "RoleBinding-rollout",
		"ServiceAccount-rollout", "PodDisruptionBudget", "Secret-auth", "Service", "Service-nodes", "StatefulSet"},
		slices.Collect(maps.Keys(m)))
	require.Equal(t, 6, at(m["StatefulSet"], "spec", "replicas"))

	password := decode(t, at(m["Secret-auth"], "data", "password"))
	cfg := m.load(t, decode(t, at(m["Secret-auth"], "data", "secrets.conf")))
	require.Len(t, password, 40)
	require.Equal(t, password, cfg.String("requirepass"))
	require.Equal(t, password, cfg.String("masterauth"))
	require.Len(t, cfg.String("cluster-secret"), 64)
	require.Equal(t, "db-clusternode-nodes.apps.svc.cluster.local:6379", cfg.String("cluster-seeds"))
	require.True(t, cfg.Bool("appendonly"))
	require.True(t, cfg.Bool("cluster-shared-users"))
	require.True(t, cfg.Bool("cluster-shared-functions"))

	for _, owner := range []string{"StatefulSet", "Job-scale", "Job-configure"} {
		require.Equal(t, true, at(m.pod(owner), "spec", "securityContext", "runAsNonRoot"), owner)
		require.Equal(t, true, at(m.pod(owner), "spec", "containers", 0, "securityContext", "readOnlyRootFilesystem"), owner)
	}
	// The Job's pod must not become a seed.
	selector := at(m["Service-nodes"], "spec", "selector")
	require.Subset(t, at(m.pod("StatefulSet"), "metadata", "labels"), selector)
	require.NotSubset(t, at(m.pod("Job-scale"), "metadata", "labels"), selector)
	require.NotSubset(t, at(m.pod("Job-configure"), "metadata", "labels"), selector)
}

// Every rendering generates other secrets, so equal pods also show that they contain none.
func TestChartRestartsPodsOnlyForDirectives(t *testing.T) {
	before, after := render(t), render(t, "--set", "shards=4,replicas=2,balance=memory")
	require.Equal(t, 12, at(after["StatefulSet"], "spec", "replicas"))
	require.Subset(t, at(after.pod("Job-scale"), "spec", "containers", 0, "args"), []any{"--shards=4", "--replicas=2", "--balance=memory"})
	require.Equal(t, before.pod("StatefulSet"), after.pod("StatefulSet"))
	require.NotEqual(t, before.pod("StatefulSet"), render(t, "--set", "config.tcp-backlog=1024").pod("StatefulSet"))
}

// shared returns the settings that the Job shares, parsed as it does.
func (m manifests) shared(t *testing.T) map[string]string {
	var lines []string
	for _, arg := range at(m.pod("Job-configure"), "spec", "containers", 0, "args").([]any)[3:] {
		if line := arg.(string); !strings.HasPrefix(line, "--") {
			lines = append(lines, line)
		}
	}
	values, err := configure.Parse(lines)
	require.NoError(t, err)
	return values
}

func TestChartSharesSettings(t *testing.T) {
	const values = "config.maxmemory=1gb,config.save={900 1,60 5},config.databases=4,config.min-slaves-to-write=1"
	m := render(t, "--set", values)
	shared, cfg := m.shared(t), m.load(t, "")
	require.Subset(t, shared, map[string]string{"maxmemory": "1073741824", "save": "900 1 60 5", "cluster-shared-users": "yes", "cluster-shared-functions": "yes"})
	require.Contains(t, shared, "min-replicas-to-write")
	require.NotContains(t, shared, "databases")
	for name, value := range shared {
		require.Equal(t, cfg.Get(name)[0].Value, value, "the file and the Job must agree on %s", name)
	}

	changed := render(t, "--set", values+",config.maxmemory=2gb,config.save={10 1}")
	require.Subset(t, changed.shared(t), map[string]string{"maxmemory": "2147483648", "save": "10 1"})
	require.Equal(t, m.pod("StatefulSet"), changed.pod("StatefulSet"))
	require.NotEqual(t, m.pod("StatefulSet"), render(t, "--set", values+",config.databases=5").pod("StatefulSet"))

	removed := render(t, "--set", values+",config.maxmemory=null")
	require.NotContains(t, removed.shared(t), "maxmemory")
	require.Contains(t, at(removed.pod("Job-configure"), "spec", "containers", 0, "args"), "--reset")
	require.Equal(t, m.pod("StatefulSet"), removed.pod("StatefulSet"))
}

func TestChartWithoutConfigCommand(t *testing.T) {
	const values = `config.rename-command={config ""},config.maxmemory=`
	m := render(t, "--set", values+"1gb")
	require.NotContains(t, m, "Job-configure")
	require.NotEqual(t, m.pod("StatefulSet"), render(t, "--set", values+"2gb").pod("StatefulSet"))
}

func TestChartOptions(t *testing.T) {
	m := render(t, "--values", "testdata/values.yaml")
	require.ElementsMatch(t, []string{"ConfigMap", "Job-check", "Job-configure", "Job-install", "Job-scale", "PrometheusRule", "Service", "Service-nodes", "ServiceMonitor", "StatefulSet"},
		slices.Collect(maps.Keys(m)))
	cfg := m.load(t, "")
	require.EqualValues(t, 4000000000, cfg.Int("maxmemory"))
	require.EqualValues(t, 0, cfg.Int("port"))
	require.False(t, cfg.Bool("appendonly"))
	require.True(t, cfg.Bool("tls-cluster"))
	require.Contains(t, at(m["ConfigMap"], "data", "clusternode.conf"), "\nrename-command KEYS \"\"\nrename-command FLUSHALL \"\"\nsave \"\"\n")

	for _, owner := range []string{"StatefulSet", "Job-scale", "Job-configure"} {
		pod := at(m.pod(owner), "spec")
		require.Equal(t, "example/clusternode:20260101", at(pod, "containers", 0, "image"), owner)
		require.Equal(t, "pull", at(pod, "imagePullSecrets", 0, "name"), owner)
		require.Equal(t, "data", at(pod, "nodeSelector", "pool"), owner)
		require.Equal(t, "dedicated", at(pod, "tolerations", 0, "key"), owner)
		require.Equal(t, "high", at(pod, "priorityClassName"), owner)
		require.Equal(t, "web", at(m.pod(owner), "metadata", "labels", "team"), owner)
	}
	require.Equal(t, "RollingUpdate", at(m["StatefulSet"], "spec", "updateStrategy", "type"))
	require.Nil(t, at(m["StatefulSet"], "spec", "volumeClaimTemplates"))
	require.Contains(t, at(m.pod("StatefulSet"), "spec", "volumes"), map[string]any{"name": "data", "emptyDir": map[string]any{}})

	require.Equal(t, at(m["Service-nodes"], "metadata", "labels"), at(m["ServiceMonitor"], "spec", "selector", "matchLabels"))
	text, err := os.ReadFile(alerts)
	require.NoError(t, err)
	var rules any
	require.NoError(t, yaml.Unmarshal(text, &rules))
	require.Equal(t, rules, at(m["PrometheusRule"], "spec"))
}

func TestChartRefusals(t *testing.T) {
	for values, message := range map[string]string{
		"shards=0":                                        "/shards",
		"shards=many":                                     "/shards",
		"shard=4":                                         "'shard' not allowed",
		"replicas=-1":                                     "/replicas",
		"shards=1":                                        "needs 3 pods",
		"balance=keys":                                    "/balance",
		"persistence.size=8GB":                            "/persistence/size",
		"auth.password=x":                                 "'password' not allowed",
		"metrics.serviceMonitor.interval=5m":              "/interval",
		"config.cluster-autopilot=no":                     "/config/cluster-autopilot",
		"config.requirepass=x":                            "secret in a ConfigMap",
		"config.cluster-secret=x":                         "secret in a ConfigMap",
		"config.RequirePass=x":                            "RequirePass",
		"config.maxmemory=1gb\nrequirepass x":             "/config/maxmemory",
		"config.save={60 1\nrequirepass x,9 9}":           "/config/save",
		"config.cluster-shards=4":                         "Use the value shards",
		"config.tls-port=6380":                            "Use the values under tls",
		"config.cluster-node-timeout=499":                 "at least 500",
		"config.proxy-port=6380":                          "Use the value proxy.enabled",
		"proxy.serviceType=None":                          "/proxy/serviceType",
		"config.tcp-backlgo=1":                            "config.tcp-backlgo is not a directive",
		"resources.limits.memory=4GB":                     "must be a quantity",
		"updateStrategy=OnDelete":                         "/updateStrategy",
		`hooks.annotations.helm\.sh/hook=test`:            "helm.sh/hook",
		"tls.generate=true,tls.existingSecret=a":          "set tls.generate=false",
		"tls.renewal=1":                                   "only to a generated certificate",
		"tls.generate=true,tls.extraNames={a b}":          "/tls/extraNames",
		"tls.generate=true,tls.extraNames={10.0.0.256}":   "10.0.0.256",
		"dashboard.enabled=true,config.dashboard-port=80": "set by dashboard.enabled",
		"config.port=7000":                                "config.port cannot be set",
	} {
		t.Run(values, func(t *testing.T) {
			t.Parallel()
			out, err := exec.Command("helm", "template", "db", chart, "--set", values).CombinedOutput()
			require.Error(t, err)
			require.Contains(t, string(out), message)
		})
	}
}
