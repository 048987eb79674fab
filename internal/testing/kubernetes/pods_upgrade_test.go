//go:build helm

package kubernetes

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// threePods is the smallest cluster that loses no acknowledged write.
const threePods = "shards=1,replicas=2,config.cluster-durability=sync"

func TestPodsUpgradeFromRelease(t *testing.T) {
	r := newRelease(t, "old-clusternode")
	r.helm(t, "install", filepath.Join(r.chart, "../released/packaging/helm"), "--wait",
		"--set", threePods+",image.tag=0.6.0")
	r.password = r.secret(t, "password")
	r.settle(t, 1, 2)
	w := startWriters(t, r.clientOptions())

	step(t, "upgrade while a pod is down", func(t *testing.T) {
		others := r.incarnations(t)[1:]
		// A finalizer keeps the stopped pod, so that it is not replaced.
		kubectl(t, "patch", "pod", r.pod(0), "-p", `{"metadata": {"finalizers": ["example.com/hold"]}}`)
		letGo := exec.Command("kubectl", "patch", "pod", r.pod(0), "-p", `{"metadata": {"finalizers": null}}`)
		defer letGo.Run() // after a failure
		kubectl(t, "delete", "pod", r.pod(0), "--wait=false")
		kubectl(t, "wait", "pod", r.pod(0), "--for", "jsonpath={.status.phase}=Succeeded", "--timeout", patience.String())

		upgrade := exec.CommandContext(t.Context(), "helm", "upgrade", r.name, r.chart, "--reuse-values", "--set", "image.tag=latest")
		upgrade.Stderr = os.Stderr
		require.NoError(t, upgrade.Start())
		r.awaitLog(t, "rollout", "Waiting for "+r.pod(0)+" to be ready. Outdated pods: 2.")
		w.check(t)
		require.Subset(t, r.incarnations(t), others)
		require.Len(t, r.pods(t, "{.metadata.deletionTimestamp}"), 1)

		require.NoError(t, letGo.Run())
		require.NoError(t, upgrade.Wait())
		requireDisjoint(t, others, r.incarnations(t))
		r.settle(t, 1, 2)
		w.check(t)
		require.Equal(t, r.password, r.secret(t, "password"))
	})
	step(t, "roll back to the released chart", func(t *testing.T) {
		r.helm(t, "rollback", "1", "--wait")
		r.settle(t, 1, 2)
		w.check(t)
		require.NotContains(t, r.pods(t, "{.spec.containers[0].image}"), "clusternode:latest")
	})
}

func TestPodsRollback(t *testing.T) {
	r := newRelease(t, "back-clusternode")
	r.install(t, threePods)
	r.settle(t, 1, 2)
	r.ask(t, r.primary(t), "SET", "key", "value")

	step(t, "rotate and roll back", func(t *testing.T) {
		r.upgrade(t, "config.maxmemory=200mb")
		oldPassword, oldLines := r.password, strings.Split(strings.TrimSpace(r.secret(t, "secrets.conf")), "\n")
		r.rotateAsDocumented(t)
		r.password = r.secret(t, "password")
		rotated := r.secret(t, "secrets.conf")
		requireDisjoint(t, oldLines, strings.Split(rotated, "\n"))
		requireRotated := func() {
			r.settle(t, 1, 2)
			for i := range 3 {
				c := r.connect(i)
				defer c.Close()
				require.ErrorContains(t, c.Do(t.Context(), "AUTH", oldPassword).Err(), "WRONGPASS")
				require.Contains(t, rotated, "cluster-secret "+c.ConfigGet(t.Context(), "cluster-secret").Val()["cluster-secret"]+"\n")
			}
		}
		requireRotated()
		for _, revision := range []string{"1", "2"} {
			r.helm(t, "rollback", revision)
			require.Equal(t, rotated, r.secret(t, "secrets.conf"))
		}
		r.deletePods(t)
		requireRotated()
	})
	step(t, "enable the proxy", func(t *testing.T) {
		r.upgrade(t, "proxy.enabled=true")
		r.settle(t, 1, 2)
	})
	step(t, "refuse what the pods could not start with", func(t *testing.T) {
		installed := func() string { return kubectl(t, "get", "configmap", r.name, "-o", "jsonpath={.data}") }
		config, pods := installed(), r.incarnations(t)
		require.Contains(t, r.refused(t, "upgrade", r.chart, "--reuse-values", "--set", "config.tcp-backlgo=1"), "not a directive")
		r.refused(t, "upgrade", r.chart, "--reuse-values", "--set", "config.tcp-backlog=many")
		r.awaitLog(t, "check", "tcp-backlog many")
		r.refused(t, "rollback", "1")
		r.awaitLog(t, "check", "config.cluster-databases=16 and config.cluster-pinned-from=1")
		require.Equal(t, config, installed())
		require.Equal(t, pods, r.incarnations(t))
	})
	step(t, "disable the proxy as advised", func(t *testing.T) {
		kubectl(t, "delete", "secret", "-l", "owner=helm,status=pending-rollback,name="+r.name)
		r.upgrade(t, "proxy.enabled=false,config.cluster-databases=16,config.cluster-pinned-from=1")
		r.settle(t, 1, 2)
		require.Equal(t, "value", r.ask(t, r.primary(t), "GET", "key"))
	})
}

// rotateAsDocumented runs the manual's commands. It replaces a pod between the two steps, and repeats each.
func (r *release) rotateAsDocumented(t *testing.T) {
	page, err := os.ReadFile(filepath.Join(r.chart, "../kubernetes.md"))
	require.NoError(t, err)
	_, section, _ := strings.Cut(string(page), "\n### Rotate the password")
	section, _, _ = strings.Cut(section, "\n## ")
	blocks := regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(section, -1)
	require.Len(t, blocks, 3)
	const succeeded = "test $? = 0\n" // bash -e ignores a failure before &&.
	prepare, add, finish := blocks[0][1], blocks[1][1]+succeeded, blocks[2][1]+succeeded

	dir := t.TempDir()
	shell := func(script string) {
		run(t, "bash", "-e", "-o", "pipefail", "-c", `cd "$0"`+"\n"+strings.ReplaceAll(script, " clusternode-", " "+r.name+"-"), dir)
	}
	shell(prepare + add)
	kubectl(t, "delete", "pod", r.pod(1))
	r.settle(t, 1, 2)
	shell(add + finish + finish)
}
