package member

import (
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"clusternode/internal/netx/netaddr"
	"clusternode/internal/observe/health"
	"clusternode/resp"
)

// judgeSeedsEvery is how often a member compares its seeds with the cluster.
const judgeSeedsEvery = 3 * time.Second

// seedJudge finds the entries of cluster-seeds that lead to no member. They do no harm until the node starts without its
// data, so an edit of the configuration file counts without a restart.
type seedJudge struct {
	running []string // the entries that the node uses
	file    string   // the configuration file, if they all come from there
	resolve func([]netaddr.Node) [][]netip.Addr
}

func newSeedJudge(seeds, file string, resolve func([]netaddr.Node) [][]netip.Addr) seedJudge {
	j := seedJudge{running: strings.Fields(seeds), resolve: resolve}
	if listed := seedsInFile(file); len(listed) > 0 && slices.Equal(listed, j.running) {
		j.file = file
	}
	return j
}

// watchSeeds drops the seeds of former members, and keeps Member.staleSeeds current. It has its own goroutine, because
// it may wait for DNS or the disk.
func (b *Member) watchSeeds() {
	ctx := b.untilStopping()
	j := newSeedJudge(b.cfg.String("cluster-seeds"), b.cfg.ConfigFile(), func(seeds []netaddr.Node) [][]netip.Addr { return b.resolve(ctx, seeds) })
	var suspected string
	for len(j.running) > 0 && b.sleep(judgeSeedsEvery) {
		var stale health.StaleSeeds
		v := b.node.View()
		if a := v.Autopilot(); a.NotReady == "" && !a.Forgotten { // otherwise it may not know all members
			b.dropFormerSeeds(v)
			j.running = strings.Fields(b.cfg.String("cluster-seeds"))
			stale = j.judge(addressesOf(v.Contacts()...))
		}
		if stale.Entries != suspected { // the cluster may be about to note a former address
			suspected, stale = stale.Entries, health.StaleSeeds{}
		}
		b.staleSeeds.Store(&stale)
	}
}

func (j seedJudge) judge(members []netaddr.Node) health.StaleSeeds {
	stale := j.nonMembers(j.running, members)
	if len(stale) > 0 {
		if listed := seedsInFile(j.file); len(listed) > 0 {
			stale = j.nonMembers(listed, members)
		}
	}
	return health.StaleSeeds{Entries: strings.Join(stale, " "), NeedsRestart: j.file == ""}
}

// nonMembers returns the entries that lead to no member. A DNS name may stand for a service or a load balancer, so names
// are judged only in a list that names a member by its hostname, as that of "clusternode init" does. An IP address may too,
// or be translated by NAT, so it is judged only in a list that has a member, or if it resembles a member's.
func (j seedJudge) nonMembers(entries []string, members []netaddr.Node) (stale []string) {
	isMember := func(host string, port int) bool {
		ip, _ := netip.ParseAddr(host) // a name is not a loopback address
		return slices.ContainsFunc(members, func(m netaddr.Node) bool {
			announced, err := netip.ParseAddr(m.Host)
			mayBeLocal := ip.IsLoopback() && err == nil && !announced.IsLoopback()
			return m.Port == port && (strings.EqualFold(m.Host, host) || mayBeLocal)
		})
	}
	var names []netaddr.Node
	var ips []netip.AddrPort
	var listsHostnames, listsMembers bool
	for _, entry := range entries {
		seed, err := netaddr.ParseNode(entry)
		if err != nil { // the node warns of it when it starts
			continue
		}
		ip, err := netip.ParseAddr(seed.Host)
		switch isName := err != nil; {
		case isMember(seed.Host, seed.Port):
			listsHostnames = listsHostnames || isName
			listsMembers = true
		case isName:
			names = append(names, seed)
		default:
			ips = append(ips, netip.AddrPortFrom(ip, uint16(seed.Port)))
		}
	}
	for _, seed := range ips {
		if listsMembers || resemblesMember(seed, members) {
			stale = append(stale, seed.String())
		}
	}
	if !listsHostnames || len(names) == 0 {
		return stale
	}
	for i, ips := range j.resolve(names) {
		if !slices.ContainsFunc(ips, func(ip netip.Addr) bool { return isMember(ip.String(), names[i].Port) }) {
			stale = append(stale, names[i].HostPort())
		}
	}
	return stale
}

// resemblesMember reports whether a member has the same port, and the same first half of the address.
func resemblesMember(seed netip.AddrPort, members []netaddr.Node) bool {
	network := netip.PrefixFrom(seed.Addr(), seed.Addr().BitLen()/2)
	return slices.ContainsFunc(members, func(m netaddr.Node) bool {
		ip, _ := netip.ParseAddr(m.Host) // no network contains a name
		return m.Port == int(seed.Port()) && network.Contains(ip)
	})
}

// seedsInFile returns the entries of the cluster-seeds lines of one file, or none if it cannot be read.
func seedsInFile(path string) (entries []string) {
	content, _ := os.ReadFile(path)
	for line := range strings.Lines(string(content)) {
		words, _ := resp.SplitWords([]byte(strings.TrimSpace(line)), nil) // an invalid line has no seeds
		if len(words) < 2 || !strings.EqualFold(string(words[0]), "cluster-seeds") {
			continue
		}
		for _, word := range words[1:] {
			entries = append(entries, strings.Fields(strings.ReplaceAll(string(word), ",", " "))...)
		}
	}
	return entries
}
