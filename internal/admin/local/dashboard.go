package local

import (
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"syscall"

	"clusternode/config"
	"clusternode/internal/sys/chans"
)

// dashboardOffset keeps the dashboard's default port away from the client and cluster bus ports of clusters on nearby ports.
const dashboardOffset = 2 * busOffset

// defaultDashboardPort returns the dashboard's port for a cluster whose first client port is given.
func defaultDashboardPort(port int) int {
	if port+dashboardOffset > 65535 {
		return port - dashboardOffset
	}
	return port + dashboardOffset
}

// deriveDashboard reads the dashboard's address from a node's configuration.
func (o *localOptions) deriveDashboard(cfg *config.Config) error {
	if o.dashboardPort = int(cfg.Int("dashboard-port")); o.dashboardPort == 0 {
		return nil
	}
	o.clientCerts = o.tls && cfg.Get("tls-auth-clients")[0].Value == "yes"
	bind := cfg.Strings("dashboard-bind")
	if len(bind) == 0 {
		bind = cfg.Strings("bind")
	}
	ip, err := reachableIP("dashboard-bind", bind)
	if err != nil {
		return err
	}
	o.dashboardHost = ip.String()
	if _, err := probePort(o.dashboardHost, 0); err != nil {
		return fmt.Errorf("cannot listen on %s: %w; choose another address with --dashboard-bind", ip, err)
	}
	return nil
}

// localDashboard is the one dashboard of a local cluster. The zero value is a dashboard that is off.
type localDashboard struct {
	node int // that serves it
	port int
}

// openDashboard serves the dashboard from the first running node, on the given port if possible and otherwise on a
// free one. A failure is only a warning, because the cluster works without the dashboard.
func (c *localCluster) openDashboard(port int, stderr io.Writer) {
	c.dashboard = localDashboard{}
	node := c.firstRunning()
	if port == 0 || node < 0 {
		return
	}
	err := c.serveDashboard(node, port)
	if err == nil {
		return
	}
	// Another process can take a free port between the probe and the node's bind.
	for range 5 {
		if c.serveDashboard(node, 0) == nil {
			fmt.Fprintf(stderr, "clusternode local: the dashboard cannot listen on port %d: %v; using port %d instead\n", port, err, c.dashboard.port)
			return
		}
	}
	fmt.Fprintf(stderr, "clusternode local: the dashboard is off because it cannot listen on port %d or any other: %v; check --dashboard-bind\n", port, err)
}

// serveDashboard makes a node serve the dashboard. Port 0 selects a free port.
func (c *localCluster) serveDashboard(node, port int) error {
	port, err := probePort(c.o.dashboardHost, port) // The node would log a busy port, and not return the cause.
	if err == nil {
		err = c.setDashboardPort(node, port)
	}
	if err == nil {
		c.dashboard = localDashboard{node: node, port: port}
	}
	return err
}

func (c *localCluster) setDashboardPort(node, port int) error {
	return c.configs[node].Set([]config.Pair{{Name: "dashboard-port", Value: strconv.Itoa(port)}}, true)
}

// moveDashboard keeps the dashboard available after a node has stopped.
func (c *localCluster) moveDashboard(stopped int, stdout, stderr io.Writer) {
	if c.dashboard.port == 0 || c.dashboard.node != stopped {
		return
	}
	port := int(c.configs[stopped].Int("dashboard-port")) // CONFIG SET may have changed it.
	// A node that was given the dashboard while it stopped may still hold the port. Turning it off cannot fail.
	_ = c.setDashboardPort(stopped, 0)
	if c.openDashboard(port, stderr); c.dashboard.port != 0 {
		fmt.Fprintf(stdout, "Node %s now serves the dashboard at %s\n", c.o.address(c.dashboard.node), c.dashboardURL())
	}
}

// firstRunning returns the index of the first node that has not stopped, or -1.
func (c *localCluster) firstRunning() int {
	for i, s := range c.nodes {
		if !chans.IsClosed(s.Done()) {
			return i
		}
	}
	return -1
}

// describeDashboard tells the user where the dashboard is.
func (c *localCluster) describeDashboard(w io.Writer) {
	if c.dashboard.port == 0 {
		return
	}
	fmt.Fprintf(w, "\nDashboard:  %s\n", c.dashboardURL())
	if c.o.clientCerts {
		fmt.Fprintln(w, "A browser needs the client certificate below, unless you add --tls-auth-clients no.")
	}
}

func (c *localCluster) dashboardURL() string {
	scheme := "http://"
	if c.o.tls {
		scheme = "https://"
	}
	return scheme + net.JoinHostPort(c.o.dashboardHost, strconv.Itoa(c.dashboard.port)) + "/"
}

// probePort listens on a port, or on any for 0, closes it and returns its number. An error names only the cause.
func probePort(host string, port int) (int, error) {
	ln, err := net.Listen("tcp", net.JoinHostPort(host, strconv.Itoa(port)))
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return 0, errno
	} else if err != nil {
		return 0, err
	}
	return ln.Addr().(*net.TCPAddr).Port, ln.Close()
}
