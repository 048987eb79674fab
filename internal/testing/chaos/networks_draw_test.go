//go:build oracle

package chaos

import (
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"strings"
	"testing"

	"clusternode/internal/testing/testserver"
)

// network is a drawn deployment of six nodes. The tools and the clients run on the router.
type network struct {
	IPv6 bool

	Containers  int  // so many nodes run in containers behind NAT, and the others on their machines
	Shared      bool // two containers share a machine
	SamePrivate bool // all machines give their containers the same private addresses
	Hairpin     bool // a container reaches the published ports of its own machine
	Mapped      bool // a published port differs from the container's

	Second   string // "alias" or "interface": the machines have a second address, at which the nodes are met
	BindsOne bool   // a node on a machine listens only on the address at which it is met

	AnnounceIP                           string // "address", "name", "private" or ""
	AnnouncePort, AnnounceBusPort        bool
	AnnounceHostname, AnnounceForClients bool
	LateNames                            bool // names resolve only some seconds after the nodes are met

	Moves string // "one" or "all": machines restart with new addresses
}

const networkNodes = 6

func drawNetwork(seed uint64) network {
	r := rand.New(rand.NewPCG(seed, 91))
	chance := func(percent int) bool { return r.IntN(100) < percent }
	pick := func(values ...string) string { return values[r.IntN(len(values))] }
	n := network{
		IPv6: chance(25), Containers: []int{0, 2, 4, 6, 6}[r.IntN(5)], Shared: chance(30), SamePrivate: chance(50),
		Hairpin: chance(60), Second: pick("", "", "alias", "interface"), BindsOne: chance(40),
		AnnounceIP:       pick("", "", "", "", "", "address", "address", "name", "name", "private"),
		AnnounceHostname: chance(35), AnnounceForClients: chance(20), LateNames: chance(40),
		Moves: pick("one", "all"),
	}
	n.Mapped = n.Shared || chance(25)
	// Mapped ports usually come with their directives, because nothing works without them.
	n.AnnouncePort, n.AnnounceBusPort = chance(30) || n.Mapped && chance(85), chance(30) || n.Mapped && chance(85)
	return n
}

// machine is a host with the addresses that a network gives it.
type machine struct {
	host
	number int // distinguishes its subnets
	last   int // the last part of its addresses
	ports  strings.Builder
}

// seat is where one node runs.
type seat struct {
	*testserver.Server
	machine   *machine
	namespace string
	private   string // the address of its container, or ""
	name      string
	dir       string
	port      int // as published
}

// campus is a network that has been built.
type campus struct {
	network
	*Cluster
	dns   *resolver
	seats []*seat
}

// addr returns an address in one of a machine's subnets. Subnet 0 has the default route.
func (n network) addr(subnet, machine, last int) string {
	if n.IPv6 {
		return fmt.Sprintf("fd00:%x:%x::%d", subnet+1, machine, last)
	}
	return fmt.Sprintf("10.%d.%d.%d", 128+32*subnet+machine/256, machine%256, last)
}

// onLink returns the arguments of `ip addr` for an address.
func (n network) onLink(addr string) string {
	if n.IPv6 {
		return addr + "/64 nodad"
	}
	return addr + "/24"
}

// public is the address at which a machine is met.
func (n network) public(m *machine) string {
	switch n.Second {
	case "alias":
		return n.addr(0, m.number, m.last+100)
	case "interface":
		return n.addr(1, m.number, m.last)
	}
	return n.addr(0, m.number, m.last)
}

func (s *campus) endpoint(at *seat) string {
	return net.JoinHostPort(s.public(at.machine), strconv.Itoa(at.port))
}

func (s *campus) ip(namespace, format string, args ...any) {
	s.t.Helper()
	command := []string{"ip", "-batch", "-"}
	if namespace != "" {
		command = []string{"ip", "-netns", namespace, "-batch", "-"}
	}
	s.must(tool(fmt.Sprintf(format, args...)+"\n", command...))
}

// addNamespace makes a namespace that forwards packets, and whose IPv6 addresses work at once.
func (s *campus) addNamespace(name string) {
	s.ip("", "netns add %s", name)
	s.t.Cleanup(func() { s.ip("", "netns delete %s", name) })
	s.ip(name, "link set lo up")
	s.must(tool("", append(host{name: name}.inside(), "sh", "-c", forwardAll)...))
}

const forwardAll = "cd /proc/sys/net && echo 1 >ipv4/ip_forward && echo 1 >ipv6/conf/all/forwarding && " +
	"echo 0 >ipv6/conf/default/accept_dad && echo 0 >ipv4/conf/all/rp_filter && echo 0 >ipv4/conf/default/rp_filter"

func (s *campus) addMachine() *machine {
	m := &machine{number: int(hosts.Add(1)), last: 2}
	m.name = fmt.Sprint("site", m.number)
	s.addNamespace(m.name)
	for subnet := range 2 {
		s.ip("", "link add %[1]s-%[2]d type veth peer name eth%[2]d netns %[1]s\naddr add %[3]s dev %[1]s-%[2]d\n"+
			"link set %[1]s-%[2]d up", m.name, subnet, s.onLink(s.addr(subnet, m.number, 1)))
		s.ip(m.name, "link set eth%d up", subnet)
	}
	s.assign(m)
	return m
}

// assign gives a machine its current addresses and routes.
func (s *campus) assign(m *machine) {
	s.ip(m.name, "addr flush dev eth0 scope global\naddr flush dev eth1 scope global")
	own := s.addr(0, m.number, m.last)
	s.ip(m.name, "addr add %s dev eth0\nroute replace default via %s src %s", s.onLink(own), s.addr(0, m.number, 1), own)
	switch s.Second {
	case "alias":
		s.ip(m.name, "addr add %s dev eth0", s.onLink(s.public(m)))
	case "interface":
		subnets := map[bool]string{false: "10.160.0.0/11", true: "fd00:2::/32"}[s.IPv6]
		s.ip(m.name, "addr add %s dev eth1\nroute replace %s via %s", s.onLink(s.public(m)),
			subnets, s.addr(1, m.number, 1))
	}
}

// addContainer puts a seat behind its machine's NAT, and publishes its ports as Docker does.
func (s *campus) addContainer(at *seat, index int) {
	m, subnet := at.machine, index
	if s.SamePrivate {
		subnet = index % 2 * map[bool]int{true: 1}[s.Shared]
	}
	at.namespace, at.private = fmt.Sprintf("%s-c%d", m.name, index), s.addr(2, subnet, 2)
	gateway := s.addr(2, subnet, 1)
	s.addNamespace(at.namespace)
	s.ip(m.name, "link add c%[1]d type veth peer name eth0 netns %[2]s\naddr add %[3]s dev c%[1]d\nlink set c%[1]d up",
		index, at.namespace, s.onLink(gateway))
	s.ip(at.namespace, "link set eth0 up\naddr add %s dev eth0\nroute add default via %s", s.onLink(at.private), gateway)
	if s.Mapped {
		at.port = 7000 + index
	}
	from, family := `iifname "eth*"`, map[bool]string{false: "ip", true: "ip6"}[s.IPv6]
	if s.Hairpin {
		from = ""
	}
	for _, offset := range []int{0, 10000} {
		fmt.Fprintf(&m.ports, "%s fib daddr type local tcp dport %d dnat %s to %s\n",
			from, at.port+offset, family, net.JoinHostPort(at.private, strconv.Itoa(6379+offset)))
	}
	s.must(tool(fmt.Sprintf(`flush ruleset
table inet docker {
	chain published { type nat hook prerouting priority -100;
%s	}
	chain outgoing { type nat hook postrouting priority 100;
		oifname "eth*" masquerade
		iifname "c*" ct status dnat masquerade
	}
}
`, m.ports.String()), append(m.inside(), "nft", "-f", "-")...))
}

// build makes the namespaces of a network. Packets to an address that does not exist are dropped without an answer.
func (n network) build(t *testing.T, bin testserver.Binary) *campus {
	s := &campus{network: n, Cluster: newCluster(t, Plan{Server: bin})}
	s.must(tool("", "sh", "-c", forwardAll))
	var m *machine
	for i := range networkNodes {
		contained := i < n.Containers
		if !contained || !n.Shared || i%2 == 0 {
			m = s.addMachine()
		}
		at := &seat{machine: m, namespace: m.name, name: fmt.Sprintf("node%d.test", i), dir: t.TempDir(), port: 6379}
		if contained {
			s.addContainer(at, i)
		}
		s.seats = append(s.seats, at)
	}
	s.ip("", "route replace blackhole %s", map[bool]string{false: "10.192.0.0/11", true: "fd00:3::/32"}[n.IPv6])
	s.dns = s.startResolver(n.addr(0, s.seats[0].machine.number, 1))
	return s
}

// directives returns the command line of a node.
func (s *campus) directives(at *seat) []string {
	public, bind := s.public(at.machine), "* -::*"
	if s.BindsOne && at.private == "" {
		bind = public
	}
	args := "--port 6379 --protected-mode no --cluster-enabled yes --cluster-node-timeout 2000 " +
		"--repl-diskless-sync-delay 0 --repl-ping-replica-period 1 --appendonly yes --bind " + bind
	announce := func(wanted bool, name string, value any) {
		if wanted {
			args += fmt.Sprintf(" --cluster-announce-%s %v", name, value)
		}
	}
	announce(s.AnnounceIP == "address", "ip", public)
	announce(s.AnnounceIP == "name", "ip", at.name)
	announce(s.AnnounceIP == "private" && at.private != "", "ip", at.private)
	announce(s.AnnouncePort, "port", at.port)
	announce(s.AnnounceBusPort, "bus-port", at.port+10000)
	announce(s.AnnounceHostname, "hostname", at.name+" --cluster-preferred-endpoint-type hostname")
	if !strings.HasPrefix(s.Server.Name, "redis") { // Redis lacks these, and runs without them
		announce(s.AnnounceForClients, map[bool]string{false: "client-ipv4", true: "client-ipv6"}[s.IPv6], public)
		announce(s.AnnounceForClients, "client-port", at.port)
	}
	return strings.Fields(args)
}
