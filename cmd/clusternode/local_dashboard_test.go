//go:build integration && !race

package main_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// dashboardURL returns the URL that local has printed.
func (p *process) dashboardURL() string {
	found := regexp.MustCompile(`Dashboard: +(\S+)`).FindStringSubmatch(p.output())
	require.NotNil(p.t, found)
	return found[1]
}

func loopbackURL(port int) string { return fmt.Sprintf("http://127.0.0.1:%d/", port) }

// requireDashboard loads the dashboard's page.
func requireDashboard(t *testing.T, url string, secure *tls.Config) {
	t.Helper()
	client := http.Client{Timeout: patience, Transport: &http.Transport{TLSClientConfig: secure, DisableKeepAlives: true}}
	reply, err := client.Get(url)
	require.NoError(t, err)
	defer reply.Body.Close()
	body, err := io.ReadAll(reply.Body)
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, reply.StatusCode, "%s", body)
	require.Contains(t, reply.Header.Get("Content-Type"), "text/html")
}

// portsWithDashboard returns the first of two client ports whose default dashboard port is reserved as well. A higher
// one may be an ephemeral port, which any connection could take.
func portsWithDashboard(t *testing.T) int {
	for {
		if port := freePorts(t, 2); port+20000 < 32000 {
			return port
		}
	}
}

func TestLocalDashboardPorts(t *testing.T) {
	t.Parallel()
	port, chosen, dir := portsWithDashboard(t), freePort(t), t.TempDir()
	// Each run restarts the same cluster, and none inherits the port of the previous one.
	for _, c := range []struct {
		args []string
		port int
		busy bool
	}{
		{[]string{"--dashboard-port", strconv.Itoa(chosen)}, chosen, false},
		{[]string{"--dashboard-port", strconv.Itoa(chosen)}, chosen, true},
		{nil, port + 20000, true},
		{[]string{"--requirepass", "secret"}, port + 20000, false},
		{[]string{"--include", writeFile(t, "a.conf", fmt.Sprintln("dashboard-port", chosen))}, chosen, false},
	} {
		var taken net.Listener
		if c.busy {
			var err error
			taken, err = net.Listen("tcp", fmt.Sprint("127.0.0.1:", c.port))
			require.NoError(t, err)
		}
		p := launch(t, nil, append([]string{"local", "--primaries", "1", "--port", strconv.Itoa(port), "--dir", dir}, c.args...)...)
		p.prints("Ctrl-C stops")
		require.Equal(t, c.busy, p.dashboardURL() != loopbackURL(c.port), c.args)
		require.Equal(t, c.busy, strings.Contains(p.output(), fmt.Sprintf("the dashboard cannot listen on port %d: address already in use", c.port)))
		requireDashboard(t, p.dashboardURL(), nil)
		p.stop()
		if c.busy {
			require.NoError(t, taken.Close())
		}
	}
}

func TestLocalDashboardOff(t *testing.T) {
	t.Parallel()
	p, port := local(t, 1, "--dashboard-port", "0")
	for i := range 2 {
		require.Contains(t, dial(t, port+i).do("CONFIG", "GET", "dashboard-port"), `"0"`)
	}
	require.NotContains(t, p.output(), "Dashboard:")
	p.stop()
}

func TestLocalDashboardOutlivesNodes(t *testing.T) {
	t.Parallel()
	dashboard := freePort(t)
	p, port := local(t, 3, "--dashboard-port", strconv.Itoa(dashboard))
	shutdown := func(nodes ...int) {
		for _, i := range nodes {
			_, err := dial(t, port+i).nc.Write([]byte("SHUTDOWN NOW\r\n"))
			require.NoError(t, err)
		}
	}
	servedBy := func(node int) {
		p.prints(fmt.Sprintf("Node 127.0.0.1:%d now serves the dashboard at %s\n", port+node, loopbackURL(dashboard)))
		requireDashboard(t, loopbackURL(dashboard), nil)
	}
	shutdown(0)
	servedBy(1)
	shutdown(1, 2, 3, 4)
	servedBy(5)
	shutdown(5)
	require.Zero(t, p.wait())
	require.NotContains(t, p.output(), "cannot listen")
}

func TestLocalDashboardAddressAndTLS(t *testing.T) {
	t.Parallel()
	const other = "127.0.0.2"
	ln, err := net.Listen("tcp", other+":0")
	if err != nil {
		t.Skipf("the address is not available: %v", err)
	}
	ln.Close()
	for _, c := range []struct{ option, open, closed string }{{"--bind", "127.0.0.1", other}, {"--dashboard-bind", other, "127.0.0.1"}} {
		dir, dashboard := t.TempDir(), strconv.Itoa(freePort(t))
		p, _ := local(t, 1, "--tls", "--tls-auth-clients", "no", "--dir", dir, "--dashboard-port", dashboard, c.option, other)
		require.Equal(t, "https://"+c.open+":"+dashboard+"/", p.dashboardURL())
		require.NotContains(t, p.output(), "client certificate")
		roots := x509.NewCertPool()
		require.True(t, roots.AppendCertsFromPEM([]byte(readFile(t, filepath.Join(dir, "tls", "ca.crt")))))
		requireDashboard(t, p.dashboardURL(), &tls.Config{RootCAs: roots})
		_, err := net.DialTimeout("tcp", c.closed+":"+dashboard, patience)
		require.Error(t, err)
		p.stop()
	}
}

func TestLocalDashboardBadOptions(t *testing.T) {
	t.Parallel()
	for args, want := range map[string]string{
		"--dashboard-port 65536":                "--dashboard-port: argument must be between 0 and 65535",
		"--sentinel --dashboard-port 8000":      "cannot set dashboard-port: --sentinel runs no cluster",
		"--sentinel --dashboard-bind 127.0.0.1": "cannot set dashboard-bind: --sentinel runs no cluster",
	} {
		status, out := run(t, append([]string{"local", "--port", strconv.Itoa(freePorts(t, 6))}, strings.Fields(args)...)...)
		require.Equal(t, 1, status, args)
		require.Contains(t, out, want)
	}
}
