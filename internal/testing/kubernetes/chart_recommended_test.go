//go:build helm

package kubernetes

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/admin/kubehook"
	"clusternode/internal/admin/profile"
	"clusternode/internal/admin/setup"
)

// The values file must give the pods every directive that `clusternode init` gives a machine.
func TestChartRecommendedAgreesWithInit(t *testing.T) {
	options := setup.Options{Dir: t.TempDir()}
	for _, host := range strings.Fields("a b c d e f") {
		options.Nodes = append(options.Nodes, setup.Node{Host: host, Port: 6379})
	}
	written, err := setup.Write(t.Context(), options)
	require.NoError(t, err)
	template, err := os.ReadFile(filepath.Join(options.Dir, "template.conf"))
	require.NoError(t, err)
	machine := config.New()
	_, err = machine.Load([]string{"-"}, strings.NewReader(string(template)+"cluster-autopilot join\n"))
	require.NoError(t, err)

	m := render(t, "--values", recommended)
	pod := m.load(t, decode(t, at(m["Secret-auth"], "data", "secrets.conf")))
	compared := 0
	for line := range strings.Lines(string(template)) {
		switch name, _, _ := strings.Cut(line, " "); name {
		case "#":
		case "metrics-tls": // The probes and the ServiceMonitor use plain HTTP.
		case "cluster-secret":
			require.NotEmpty(t, pod.String(name))
		case "maxmemory":
			require.Equal(t, "60%", written.Directive(name))
			require.EqualValues(t, 2<<30*60/100, pod.Int(name))
		default:
			require.Equal(t, machine.Get(name), pod.Get(name))
			compared++
		}
	}
	require.Greater(t, compared, len(setup.Recommended()))
	for _, port := range []string{"tls-port", "proxy-tls-port", "metrics-port", "dashboard-port"} {
		require.NotZero(t, pod.Int(port), port)
	}
	require.NotContains(t, m.shared(t), "repl-backlog-size", "the Job would take the share of its own memory")
	require.NoError(t, kubehook.Check(filepath.Join(t.TempDir(), "missing"), m.args("Job-check")[3:]))
}

func TestChartRequiresTwoCopiesWithTwoReplicas(t *testing.T) {
	for values, want := range map[string]int64{
		"replicas=1": 0, "replicas=2": 1, "replicas=2,requireTwoCopies=false": 0,
		"replicas=3,config.cluster-min-in-sync-replicas=2": 2,
	} {
		pod := render(t, "--values", recommended, "--set", values).load(t, "")
		require.Equal(t, want, pod.Int("cluster-min-in-sync-replicas"), values)
	}
}

func TestChartProfile(t *testing.T) {
	const domain = "db-clusternode-nodes.apps.svc.cluster.local"
	nodes := []string{"db-clusternode-0." + domain + ":6379", "db-clusternode-1." + domain + ":6379", "db-clusternode-2." + domain + ":6379"}
	read := func(m manifests) profile.Profile {
		require.Equal(t, "/etc/clusternode/config/profile", at(m.env("StatefulSet"), "CLUSTERNODE_PROFILE", "value"))
		file := filepath.Join(t.TempDir(), "profile")
		require.NoError(t, os.WriteFile(file, []byte(at(m["ConfigMap"], "data", "profile").(string)), 0o600))
		p, err := profile.Read(file)
		require.NoError(t, err)
		return p
	}
	require.NotContains(t, render(t).env("StatefulSet"), "CLUSTERNODE_PROFILE")
	require.Equal(t, profile.Profile{Nodes: nodes}, read(render(t, "--set", "profile.enabled=true")))

	m := render(t, "--values", recommended)
	cfg := m.load(t, "")
	require.Equal(t, profile.Profile{Nodes: nodes, TLS: true, SNI: domain,
		CACert: cfg.String("tls-ca-cert-file"), Cert: cfg.String("tls-cert-file"), Key: cfg.String("tls-key-file")}, read(m))
}

// --reuse-values from an older chart lacks the newer values.
func TestChartWithoutNewerValues(t *testing.T) {
	older := render(t, "--is-upgrade", "--set",
		"requireTwoCopies=null,dashboard=null,profile=null,tls.generate=null,tls.extraNames=null,tls.renewal=null")
	require.Equal(t, render(t).pod("StatefulSet"), older.pod("StatefulSet"))
}
