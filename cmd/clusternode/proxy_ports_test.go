package main_test

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/netx/certgen"
)

func TestProxyPortsNeedTheirClientPorts(t *testing.T) {
	t.Parallel()
	files, err := certgen.WriteFiles(t.TempDir(), "127.0.0.1")
	require.NoError(t, err)
	port := freePorts(t, 2)
	client, proxy := strconv.Itoa(port), strconv.Itoa(port+1)
	for want, args := range map[string][]string{
		"proxy-tls-port requires tls-port":         {"--port", client, "--proxy-tls-port", proxy},
		"use proxy-tls-port instead of proxy-port": append(files.Args(), "--port", "0", "--tls-port", client, "--proxy-port", proxy),
	} {
		status, output := run(t, append([]string{"--dir", t.TempDir(), "--bind", "127.0.0.1", "--cluster-enabled", "yes"}, args...)...)
		require.Equal(t, 1, status, output)
		require.Contains(t, output, want)
	}
}
