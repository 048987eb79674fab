//go:build docker

package containers

import (
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// firstDashboard is the default host port of node-1's dashboard.
const firstDashboard = 27001

// awaitDashboard waits until a dashboard replies with the status and a body that satisfies ready.
func awaitDashboard(t *testing.T, port int, path string, status int, ready func(body string) bool) {
	t.Helper()
	client := http.Client{Timeout: patience, Transport: &http.Transport{DisableKeepAlives: true}}
	poll.Passes(t, func(t *poll.Attempt) {
		reply, err := client.Get(fmt.Sprintf("http://127.0.0.1:%d%s", port, path))
		require.NoError(t, err)
		defer reply.Body.Close()
		body, err := io.ReadAll(reply.Body)
		require.NoError(t, err)
		require.Equal(t, status, reply.StatusCode, "%s", body)
		require.True(t, ready(string(body)), "%s", body)
	})
}

// dashboardsShowAllNodes checks that the dashboard of each node reaches every node.
func dashboardsShowAllNodes(t *testing.T) {
	for i := range nodes {
		awaitDashboard(t, firstDashboard+i, "/api/v1/state", http.StatusOK, func(body string) bool {
			return strings.Count(body, `"metrics":`) == len(nodes)
		})
	}
}

// dashboardStaysOnLoopback recreates node-1 with another host address and dashboard port. The cluster has a password.
func dashboardStaysOnLoopback(t *testing.T) {
	port, err := testserver.FreePort()
	require.NoError(t, err)
	t.Setenv("CLUSTER_HOST", "127.0.0.2")
	t.Setenv("CLUSTER_DASHBOARD_PORT_1", strconv.Itoa(port))
	compose(t, "up", "--detach", "--no-deps", "node-1")
	require.Equal(t, "127.0.0.2:7001", docker(t, "port", container(t, "node-1"), "7001"))
	require.Equal(t, fmt.Sprint("127.0.0.1:", port), docker(t, "port", container(t, "node-1"), "8080"))
	awaitDashboard(t, port, "/api/v1/state", http.StatusUnauthorized, func(body string) bool { return !strings.Contains(body, `"nodes"`) })
}
