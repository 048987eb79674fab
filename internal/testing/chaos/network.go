package chaos

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
)

// hosts counts the hosts of this world; each has a /24 network of its own.
var hosts atomic.Int32

// host is a place in the network with one address.
//
//	                    router: where the test, its clients and the rules are
//	                   /       |       \
//	10.77.1.1  10.77.2.1  10.77.3.1    one cable (a veth pair) to each host
//	    |          |          |
//	10.77.1.2  10.77.2.2  10.77.3.2    a node on each
type host struct {
	name string // of the network namespace and of its cable at the router
	addr string
}

// neighbor is another address in the host's network. The router has number 1.
func (h host) neighbor(number int) string {
	return h.addr[:strings.LastIndexByte(h.addr, '.')+1] + strconv.Itoa(number)
}

// newHost connects another host to the router.
func newHost() (host, error) {
	n := hosts.Add(1)
	h := host{name: fmt.Sprintf("host%d", n), addr: fmt.Sprintf("10.%d.%d.2", 77+n/256, n%256)}
	router := h.neighbor(1)
	if err := tool("", "ip", "netns", "add", h.name); err != nil {
		return h, err
	}
	if err := tool(fmt.Sprintf(`link add %[1]s type veth peer name eth0 netns %[1]s
addr add %[2]s/24 dev %[1]s
link set %[1]s up
`, h.name, router), "ip", "-batch", "-"); err != nil {
		return h, err
	}
	return h, tool(fmt.Sprintf(`link set lo up
addr add %s/24 dev eth0
link set eth0 up
route add default via %s
`, h.addr, router), "ip", "-netns", h.name, "-batch", "-")
}

// useCubic gives the host Linux's usual congestion control, whatever this machine has. On a busy machine the delay of a detour varies
// so much that BBR sends far less than the link carries.
func (h host) useCubic() error {
	return tool("", "ip", "-netns", h.name, "route", "change", "default", "via", h.neighbor(1), "congctl", "cubic")
}

// inside is the command that runs another one on the host. It becomes that other one, so that signals reach it.
func (h host) inside() []string { return []string{"nsenter", "--net=/run/netns/" + h.name} }

// loss is a rule of the router: so many of a hundred packets from some hosts to others do not arrive.
type loss struct {
	from, to []string // addresses
	percent  int
}

// ruleset is what the router has to do, for nft. Packets between clients and nodes are not forwarded and so never lost.
func ruleset(table string, losses []loss) string {
	var b strings.Builder
	fmt.Fprintf(&b, "add table ip %[1]s\ndelete table ip %[1]s\ntable ip %[1]s {\n\tchain between {\n\t\ttype filter hook forward priority 0\n", table)
	for _, l := range losses {
		if len(l.from) == 0 || len(l.to) == 0 {
			continue
		}
		chance := ""
		if l.percent < 100 {
			chance = fmt.Sprintf(" numgen random mod 100 < %d", l.percent)
		}
		fmt.Fprintf(&b, "\t\tip saddr { %s } ip daddr { %s }%s drop\n", strings.Join(l.from, ", "), strings.Join(l.to, ", "), chance)
	}
	b.WriteString("\t}\n}\n")
	return b.String()
}

// between is what loses everything between groups, in both directions.
func between(groups [][]string) []loss {
	var losses []loss
	for i, from := range groups {
		to := slices.Concat(append(slices.Clone(groups[:i]), groups[i+1:]...)...)
		losses = append(losses, loss{from: from, to: to, percent: 100})
	}
	return losses
}
