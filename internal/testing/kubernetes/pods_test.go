//go:build helm

package kubernetes

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/netx/certgen"
)

// TestPodsLifeCycle follows one release from its installation through failures, an upgrade and scaling, under synchronous writes.
func TestPodsLifeCycle(t *testing.T) {
	r := newRelease(t, "clusternode")
	step(t, "install", func(t *testing.T) {
		r.install(t, "config.cluster-durability=sync")
		r.settle(t, 3, 1)
		require.Contains(t, r.ask(t, 0, "INFO", "server"), "availability_zone:zone-a\r")
		require.Contains(t, kubectl(t, "exec", r.pod(0), "--", "/clusternode", "cluster", "autopilot", "status", r.domain()+":6379"), "idle")
		require.NotContains(t, kubectl(t, "get", "pods,statefulsets,configmaps", "-o", "yaml"), r.password)
	})
	secrets := r.secret(t, "secrets.conf")
	w := startWriters(t, r.clientOptions())

	step(t, "write", func(t *testing.T) {
		require.Empty(t, w.check(t))
		require.Equal(t, []string{"never written"}, w.missing(t, append(w.keys(), "never written")))
	})
	step(t, "share users and a library", func(t *testing.T) {
		r.ask(t, 0, "ACL", "SETUSER", "app", "on", ">app-password", "+ping")
		r.ask(t, 1, "ACL", "SETUSER", "former", "on", ">former-password", "+ping")
		r.ask(t, 2, "ACL", "DELUSER", "former")
		r.ask(t, r.primary(t), "FUNCTION", "LOAD", "#!lua name=library\nredis.register_function('one', function() return 1 end)")
	})
	requireShared := func(t *testing.T, pods int) {
		for i := range pods {
			require.Equal(t, "OK", r.ask(t, i, "AUTH", "app", "app-password"), r.pod(i))
			require.ElementsMatch(t, []any{"app", "default"}, r.ask(t, i, "ACL", "USERS"), r.pod(i))
			require.Len(t, r.ask(t, i, "FUNCTION", "LIST"), 1, r.pod(i))
		}
	}
	requireMaxmemory := func(t *testing.T, pods int, bytes string) {
		for i := range pods {
			require.Contains(t, r.ask(t, i, "INFO", "memory"), "\nmaxmemory:"+bytes+"\r", r.pod(i))
		}
	}
	step(t, "delete all pods", func(t *testing.T) {
		id, addresses := r.ask(t, 0, "CLUSTER", "MYID"), r.pods(t, "{.status.podIP}")
		r.deletePods(t)
		r.settle(t, 3, 1)
		w.check(t)
		require.Equal(t, id, r.ask(t, 0, "CLUSTER", "MYID"))
		requireDisjoint(t, addresses, r.pods(t, "{.status.podIP}"))
	})
	step(t, "lose the volume of a primary", func(t *testing.T) {
		primary := r.primary(t)
		pod, id := r.pod(primary), r.ask(t, primary, "CLUSTER", "MYID")
		kubectl(t, "delete", "--wait=false", "pvc/data-"+pod, "pod/"+pod)
		// The preStop hook delays SIGTERM, so the primary dies without a manual failover.
		r.signal(t, primary, "SIGKILL")
		r.settle(t, 3, 1)
		w.check(t)
		require.NotEqual(t, id, r.ask(t, primary, "CLUSTER", "MYID"))
		requireShared(t, 6)
	})
	step(t, "upgrade", func(t *testing.T) {
		before := r.incarnations(t)
		r.upgrade(t, "config.maxmemory=200mb,config.tcp-backlog=512")
		r.settle(t, 3, 1)
		w.check(t)
		requireDisjoint(t, before, r.incarnations(t))
		require.Contains(t, r.ask(t, 0, "INFO", "memory"), "maxmemory:209715200\r")
	})
	step(t, "scale to 4 shards and change a shared setting", func(t *testing.T) {
		before := r.incarnations(t)
		r.upgrade(t, "shards=4,config.maxmemory=300mb")
		r.settle(t, 4, 1)
		require.Empty(t, w.check(t))
		require.Subset(t, r.incarnations(t), before)
		requireShared(t, 8)
		requireMaxmemory(t, 8, "314572800")
	})
	step(t, "scale to 2 shards", func(t *testing.T) {
		before := r.incarnations(t)
		r.upgrade(t, "shards=2")
		r.settle(t, 2, 1)
		require.Empty(t, w.check(t))
		require.Subset(t, before, r.incarnations(t))
	})
	// The new pods get the volumes of forgotten nodes.
	step(t, "roll back to 3 shards", func(t *testing.T) {
		r.helm(t, "rollback", "2", "--wait")
		r.settle(t, 3, 1)
		require.Empty(t, w.check(t))
		requireShared(t, 6)
		requireMaxmemory(t, 6, "209715200")
	})

	w.stop()
	require.Empty(t, w.missing(t, w.keys()))
	t.Logf("%d acknowledged writes, none lost", len(w.keys()))
	require.Equal(t, secrets, r.secret(t, "secrets.conf"))
	require.Equal(t, slices.Repeat([]string{"0"}, 6), r.pods(t, "{.status.containerStatuses[0].restartCount}"))
}

// TestPodsWithExistingSecrets installs and scales a release with TLS and its own password.
func TestPodsWithExistingSecrets(t *testing.T) {
	r := newRelease(t, "tls-clusternode")
	files, err := certgen.WriteFiles(t.TempDir(), r.domain(), "*."+r.domain())
	require.NoError(t, err)
	r.password, r.tls = "a $(POD_NAME) #password", files.ClientConfig()
	r.tls.ServerName = "" // Verify the names that the nodes announce.
	quoted := strconv.Quote(r.password)
	kubectl(t, "create", "secret", "generic", "passwords", "--from-literal", "password="+r.password,
		"--from-literal", "secrets.conf=requirepass "+quoted+"\nmasterauth "+quoted+"\ncluster-secret 0123456789abcdef0123456789abcdef")
	kubectl(t, "create", "secret", "generic", "certificate",
		"--from-file", "ca.crt="+files.CAFile, "--from-file", "tls.crt="+files.CertFile, "--from-file", "tls.key="+files.KeyFile)

	r.helm(t, "install", r.chart, "--wait", "--set",
		"shards=2,persistence.enabled=false,auth.existingSecret=passwords,tls.existingSecret=certificate,config.cluster-durability=sync,config.maxmemory=1gb")
	r.settle(t, 2, 1)
	require.Contains(t, r.ask(t, 0, "CLUSTER", "INFO"), "cluster_bus_authentication:secret+tls")
	w := startWriters(t, r.clientOptions())
	require.Empty(t, w.check(t))
	r.helm(t, "upgrade", r.chart, "--reset-then-reuse-values", "--wait", "--set", "shards=1,replicas=2,config.maxmemory=null")
	r.settle(t, 1, 2)
	require.Empty(t, w.check(t))
	// Neither the shared value nor that of the file that the pod has read stays in effect.
	require.Contains(t, r.ask(t, 0, "INFO", "memory"), "\nmaxmemory:0\r")
}

// primary returns the ordinal of a primary.
func (r *release) primary(t *testing.T) (ordinal int) {
	for !strings.Contains(r.ask(t, ordinal, "INFO", "replication").(string), "role:master") {
		ordinal++
	}
	return ordinal
}

func requireDisjoint(t *testing.T, before, after []string) {
	t.Helper()
	for _, value := range before {
		require.NotContains(t, after, value)
	}
}
