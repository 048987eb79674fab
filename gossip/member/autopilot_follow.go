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

// addressForm is one of the ways to address a member.
type addressForm struct{ named, secure bool }

var addressForms = []addressForm{{false, false}, {false, true}, {true, false}, {true, true}}

// of reports false if the member announces no such address.
func (f addressForm) of(c cluster.Contact) (netaddr.Node, bool) {
	n := netaddr.Node{Host: c.IP, Port: c.Port}
	if f.named {
		n.Host = strings.ToLower(c.Hostname)
	}
	if f.secure {
		n.Port = c.TLSPort
	}
	return n, n.Host != "" && n.Port != 0
}

func addressesOf(members []cluster.Contact) (all []netaddr.Node) {
	for _, c := range members {
		for _, form := range addressForms {
			if address, ok := form.of(c); ok {
				all = append(all, address)
			}
		}
	}
	return all
}

// addressOwner is the member that has announced an address last.
type addressOwner struct {
	id   string
	form addressForm
}

// seedFollower remembers the addresses of the members. Only such an address is ever dropped from cluster-seeds, so a name
// that stands for many nodes stays, and so does a node that has yet to join.
type seedFollower map[netaddr.Node]addressOwner

func (f seedFollower) observe(members []cluster.Contact) {
	for _, c := range members {
		for _, form := range addressForms {
			if address, ok := form.of(c); ok {
				f[address] = addressOwner{c.ID, form}
			}
		}
	}
}

// left reports whether a seed is the address of a member that was forgotten, or has moved. observe must have seen the members.
func (f seedFollower) left(entry string, members []cluster.Contact) (addressForm, bool) {
	seed := seedKey(entry)
	owner, known := f[seed]
	return owner.form, known && !slices.ContainsFunc(members, func(c cluster.Contact) bool {
		address, announced := owner.form.of(c)
		return c.ID == owner.id && (!announced || address == seed)
	})
}

// seedKey returns the client address of an entry of cluster-seeds.
func seedKey(entry string) netaddr.Node {
	seed, _ := netaddr.ParseNode(entry) // no member has the zero value
	if _, err := netip.ParseAddr(seed.Host); err != nil {
		seed.Host = strings.ToLower(seed.Host)
	}
	return netaddr.Node{Host: seed.Host, Port: seed.Port}
}

// follow replaces the seeds that have left with members that are not listed, so that the list outlasts all its first nodes.
func (f seedFollower) follow(entries []string, members []cluster.Contact) []string {
	var form addressForm
	kept := slices.DeleteFunc(slices.Clone(entries), func(entry string) bool {
		had, left := f.left(entry, members)
		if left {
			form = had
		}
		return left
	})
	if len(kept) == len(entries) {
		return entries
	}
	for _, c := range members {
		address, announced := form.of(c)
		listed := slices.ContainsFunc(kept, func(entry string) bool { return f[seedKey(entry)].id == c.ID })
		if !announced || listed || len(kept) >= max(len(entries), fewestSeeds) {
			continue
		}
		entry := address.HostPort()
		if c.BusPort != address.Port+cluster.BusPortOffset {
			entry += "@" + strconv.Itoa(c.BusPort)
		}
		kept = append(kept, entry)
	}
	if len(kept) == 0 {
		return entries
	}
	return kept
}

// dropFormerSeeds leaves the seeds as they are if it cannot change their file. The health check then reports them.
func (b *Member) dropFormerSeeds(f seedFollower, members []cluster.Contact) {
	before := strings.Fields(b.cfg.String("cluster-seeds"))
	follow := func(entries []string) []string { return f.follow(entries, members) }
	if slices.Equal(follow(before), before) {
		return
	}
	if err := b.cfg.EditSeeds(follow); err != nil {
		b.log.Verbose("Cannot drop a former member from cluster-seeds: %v", err)
		return
	}
	b.log.Notice("A seed is no longer the address of a member. cluster-seeds is now %s", b.cfg.String("cluster-seeds"))
}
