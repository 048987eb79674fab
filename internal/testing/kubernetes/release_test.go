//go:build helm

package kubernetes

import (
	"crypto/tls"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// patience bounds every wait.
const patience = 4 * time.Minute

// release is an installation of the chart. Its name is also that of its StatefulSet.
type release struct {
	name, chart, password string
	tls                   *tls.Config
}

// newRelease skips the test outside the private Kubernetes, so that it never changes a cluster of the user.
func newRelease(t *testing.T, name string) *release {
	work := os.Getenv("KUBERNETES_WORK")
	if work == "" {
		t.Skip("run make kubernetes")
	}
	t.Setenv("KUBECONFIG", filepath.Join(work, "kubeconfig"))
	logging.Disable()
	r := &release{name: name, chart: filepath.Join(work, "chart")}
	t.Cleanup(func() {
		if t.Failed() {
			for _, args := range [][]string{{"get", "pods,jobs,pvc", "-o", "wide"}, {"logs", "--prefix", "--tail", "25", "-l", "app.kubernetes.io/instance=" + name}} {
				out, _ := exec.Command("kubectl", args...).CombinedOutput()
				t.Logf("%s", out)
			}
		}
		r.uninstall(t)
	})
	return r
}

func kubectl(t *testing.T, args ...string) string {
	t.Helper()
	return run(t, "kubectl", args...)
}

func (r *release) helm(t *testing.T, subcommand string, args ...string) {
	t.Helper()
	run(t, "helm", append([]string{subcommand, r.name, "--timeout", patience.String()}, args...)...)
}

func (r *release) upgrade(t *testing.T, values string) {
	t.Helper()
	r.helm(t, "upgrade", r.chart, "--reuse-values", "--wait", "--set", values)
}

// refused runs a helm command that must fail, and returns its output.
func (r *release) refused(t *testing.T, subcommand string, args ...string) string {
	t.Helper()
	out, err := exec.Command("helm", append([]string{subcommand, r.name, "--timeout", patience.String()}, args...)...).CombinedOutput()
	require.Error(t, err, "%s", out)
	return string(out)
}

// uninstall keeps the volumes and the Secret, and waits until the pods are gone.
func (r *release) uninstall(t *testing.T) {
	r.helm(t, "uninstall", "--ignore-not-found")
	kubectl(t, "delete", "statefulsets,configmaps,jobs,pods", "--ignore-not-found", "-l", "app.kubernetes.io/instance="+r.name)
}

// secret returns a value of the generated Secret.
func (r *release) secret(t *testing.T, key string) string {
	return decode(t, kubectl(t, "get", "secret", r.name+"-auth", "-o", "jsonpath={.data."+strings.ReplaceAll(key, ".", `\.`)+"}"))
}

func (r *release) install(t *testing.T, values string) {
	t.Helper()
	r.helm(t, "install", r.chart, "--wait", "--set", values)
	r.password = r.secret(t, "password")
}

// awaitLog waits until a Job has printed a text.
func (r *release) awaitLog(t *testing.T, job, text string) {
	t.Helper()
	poll.Every(time.Second, patience).Passes(t, func(t *poll.Attempt) {
		out, _ := exec.Command("kubectl", "logs", "job/"+r.name+"-"+job).CombinedOutput()
		require.Contains(t, strings.Join(strings.Fields(string(out)), " "), text)
	})
}

// signal sends a signal to the node in a pod.
func (r *release) signal(t *testing.T, ordinal int, name string) {
	container := kubectl(t, "get", "pod", r.pod(ordinal), "-o", "jsonpath={.status.containerStatuses[0].containerID}")
	run(t, "ctr", "--namespace", "k8s.io", "tasks", "kill", "--signal", name, strings.TrimPrefix(container, "containerd://"))
}

// step runs a subtest on which the rest of the test depends.
func step(t *testing.T, name string, f func(t *testing.T)) {
	if !t.Run(name, f) {
		t.FailNow()
	}
}

func (r *release) domain() string { return r.name + "-nodes.default.svc.cluster.local" }

func (r *release) selector() string {
	return "app.kubernetes.io/component=node,app.kubernetes.io/instance=" + r.name
}

// pods prints a JSONPath template for each pod.
func (r *release) pods(t *testing.T, template string) []string {
	return strings.Fields(kubectl(t, "get", "pods", "-l", r.selector(), "-o", "jsonpath={range .items[*]}"+template+" {end}"))
}

// deletePods waits by itself: kubectl can miss a deletion, and then waits forever for the new pod of the same name.
func (r *release) deletePods(t *testing.T) {
	t.Helper()
	deleted := r.pods(t, "{.metadata.uid}")
	kubectl(t, "delete", "pods", "--wait=false", "-l", r.selector())
	poll.Every(500*time.Millisecond, patience).Passes(t, func(attempt *poll.Attempt) {
		for _, uid := range r.pods(t, "{.metadata.uid}") {
			require.NotContains(attempt, deleted, uid)
		}
	})
}

// incarnations has a value for each pod that changes when the pod or its container restarts.
func (r *release) incarnations(t *testing.T) []string {
	return r.pods(t, "{.status.containerStatuses[0].containerID}")
}

// clientOptions name the headless Service, because the private Kubernetes has no proxy for cluster IPs.
func (r *release) clientOptions() redis.ClusterOptions {
	return redis.ClusterOptions{Addrs: []string{r.domain() + ":6379"}, Password: r.password, TLSConfig: r.tls, DialTimeout: time.Second, DialerRetries: 1,
		ClusterStateReloadInterval: time.Second} // A failed connection does not make go-redis reload the topology.
}

func (r *release) pod(ordinal int) string { return fmt.Sprintf("%s-%d", r.name, ordinal) }

func (r *release) connect(ordinal int) *redis.Client {
	return redis.NewClient(&redis.Options{Addr: r.pod(ordinal) + "." + r.domain() + ":6379", Password: r.password, TLSConfig: r.tls, DialTimeout: time.Second, DialerRetries: 1})
}

// ask returns the reply of one pod.
func (r *release) ask(t *testing.T, ordinal int, args ...any) any {
	t.Helper()
	c := r.connect(ordinal)
	defer c.Close()
	reply, err := c.Do(t.Context(), args...).Result()
	require.NoError(t, err, "%v", args)
	return reply
}

// settle waits until all pods are ready and idle, know only each other, and have the roles of this size.
func (r *release) settle(t *testing.T, shards, replicas int) {
	t.Helper()
	ctx, pods := t.Context(), shards*(1+replicas)
	poll.Every(500*time.Millisecond, patience).Passes(t, func(t *poll.Attempt) {
		for i := range pods {
			c := r.connect(i)
			defer c.Close()
			info, err := c.Info(ctx, "cluster", "replication").Result()
			require.NoError(t, err, r.pod(i))
			require.Contains(t, info, "cluster_autopilot_state:idle\r", r.pod(i))
			if strings.Contains(info, "role:master") {
				require.Equal(t, replicas, strings.Count(info, "state=online"), "%s\n%s", r.pod(i), info)
			}
			require.NoError(t, testserver.CheckMembers(c.ClusterNodes(ctx).Val(), pods))
			info = c.ClusterInfo(ctx).Val()
			for _, field := range []string{"cluster_state:ok", fmt.Sprint("cluster_size:", shards)} {
				require.Contains(t, info, field+"\r", "%s\n%s", r.pod(i), c.ClusterNodes(ctx).Val())
			}
		}
	})
	kubectl(t, "wait", "pods", "-l", r.selector(), "--for", "condition=Ready", "--timeout", patience.String())
	require.Len(t, r.incarnations(t), pods)
}
