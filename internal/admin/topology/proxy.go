package topology

import (
	"context"
	"fmt"
	"net"
	"strings"
	"time"

	"clusternode/internal/admin/client"
)

// ProxyPortError says that an address is a proxy port, and why the tool did not continue on the node's client port.
type ProxyPortError struct {
	Addr    string
	Tenant  string // that the login belongs to, or ""
	Tenants bool   // the cluster has tenants

	ClientAddr string // the client port as the node knows it; "" for a tenant, to which it is hidden
	ClientTLS  bool
	obstacle   string
}

func (e *ProxyPortError) Error() string {
	if e.Tenant != "" {
		return fmt.Sprintf("%s is a proxy port, and the login is that of tenant %.80s. This needs a node's client port and an administrator's login", e.Addr, e.Tenant)
	}
	return fmt.Sprintf("%s is a proxy port, which hides the cluster. The node's client port is %s, %s", e.Addr, e.ClientAddr, e.obstacle)
}

// NeedsClientPort returns a *ProxyPortError if the view is that of a proxy port, which LookSide shows as a standalone server.
func (v *View) NeedsClientPort() error {
	if v.Proxy == nil {
		return nil
	}
	return v.Proxy
}

// Enter connects to a node, and calls first with the connection, which it closes if first fails. If addr turns out to be
// a proxy port, Enter does the same on the node's client port, or returns a *ProxyPortError.
func Enter(ctx context.Context, addr string, who client.Credentials, first func(*client.Conn) error) error {
	for redirected := false; ; redirected = true {
		c, err := client.Dial(ctx, addr, who)
		if err != nil {
			return err
		}
		if err = first(c); err == nil {
			return nil
		}
		if !redirected {
			addr, err = clientAddress(ctx, c, who, err)
		}
		c.Close()
		if err != nil {
			return err
		}
	}
}

// clientAddress is for a connection whose cluster command has failed with refusal. If it is a connection to a proxy
// port, clientAddress returns the client port of the same node, or a *ProxyPortError. Otherwise it returns refusal.
func clientAddress(ctx context.Context, c *client.Conn, who client.Credentials, refusal error) (string, error) {
	if !strings.Contains(client.ErrorReply(refusal), "cluster support disabled") {
		return "", refusal
	}
	info, _ := c.Text("INFO") // Without it, a proxy port cannot be told from a standalone server.
	if !IsProxyPort(info) {
		return "", refusal
	}
	addr, stay := leaveProxy(ctx, c, who, info)
	if stay != nil {
		return "", stay
	}
	return addr, nil
}

// IsProxyPort reads the reply to INFO. A node in standalone mode has no proxy and no tenants.
func IsProxyPort(info string) bool {
	proxied := client.InfoNumber(info, "proxy_clients") > 0 || client.InfoField(info, "tenant") != ""
	return proxied && client.InfoField(info, "cluster_enabled") == "0"
}

// leaveProxy returns the client port of the node whose proxy port c is connected to.
func leaveProxy(ctx context.Context, c *client.Conn, who client.Credentials, info string) (addr string, stay *ProxyPortError) {
	stay = &ProxyPortError{Addr: c.Addr, Tenant: client.InfoField(info, "tenant"), Tenants: client.InfoNumber(info, "cluster_shared_tenants") > 0}
	if stay.Tenant != "" {
		return "", stay
	}
	plainPort, tlsPort := listenerPort(info, "listener0"), listenerPort(info, "listener2")
	stay.ClientTLS = plainPort == "" || c.Secure && tlsPort != ""
	port := plainPort
	if stay.ClientTLS {
		port = tlsPort
	}
	local := localAddress(c)
	host, _, err := net.SplitHostPort(local)
	if err != nil {
		host, _, _ = net.SplitHostPort(c.Addr)
	}
	stay.ClientAddr = net.JoinHostPort(host, port)
	switch {
	case stay.ClientTLS && !c.Secure:
		stay.obstacle = "which needs TLS"
	case !stay.ClientTLS && c.Secure:
		stay.obstacle = "which has no TLS"
	case local != c.Socket.RemoteAddr().String(): // From here, that port may be another server, which must not get the password.
		stay.obstacle = "but this connection may pass through a load balancer or a forwarded port"
	}
	if stay.obstacle != "" {
		return "", stay
	}
	addr = stay.ClientAddr
	if c.Secure && !who.TLS.InsecureSkipVerify { // The certificate is verified against the name.
		name, _, _ := net.SplitHostPort(c.Addr)
		addr = net.JoinHostPort(name, port)
	}
	if err := checkClientPort(ctx, addr, who); err != nil {
		stay.obstacle = fmt.Sprintf("which cannot be used from here: %v", err)
		return "", stay
	}
	return addr, nil
}

// listenerPort returns "" if INFO has no such listener.
func listenerPort(info, listener string) string {
	_, port, _ := strings.Cut(client.InfoField(info, listener), ",port=")
	return port
}

// localAddress returns the address at which the node has accepted the connection, or "".
func localAddress(c *client.Conn) string {
	line, _ := c.Text("CLIENT", "INFO")
	for field := range strings.FieldsSeq(line) {
		if addr, ok := strings.CutPrefix(field, "laddr="); ok {
			return addr
		}
	}
	return ""
}

// checkClientPort fails unless a node answers at addr in cluster mode.
func checkClientPort(ctx context.Context, addr string, who client.Credentials) error {
	const limit = 3 * time.Second // A firewall may drop the connection.
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	c, err := client.DialOnce(ctx, addr, who)
	if err != nil {
		return err
	}
	defer c.Close()
	info, err := c.DoWithin(limit, "INFO", "cluster")
	if err == nil && client.InfoField(info.Str, "cluster_enabled") != "1" {
		return fmt.Errorf("%s is not in cluster mode", addr)
	}
	return err
}
