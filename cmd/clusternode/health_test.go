package main_test

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/netx/certgen"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

func TestHealth(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for name, directives := range map[string][]string{
		"plain": nil, "with a password": {"--requirepass", "secret"},
		"without its primary": {"--replicaof", "127.0.0.1 1", "--replica-serve-stale-data", "no"},
		"without permission":  {"--user", "default", "on", "nopass", "-@all"},
	} {
		_, port := serve(t, directives...)
		status, out := run(t, "health", strconv.Itoa(port))
		require.Zero(t, status, name)
		require.Empty(t, out, name)
		status, out = run(t, "health", "redis://:wrong@localhost:"+strconv.Itoa(port))
		require.Zero(t, status, out)
	}
	status, out := run(t, "health", strconv.Itoa(freePorts(t, 1)))
	require.Equal(t, 1, status)
	require.Contains(t, out, "connection refused")
	for _, wrong := range [][]string{{"x y"}, {"redis://127.0.0.1:1/2"}, {"0"}, {"1", "2"}, {"--cert", "a"}, {"--bogus"}} {
		status, out = run(t, append([]string{"health"}, wrong...)...)
		require.Equal(t, 2, status)
		require.Contains(t, out, "Usage: clusternode health")
	}
}

func TestHealthWithTLS(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	files, err := certgen.WriteFiles(t.TempDir())
	require.NoError(t, err)
	other, err := certgen.WriteFiles(t.TempDir())
	require.NoError(t, err)
	for _, directives := range [][]string{nil, {"--tls-auth-clients", "no"}, {"--tls-protocols", "TLSv1.2"}} {
		s := testserver.Start(t, program(t), testserver.Options{TLS: files.ClientConfig(), Args: append(files.Args(), directives...)})
		health := []string{"health", strconv.Itoa(s.Port)}
		for _, options := range [][]string{nil, {"--tls"}, {"--cert", files.CertFile, "--key", files.KeyFile}} {
			status, out := run(t, append(health, options...)...)
			require.Zero(t, status, "%v %v: %s", directives, options, out)
		}
		if directives == nil {
			status, out := run(t, append(health, "--cert", other.CertFile, "--key", other.KeyFile)...)
			require.Equal(t, 1, status, out)
		}
	}
}
