//go:build helm

package kubernetes

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert/yaml"
	"github.com/stretchr/testify/require"
)

// This file models the order in which Argo CD syncs the chart:
//
//   - It renders with `helm template`, so every revision is an installation and lookup finds nothing.
//   - An object's phases are those of its Argo CD hook annotation, or else of its Helm hooks, or else Sync.
//   - Its wave is its sync-wave, or else its hook-weight.
//   - Waves run in order of phase and number. Within a wave, Jobs are created last, and run concurrently.
//   - The next wave starts when all Jobs are complete and all other objects are healthy. A StatefulSet is healthy only
//     if all its pods are ready, also with the strategy OnDelete.

var argoPhases = []string{"PreSync", "Sync", "PostSync"}

// argoTask is one object in one phase.
type argoTask struct {
	phase      string
	wave       int
	kind, name string // The name lacks the release's prefix.
	manifest   string
}

// application is the tasks of one sync, grouped by wave.
type application [][]argoTask

// newApplication takes the arguments of `helm template`. prefix is the name of the StatefulSet.
func newApplication(t *testing.T, prefix string, args ...string) application {
	var tasks []argoTask
	for text := range strings.SplitSeq(run(t, "helm", append([]string{"template"}, args...)...), "\n---\n") {
		var object struct {
			Kind     string
			Metadata struct {
				Name        string
				Annotations map[string]string
			}
		}
		require.NoError(t, yaml.Unmarshal([]byte(text), &object))
		annotations := object.Metadata.Annotations
		wave, err := strconv.Atoi(cmp.Or(annotations["argocd.argoproj.io/sync-wave"], annotations["helm.sh/hook-weight"], "0"))
		require.NoError(t, err)
		for _, phase := range argoPhases {
			if runsInPhase(annotations, phase) {
				tasks = append(tasks, argoTask{phase, wave, object.Kind, strings.TrimPrefix(object.Metadata.Name, prefix), text})
			}
		}
	}
	order := func(a, b argoTask) int {
		return cmp.Or(slices.Index(argoPhases, a.phase)-slices.Index(argoPhases, b.phase), a.wave-b.wave)
	}
	slices.SortStableFunc(tasks, order)
	var app application
	for i, task := range tasks {
		if i == 0 || order(tasks[i-1], task) != 0 {
			app = append(app, nil)
		}
		app[len(app)-1] = append(app[len(app)-1], task)
	}
	return app
}

func runsInPhase(annotations map[string]string, phase string) bool {
	argo, helm := annotations["argocd.argoproj.io/hook"], annotations["helm.sh/hook"]
	switch {
	case argo != "":
		return slices.Contains(strings.Split(argo, ","), phase)
	case helm == "":
		return phase == "Sync"
	case phase == "PreSync":
		return strings.Contains(helm, "pre-install") || strings.Contains(helm, "pre-upgrade")
	case phase == "PostSync":
		return strings.Contains(helm, "post-install") || strings.Contains(helm, "post-upgrade")
	}
	return false
}

// outline has a line for each wave, with the sorted objects of the given kinds.
func (app application) outline(kinds ...string) (lines []string) {
	for _, wave := range app {
		var names []string
		for _, task := range wave {
			if slices.Contains(kinds, task.kind) {
				names = append(names, task.kind+task.name)
			}
		}
		if len(names) > 0 {
			slices.Sort(names)
			lines = append(lines, wave[0].phase+": "+strings.Join(names, " "))
		}
	}
	return lines
}

// withUnreadyPod returns the waves that start although a pod is not ready.
func (app application) withUnreadyPod() application {
	last := slices.IndexFunc(app, func(wave []argoTask) bool {
		return slices.ContainsFunc(wave, func(task argoTask) bool { return task.kind == "StatefulSet" })
	})
	return app[:last+1]
}

func renderApplication(t *testing.T, args ...string) application {
	return newApplication(t, "db-clusternode", append([]string{"db", chart}, args...)...)
}

func TestChartArgoCDOrder(t *testing.T) {
	app := renderApplication(t, "--set", "auth.existingSecret=a,proxy.enabled=true,tenants.jobs.existingSecret=b,restore.url=s3://bucket/prefix")
	whileUnready := []string{
		"PreSync: Job-new",
		"PreSync: Job-check",
		"PreSync: Job-configure",
		"PreSync: Job-scale",
		"Sync: Job-configure Job-install Job-rollout RoleBinding-rollout StatefulSet",
	}
	kinds := []string{"Job", "RoleBinding", "StatefulSet"}
	require.Equal(t, whileUnready, app.withUnreadyPod().outline(kinds...))
	require.Equal(t, append(whileUnready, "PostSync: Job-restore", "PostSync: Job-tenant-jobs", "PostSync: Job-lock"),
		app.outline(kinds...))
}

func TestChartArgoCDWithOwnAnnotations(t *testing.T) {
	const annotation = `hooks.annotations.argocd\.argoproj\.io/`
	// In an earlier wave, the Job would find no outdated pod. In a later one, it would wait for all pods.
	for _, wave := range []string{"-5", "5"} {
		app := renderApplication(t, "--set-string", annotation+"sync-wave="+wave)
		require.Contains(t, app.outline("Job", "StatefulSet"), "Sync: Job-configure Job-install Job-rollout StatefulSet")
		require.Equal(t, []string{"PreSync: Job-check", "PreSync: Job-configure"}, app.outline("Job")[:2])
	}
	require.Empty(t, renderApplication(t, "--set", annotation+"hook=Skip").outline("Job"))
}

// The annotations for Argo CD must not change when Helm runs the Jobs.
func TestChartHelmOrder(t *testing.T) {
	m := render(t)
	for job, want := range map[string][2]string{
		"Job-check":     {"pre-install,pre-upgrade,pre-rollback", "-2"},
		"Job-install":   {"post-install", "-2"},
		"Job-configure": {"post-install,pre-upgrade,pre-rollback", "-1"},
		"Job-scale":     {"pre-upgrade,pre-rollback", "0"},
		"Job-rollout":   {"post-install,post-upgrade,post-rollback", "0"},
	} {
		require.Subset(t, at(m[job], "metadata", "annotations"), map[string]any{"helm.sh/hook": want[0], "helm.sh/hook-weight": want[1]}, job)
	}
}
