//go:build helm

package kubernetes

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert/yaml"
	"github.com/stretchr/testify/require"
)

func TestPodsReinstall(t *testing.T) {
	// OpenShift assigns such IDs.
	const values = "podSecurityContext.runAsUser=1000680000,podSecurityContext.runAsGroup=0,podSecurityContext.fsGroup=1000680000," + threePods
	r := newRelease(t, "kept-clusternode")
	r.install(t, values)
	r.settle(t, 1, 2)
	w := startWriters(t, r.clientOptions())
	w.check(t)

	step(t, "use the temporary directory", func(t *testing.T) {
		kubectl(t, "exec", r.pod(0), "--", "/clusternode", "cluster", "backup", "6379", "--to", "/tmp/backup")
	})
	step(t, "with more shards", func(t *testing.T) {
		r.uninstall(t)
		r.install(t, values+",shards=2,replicas=1")
		r.settle(t, 2, 1)
		w.check(t)
	})
	step(t, "with fewer pods", func(t *testing.T) {
		r.uninstall(t)
		require.Contains(t, r.refused(t, "install", r.chart, "--set", values), "at least 4 pods")
		r.install(t, values+",replicas=3")
		r.settle(t, 1, 3)
		w.check(t)
	})
}

func TestPodsArgoCD(t *testing.T) {
	r := newRelease(t, "argo-clusternode")
	r.password = "0123456789abcdef"
	const values = "auth.existingSecret=argo,config.cluster-durability=sync,hooks.resources.limits.cpu=1,"
	large, small := r.application(t, values+"shards=2"), r.application(t, values+threePods)

	step(t, "first sync", func(t *testing.T) {
		runJobs(t, large.preSync)
		kubectl(t, "create", "secret", "generic", "argo", "--from-literal", "password="+r.password,
			"--from-literal", "secrets.conf=requirepass "+r.password+"\nmasterauth "+r.password+"\ncluster-secret 0123456789abcdef0123456789abcdef")
		apply(t, large.objects)
		runJobs(t, large.postSync)
		r.settle(t, 2, 1)
	})
	w := startWriters(t, r.clientOptions())
	w.check(t)
	requireFailure := func(t *testing.T, manifest string) {
		job := apply(t, strings.Replace(manifest, "backoffLimit: 3", "backoffLimit: 0", 1))
		t.Cleanup(func() { kubectl(t, "delete", job) })
		kubectl(t, "wait", job, "--for", "condition=Failed", "--timeout", patience.String())
	}
	step(t, "do not shrink an unreachable cluster", func(t *testing.T) {
		kubectl(t, "scale", "statefulset", r.name, "--replicas", "0")
		kubectl(t, "delete", "pods", "--ignore-not-found", "-l", r.selector())
		requireFailure(t, small.preSync[0])
	})
	step(t, "report the volumes of a larger cluster", func(t *testing.T) {
		r.uninstall(t)
		runJobs(t, small.preSync)
		apply(t, small.objects)
		requireFailure(t, small.postSync[-2])
		r.awaitLog(t, "install", "shards=2 and replicas=1")
		apply(t, large.objects)
		r.settle(t, 2, 1)
	})
	step(t, "scale in", func(t *testing.T) {
		runJobs(t, small.preSync)
		apply(t, small.objects)
		runJobs(t, small.postSync)
		r.settle(t, 1, 2)
		w.check(t)
	})
}

// application is the chart as Argo CD sees it. The keys of the hooks are their weights.
type application struct {
	preSync, postSync map[int]string
	objects           string
}

func (r *release) application(t *testing.T, values string) application {
	a := application{preSync: map[int]string{}, postSync: map[int]string{}}
	for text := range strings.SplitSeq(run(t, "helm", "template", r.name, r.chart, "--set", values), "\n---\n") {
		var object struct {
			Metadata struct{ Annotations map[string]string }
		}
		require.NoError(t, yaml.Unmarshal([]byte(text), &object))
		events := object.Metadata.Annotations["helm.sh/hook"]
		if events == "" {
			a.objects += text + "\n---\n"
			continue
		}
		weight, err := strconv.Atoi(object.Metadata.Annotations["helm.sh/hook-weight"])
		require.NoError(t, err)
		for phase, hooks := range map[string]map[int]string{"pre": a.preSync, "post": a.postSync} {
			if strings.Contains(events, phase+"-install") || strings.Contains(events, phase+"-upgrade") {
				require.NotContains(t, hooks, weight)
				hooks[weight] = text
			}
		}
	}
	return a
}

// apply returns the names of the objects.
func apply(t *testing.T, manifest string) string {
	file := filepath.Join(t.TempDir(), "manifest.yaml")
	require.NoError(t, os.WriteFile(file, []byte(manifest), 0o600))
	return kubectl(t, "apply", "-o", "name", "-f", file)
}

func runJobs(t *testing.T, hooks map[int]string) {
	for _, weight := range slices.Sorted(maps.Keys(hooks)) {
		job := apply(t, hooks[weight])
		kubectl(t, "wait", job, "--for", "condition=Complete", "--timeout", patience.String())
		kubectl(t, "delete", job)
	}
}
