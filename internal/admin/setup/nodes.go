package setup

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"clusternode/internal/netx/netaddr"
)

const defaultPort = 6379

// Node is one node of the set-up.
type Node struct {
	Host string // a DNS name in lower case, or an IP address in canonical form
	Port int

	Zone, Region string // may be empty
}

// maxHost leaves room for the port and a temporary suffix in a file name, and in the name of a systemd unit.
const maxHost = 220

var dnsName = sync.OnceValue(func() *regexp.Regexp {
	const label = `[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?`
	return regexp.MustCompile(`^(` + label + `\.)*` + label + `$`)
})

// ParseNode parses HOST[:PORT].
func ParseNode(text string) (Node, error) {
	if strings.Contains(text, "@") || strings.Contains(text, "://") { // It may contain a password, so it is not quoted.
		return Node{}, errors.New("give each node as HOST or HOST:PORT, without a scheme or a user")
	}
	address := text
	bare := strings.TrimSuffix(strings.TrimPrefix(text, "["), "]")
	if _, err := netip.ParseAddr(bare); err == nil || !strings.Contains(text, ":") {
		address = net.JoinHostPort(bare, strconv.Itoa(defaultPort))
	}
	parsed, err := netaddr.ParseNode(address)
	if err != nil {
		return Node{}, fmt.Errorf("%q is not HOST or HOST:PORT", text)
	}
	host, err := ParseHost(parsed.Host)
	return Node{Host: host, Port: parsed.Port}, err
}

// ParseHost validates an IP address or a DNS name, and returns its canonical form.
func ParseHost(text string) (string, error) {
	if ip, err := netip.ParseAddr(text); err == nil {
		ip = ip.Unmap()
		if ip.IsUnspecified() || ip.IsMulticast() || ip.Zone() != "" {
			return "", fmt.Errorf("%q is not an address at which other hosts can reach a node", text)
		}
		return ip.String(), nil
	}
	name := strings.TrimSuffix(strings.ToLower(text), ".")
	lastLabel := name[strings.LastIndexByte(name, '.')+1:] // Only digits there mean a mistyped IP address.
	if len(name) > maxHost || !dnsName().MatchString(name) || strings.Trim(lastLabel, "0123456789") == "" {
		return "", fmt.Errorf("%q is not an IP address, or a host name of up to %d letters, digits, hyphens and dots", text, maxHost)
	}
	return name, nil
}

// Addr is the address for cluster clients.
func (n Node) Addr() string { return net.JoinHostPort(n.Host, strconv.Itoa(n.Port)) }

// Name is the name of the node and of its folder.
func (n Node) Name() string { return strings.ReplaceAll(n.Host, ":", "_") + "-" + strconv.Itoa(n.Port) }

// Local reports whether the node runs on the machine that has the directory.
func (n Node) Local() bool { return n.Host == "localhost" || net.ParseIP(n.Host).IsLoopback() }

func (n Node) hasDNSName() bool { return net.ParseIP(n.Host) == nil }

// machine is equal for nodes that are known to share their memory.
func (n Node) machine() string {
	if n.Local() {
		return "localhost"
	}
	return n.Host
}

// portOffsets give a node's other ports. They are far apart, so that the nodes of a host can have consecutive client ports.
var portOffsets = []struct {
	directive string
	offset    int
}{{"tls-port", 0}, {"proxy-tls-port", 1000}, {"metrics-port", 2000}, {"dashboard-port", 3000}, {"cluster-port", 10000}}

// port returns the port of a directive, which is 0 if the template turns it off.
func (n Node) port(directive string, template lines) int {
	if fixed, err := strconv.Atoi(template.value(directive)); err == nil {
		return fixed
	}
	for _, p := range portOffsets {
		if p.directive == directive {
			return n.Port + p.offset
		}
	}
	return 0
}

// checkNodes returns an error if the nodes cannot form one cluster.
func checkNodes(nodes []Node, template lines) error {
	users := map[string]string{} // by HOST:PORT
	for _, n := range nodes {
		switch first := nodes[0]; {
		case n.Host == ClusterName:
			return fmt.Errorf("%s is the name of the whole cluster in the certificates. Give the host another", n.Host)
		case n.hasDNSName() != first.hasDNSName():
			return fmt.Errorf("%s and %s are a name and an IP address. Use one kind for all nodes, because redirections must match the certificates", first.Host, n.Host)
		case n.Local() != first.Local():
			return fmt.Errorf("%s and %s cannot reach each other, because one is a loopback address", first.Host, n.Host)
		}
		for _, p := range portOffsets {
			port := n.port(p.directive, template)
			address := net.JoinHostPort(n.Host, strconv.Itoa(port))
			user := "the " + p.directive + " of " + n.Addr()
			switch other := users[address]; {
			case port > 65535:
				return fmt.Errorf("%s would be %d. Choose a port of at most 55535", user, port)
			case other == user:
				return fmt.Errorf("%s is listed twice. Give each node of a host its own port, such as %d and %d", n.Addr(), n.Port, n.Port+1)
			case other != "" && port != 0:
				return fmt.Errorf("%s and %s would both be %d. Choose other ports", other, user, port)
			}
			users[address] = user
		}
	}
	return nil
}

// mostPerMachine returns the number of nodes on the machine that has the most.
func mostPerMachine(nodes []Node) (most int) {
	counts := map[string]int{}
	for _, n := range nodes {
		counts[n.machine()]++
		most = max(most, counts[n.machine()])
	}
	return most
}
