//go:build helm

package kubernetes

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

// TestPodsArgoCD syncs the chart by the rules in argo_test.go.
func TestPodsArgoCD(t *testing.T) {
	r := newRelease(t, "argo-clusternode")
	r.password = "0123456789abcdef"
	const values = "auth.existingSecret=argo,config.cluster-durability=sync,hooks.resources.limits.cpu=1,"
	revision := func(more string) application { return newApplication(t, r.name, r.name, r.chart, "--set", values+more) }
	large, small := revision("shards=2"), revision(threePods)

	step(t, "first sync", func(t *testing.T) {
		r.sync(t, large.phases("PreSync"))
		kubectl(t, "create", "secret", "generic", "argo", "--from-literal", "password="+r.password,
			"--from-literal", "secrets.conf=requirepass "+r.password+"\nmasterauth "+r.password+"\ncluster-secret 0123456789abcdef0123456789abcdef")
		r.sync(t, large.phases("Sync", "PostSync"))
		r.settle(t, 2, 1)
	})
	w := startWriters(t, r.clientOptions())
	w.check(t)
	step(t, "replace a broken pod", func(t *testing.T) {
		before := r.incarnations(t)
		broken := revision("shards=2,resources.requests.memory=1Pi")
		r.sync(t, broken.phases("PreSync"))
		apply(t, broken.objects())
		job := apply(t, broken.job("-rollout"))
		r.awaitLog(t, "rollout", "Replacing "+r.pod(3))
		poll.Every(time.Second, patience).Passes(t, func(attempt *poll.Attempt) {
			require.Contains(attempt, r.pods(t, "{.status.phase}"), "Pending")
		})
		kubectl(t, "delete", job, "--cascade=foreground") // as when the sync is terminated

		r.sync(t, large)
		r.settle(t, 2, 1)
		w.check(t)
		require.Equal(t, before[:3], r.incarnations(t)[:3])
	})
	requireFailure := func(t *testing.T, manifest string) {
		job := apply(t, strings.Replace(manifest, "backoffLimit: 3", "backoffLimit: 0", 1))
		t.Cleanup(func() { kubectl(t, "delete", job) })
		kubectl(t, "wait", job, "--for", "condition=Failed", "--timeout", patience.String())
	}
	step(t, "do not shrink an unreachable cluster", func(t *testing.T) {
		kubectl(t, "scale", "statefulset", r.name, "--replicas", "0")
		kubectl(t, "delete", "pods", "--ignore-not-found", "-l", r.selector())
		requireFailure(t, small.job("-scale"))
	})
	step(t, "report the volumes of a larger cluster", func(t *testing.T) {
		r.uninstall(t)
		r.sync(t, small.phases("PreSync"))
		apply(t, small.objects())
		requireFailure(t, small.job("-install"))
		r.awaitLog(t, "install", "shards=2 and replicas=1")
		apply(t, large.objects())
		r.settle(t, 2, 1)
	})
	step(t, "scale in", func(t *testing.T) {
		r.sync(t, small)
		r.settle(t, 1, 2)
		w.check(t)
	})
}

// phases returns the waves of the given phases.
func (app application) phases(names ...string) application {
	return slices.DeleteFunc(slices.Clone(app), func(wave []argoTask) bool { return !slices.Contains(names, wave[0].phase) })
}

// objects returns one manifest with all objects other than Jobs.
func (app application) objects() (manifest string) {
	for _, task := range slices.Concat(app...) {
		if task.kind != "Job" {
			manifest += task.manifest + "\n---\n"
		}
	}
	return manifest
}

func (app application) job(name string) string {
	tasks := slices.Concat(app...)
	return tasks[slices.IndexFunc(tasks, func(task argoTask) bool { return task.kind == "Job" && task.name == name })].manifest
}

// sync applies one wave after another, and waits until each is healthy.
func (r *release) sync(t *testing.T, app application) {
	t.Helper()
	for _, wave := range app {
		if objects := (application{wave}).objects(); objects != "" {
			apply(t, objects)
		}
		var jobs []string
		for _, task := range wave {
			if task.kind == "Job" {
				jobs = append(jobs, apply(t, task.manifest))
			}
		}
		for _, job := range jobs {
			kubectl(t, "wait", job, "--for", "condition=Complete", "--timeout", patience.String())
			kubectl(t, "delete", job)
		}
		if wave[0].phase == "Sync" {
			set := "statefulset/" + r.name
			pods := kubectl(t, "get", set, "-o", "jsonpath={.spec.replicas}")
			kubectl(t, "wait", set, "--for", fmt.Sprint("jsonpath={.status.readyReplicas}=", pods), "--timeout", patience.String())
		}
	}
}

// apply returns the names of the objects.
func apply(t *testing.T, manifest string) string {
	file := filepath.Join(t.TempDir(), "manifest.yaml")
	require.NoError(t, os.WriteFile(file, []byte(manifest), 0o600))
	return kubectl(t, "apply", "-o", "name", "-f", file)
}
