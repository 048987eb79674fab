package local

import (
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
)

// proxyDefaults precede the user's directives, which can override them.
func (o *localOptions) proxyDefaults() []string {
	if !o.proxy {
		return nil
	}
	return []string{"--cluster-databases", "16", "--cluster-pinned-from", "1"}
}

// proxyDirectives open the proxy port of the node with the given client port.
func (o *localOptions) proxyDirectives(port int) []string {
	switch number := strconv.Itoa(o.proxyPort + port - o.port); {
	case !o.proxy:
		return nil
	case o.certs != nil:
		return []string{"--proxy-tls-port", number}
	default:
		return []string{"--proxy-port", number}
	}
}

func (o *localOptions) checkProxyOptions() error {
	overlaps := func(first int) bool { return first < o.proxyPort+o.nodes() && o.proxyPort < first+o.nodes() }
	switch {
	case !o.proxy:
	case o.sentinel:
		return errors.New("--proxy needs a cluster; remove --sentinel")
	case o.proxyPort < 1 || o.proxyPort > 65536-o.nodes():
		return fmt.Errorf("--proxy-port must be between 1 and %d, to leave room for all nodes", 65536-o.nodes())
	case overlaps(o.port) || overlaps(o.port+busOffset):
		return fmt.Errorf("the proxy ports (%d-%d) overlap the client or cluster bus ports; change --port or --proxy-port", o.proxyPort, o.proxyPort+o.nodes()-1)
	}
	return nil
}

func (o *localOptions) proxyPortsFree() error {
	for i := 0; o.proxy && i < o.nodes(); i++ {
		if err := portFree(o.host, o.proxyPort+i, "--proxy-port"); err != nil {
			return err
		}
	}
	return nil
}

func (o *localOptions) proxyURL(node int) string {
	scheme := "redis://"
	if o.tls {
		scheme = "rediss://"
	}
	return scheme + net.JoinHostPort(o.host, strconv.Itoa(o.proxyPort+node))
}

// describeProxy tells the user the URLs for non-cluster clients.
func (c *localCluster) describeProxy(w io.Writer) {
	if !c.o.proxy || len(c.o.tenants) > 0 {
		return
	}
	databases, pinned := int(c.configs[0].Int("cluster-databases")), int(c.configs[0].Int("cluster-pinned-from"))
	describe := func(first, last int, kind string) {
		which := fmt.Sprintf("databases %d-%d are", first, last)
		if first == last {
			which = fmt.Sprintf("database %d is", first)
		}
		fmt.Fprintf(w, "  %s/%d   %s %s\n", c.o.proxyURL(0), first, which, kind)
	}
	if pinned == 0 || pinned > databases {
		pinned = databases
	}
	fmt.Fprintln(w, "\nNon-cluster clients connect to the proxy:")
	describe(0, pinned-1, "sharded over all primaries")
	if pinned < databases {
		describe(pinned, databases-1, "pinned, each to one shard, so that any application works")
	}
}

// describeProxyLoss names a proxy port that is still open after a node has stopped.
func (c *localCluster) describeProxyLoss(stopped int, w io.Writer) {
	if running := c.firstRunning(); c.o.proxy && running > stopped {
		fmt.Fprintf(w, "Its proxy at %s has stopped too; use %s\n", c.o.proxyURL(stopped), c.o.proxyURL(running))
	}
}
