package member

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"clusternode/cluster"
	"clusternode/internal/netx/netaddr"
)

// fewestSeeds is the length up to which a list that has lost a seed is filled, even if it was shorter.
const fewestSeeds = 3

// addressesOf returns the client addresses that members announce, with IP addresses and with hostnames.
func addressesOf(members ...cluster.Contact) (all []netaddr.Node) {
	for _, c := range members {
		for _, host := range [...]string{c.IP, strings.ToLower(c.Hostname)} {
			for _, port := range [...]int{c.TLSPort, c.Port} {
				if host != "" && port != 0 {
					all = append(all, netaddr.Node{Host: host, Port: port})
				}
			}
		}
	}
	return all
}

// seedAddressOf returns the client address of an entry of cluster-seeds, or the zero value if it is invalid.
func seedAddressOf(entry string) netaddr.Node {
	seed, _ := netaddr.ParseNode(entry)
	return netaddr.Node{Host: strings.ToLower(seed.Host), Port: seed.Port}
}

func isIP(host string) bool {
	_, err := netip.ParseAddr(host)
	return err == nil
}

// seedFollower keeps cluster-seeds current. It drops only what was a member's own address, so a name that stands for
// many nodes stays, and so does a node that has yet to join.
type seedFollower struct {
	members   []cluster.Contact
	wasMember func(host string, port int) bool
	secure    bool // nodes meet each other at their TLS ports
}

// follow replaces the seeds that have left with members that are not listed, so that the list outlasts its first nodes.
func (f seedFollower) follow(entries []string) []string {
	var dropped netaddr.Node
	kept := slices.DeleteFunc(slices.Clone(entries), func(entry string) bool {
		seed := seedAddressOf(entry)
		left := f.wasMember(seed.Host, seed.Port) && !slices.Contains(addressesOf(f.members...), seed)
		if left {
			dropped = seed
		}
		return left
	})
	if len(kept) == len(entries) {
		return entries
	}
	for _, c := range f.members {
		isListed := func(entry string) bool { return slices.Contains(addressesOf(c), seedAddressOf(entry)) }
		entry := f.entryFor(c, isIP(dropped.Host))
		if entry != "" && len(kept) < max(len(entries), fewestSeeds) && !slices.ContainsFunc(kept, isListed) {
			kept = append(kept, entry)
		}
	}
	if len(kept) == 0 {
		return entries
	}
	return kept
}

// entryFor returns a seed that leads to a member, or "" if it announces no such address.
func (f seedFollower) entryFor(c cluster.Contact, byIP bool) string {
	address := netaddr.Node{Host: c.Hostname, Port: c.Port}
	if byIP {
		address.Host = c.IP
	}
	if f.secure {
		address.Port = c.TLSPort
	}
	switch {
	case address.Host == "" || address.Port == 0:
		return ""
	case c.BusPort != address.Port+cluster.BusPortOffset:
		return address.HostPort() + "@" + strconv.Itoa(c.BusPort)
	}
	return address.HostPort()
}

// dropFormerSeeds leaves the seeds as they are if it cannot change their file. The health check then reports them.
func (b *Member) dropFormerSeeds(v *cluster.View) {
	f := seedFollower{v.Contacts(), v.Autopilot().WasMember, b.cfg.Int("port") == 0 || b.cfg.Bool("tls-cluster")}
	before := strings.Fields(b.cfg.String("cluster-seeds"))
	if slices.Equal(f.follow(before), before) {
		return
	}
	if err := b.cfg.EditSeeds(f.follow); err != nil {
		b.log.Verbose("Cannot drop a former member from cluster-seeds: %v", err)
		return
	}
	b.log.Notice("A seed is no longer the address of a member. cluster-seeds is now %s", b.cfg.String("cluster-seeds"))
}
