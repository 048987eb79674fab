package cluster

import (
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// A node without cluster-announce-ip can only guess its address, and behind NAT the guess is wrong. Redis therefore
// knows a peer by the source of its connections. This node does too, but first checks that the peer answers there.
//
//  1. If a link does not come from or lead to the address that a member announces, the node probes the member's
//     possible addresses. The member probes back, so each side learns the source address of the other.
//  2. The best address that answers replaces Host in this node's copy of the record. The node reports it to the member.
//  3. The member lists the reported addresses in its record, and announces the one that most of its peers use.
//  4. Without a link, the node probes the listed addresses and the announced hostname.

const (
	// maxAddresses bounds an addressList.
	maxAddresses = 6
	// maxLostProbes bounds the probes per second for members without a link, and so the DNS queries.
	maxLostProbes = 4
	// probeStagger is the head start of an address over the next best one.
	probeStagger = 100 * time.Millisecond
	// maxProbePause bounds the doubling pause between rounds of probes.
	maxProbePause = 5 * time.Minute
)

// addressList holds the IP addresses at which a node may be reachable, separated by commas. The first is the one that
// it announces. The list is empty if the address is configured, and in the records of earlier releases.
type addressList string

func (l addressList) all() []string {
	return strings.FieldsFunc(string(l), func(c rune) bool { return c == ',' })
}

func (l addressList) first() string {
	first, _, _ := strings.Cut(string(l), ",")
	return first
}

func (l addressList) valid() bool {
	hosts := l.all()
	return len(hosts) <= maxAddresses && !slices.ContainsFunc(hosts, func(host string) bool { return !validIP(host) })
}

func validIP(host string) bool {
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.Zone() == ""
}

// onlyLocal reports whether host is a loopback address of a node that announces a better one.
func onlyLocal(host, announced string) bool {
	loopback := func(s string) bool {
		ip, err := netip.ParseAddr(s)
		return err == nil && ip.IsLoopback()
	}
	return loopback(host) && !loopback(announced)
}

// usableHosts returns the distinct addresses among hosts, in order, for a node that announces the given address.
func usableHosts(announced string, hosts ...string) (usable []string) {
	for _, host := range hosts {
		if validIP(host) && !onlyLocal(host, announced) && !slices.Contains(usable, host) {
			usable = append(usable, host)
		}
	}
	return usable
}

// route is what the two ends of one control link have learned about each other's addresses.
type route struct {
	source   string // of the peer's first probe
	verified string // where the peer has answered a probe
	reported string // where this node has answered the peer's probe

	better []string // the addresses that would replace verified, best first
	next   int      // index into better
	due    time.Duration
	pause  time.Duration // after this round
}

// keepHost chooses Host for the new record r of the link's peer. It reports whether the peer must be located again.
func (link linkEnds) keepHost(r, old *Record) (changed bool) {
	announced := r.addresses.first()
	works := link.up && (old.Host == link.remote || old.Host == link.route.verified) && !onlyLocal(old.Host, announced)
	switch {
	case r.Host == "" && link.remote != "": // it does not know where it is; we do
		r.Host = link.remote
	case r.Host == "", announced != "" && old.Host != "" && (works || announced == old.addresses.first()):
		r.Host = old.Host
	}
	return r.addresses != old.addresses || r.BusPort != old.BusPort || r.Version.Boot != old.Version.Boot
}

// locate starts to probe the link's peer, unless the link agrees with its record.
func (link linkEnds) locate(r *Record, now time.Duration, out *Ready) {
	if !link.up || link.boot != r.Version.Boot {
		return
	}
	announced, route := r.addresses.first(), link.route
	agrees := announced == "" || announced == r.Host && (announced == link.remote || onlyLocal(link.remote, announced))
	switch {
	case agrees && route.source == "":
		route.better = nil
	case announced == "": // the probe only shows the member this node's source address
		route.better = []string{r.announcedHost()}
	default:
		// The far end of a link that this node dialed ranks low, because it may be a load balancer.
		hosts := append([]string{route.source, r.Host, announced, link.remote}, r.addresses.all()...)
		route.better = usableHosts(announced, hosts...)
	}
	route.next, route.due, route.pause = 0, now, time.Second
	route.probe(r, now, out)
}

// probe tries the next address of a peer, if that is due.
func (r *route) probe(peer *Record, now time.Duration, out *Ready) {
	if len(r.better) == 0 || now < r.due {
		return
	}
	r.next %= len(r.better)
	out.Probe = append(out.Probe, Peer{peer.ID, Address{r.better[r.next], peer.BusPort}})
	r.next++
	r.due = now + probeStagger
	if r.next == len(r.better) {
		r.due, r.pause = now+r.pause, min(2*r.pause, maxProbePause)
	}
}

// links has the ends of the control links, by node ID.
type links map[string]linkEnds

// probe continues the probes of the linked members.
func (l links) probe(members []*node, now time.Duration, out *Ready) {
	for _, n := range members {
		if link := l[n.id]; link.up {
			link.route.probe(&n.rec, now, out)
		}
	}
}

// using counts the peers that have reported this address of the node. Those without a report use the announced one.
func (l links) using(host string) (count int) {
	for _, link := range l {
		if link.up && link.route.reported == host {
			count++
		}
	}
	return count
}

// probeLost tries a few of the other addresses of members without a link. It is called once a second.
func probeLost(members []*node, self *node, random *rand.Rand, out *Ready) {
	var probes []Peer
	for _, n := range members {
		if n.link || n == self {
			continue
		}
		for _, host := range append(n.rec.addresses.all(), n.rec.Hostname) {
			if host != "" && host != n.rec.announcedHost() {
				probes = append(probes, Peer{n.id, Address{host, n.rec.BusPort}})
			}
		}
	}
	if len(probes) > maxLostProbes {
		random.Shuffle(len(probes), func(i, j int) { probes[i], probes[j] = probes[j], probes[i] })
		probes = probes[:maxLostProbes]
	}
	out.Probe = append(out.Probe, probes...)
}

// Answered reports that this incarnation of a member has answered a probe of Ready.Probe.
func (m *Machine) Answered(now time.Duration, probe Peer, boot Boot) {
	m.at(now)
	n, link, host := m.nodes[probe.ID], m.ends[probe.ID], probe.Addr.Host
	if n == nil || !link.up || link.boot != boot || probe.Addr.Port != n.rec.BusPort {
		return
	}
	r := link.route
	rank := slices.Index(r.better, host)
	if rank < 0 {
		return
	}
	r.better = r.better[:rank]
	if n.rec.addresses == "" {
		return
	}
	r.verified = host
	m.send(n.id, kindAddress, appendReport(host))
	if host != n.rec.Host {
		m.logf(LogNotice, "Address updated for node %s, now %s:%d", n.label(), host, or(n.rec.Port, n.rec.TLSPort))
		n.rec.Host = host
		m.dirty.peers, m.dirty.view = true, true
		m.save(false)
	}
}

// ProbedFrom reports a probe from the linked incarnation of a node. Only the first one counts: with a pool of source
// addresses, two nodes would otherwise probe each other without end.
func (m *Machine) ProbedFrom(now time.Duration, id, source string) {
	m.at(now)
	link := m.ends[id]
	if !link.up || link.route.source != "" {
		return
	}
	link.route.source = source
	if n := m.nodes[id]; n != nil {
		link.locate(&n.rec, m.now, &m.out)
	}
}

// appendReport encodes a kindAddress message, whose body is an IP address as text.
func appendReport(host string) []byte { return append([]byte{byte(kindAddress)}, host...) }

func parseReport(body []byte) (host string, err error) {
	if !validIP(string(body)) {
		return "", ErrWire
	}
	return string(body), nil
}

// stepAddress takes a member's report of the address at which it reaches this node.
func (m *Machine) stepAddress(n *node, host string) {
	own, link := &m.self.rec, m.ends[n.id]
	if !link.up || own.addresses == "" || onlyLocal(host, own.Host) {
		return
	}
	link.route.reported = host
	if m.ends.using(host) > m.ends.using(own.Host)+m.ends.using("") {
		m.setOwnHost(host)
	}
	if !slices.Contains(own.addresses.all(), host) {
		own.listAddresses(m.cfg.AnnounceIP, host)
		m.dirty.record = true
	}
}

// listAddresses updates the list in this node's record. The oldest entry makes room for added, which may be "".
func (r *Record) listAddresses(announceIP, added string) {
	if validHostAlias(announceIP) || validHost(announceIP) || !validIP(r.Host) {
		r.addresses = ""
		return
	}
	hosts := usableHosts(r.Host, append([]string{r.Host, added}, r.addresses.all()...)...)
	r.addresses = addressList(strings.Join(hosts[:min(len(hosts), maxAddresses)], ","))
}
